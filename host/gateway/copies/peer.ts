/**
 * Another gateway of the site: what it has, and what it is sent. New records of this gateway go out as they
 * are written; what it asks for besides is read from the log, a page at a time, each when the one before is
 * on its disk.
 */
import type { PeerTransport } from "../../cluster/transport/peer-transport.ts";
import type { Clock } from "../../io/seams.ts";
import type { SegmentLog } from "../../store/segment-log.ts";
import { copyOf, encodeRecord } from "../ingest/record.ts";
import type { SiteRun, SiteRuns } from "../state/site-runs.ts";
import { BEGINNING, encodeFrame, type Frame } from "./frames.ts";
import type { RecentRecords } from "./recent.ts";

const FRAME_BYTES = 256 * 1024;
/** Of this gateway's run, on the way to the other's disk. */
const WINDOW_BYTES = 4 * 1024 * 1024;
/** A page that is not on the other's disk after so long was lost: the other asks again. */
const PAGE_MS = 2_000;

export interface PeerParts {
  readonly transport: Pick<PeerTransport, "send">;
  readonly clock: Clock;
  readonly log: Pick<SegmentLog, "read" | "start" | "syncedEnd">;
  readonly runs: SiteRuns;
  /** This gateway's run. */
  readonly run: number;
  readonly recent: RecentRecords;
}

export class CopyPeer {
  readonly #id: number;
  readonly #parts: PeerParts;
  /** Empty until it has spoken. */
  gateway = "";
  run = 0;
  /** It has once had all that the others had: a new disk knows nothing of what was before. */
  isJoined = false;
  heardMs = Number.NEGATIVE_INFINITY;
  /** On its disk, by run. */
  readonly have = new Map<number, number>();
  /** Place up to which it was sent this gateway's run; undefined until it said what it has. */
  #sent: number | undefined;
  /** Runs that it wants, with the place behind which it wants them. */
  readonly #wanted = new Map<number, number>();
  #isReading = false;
  #onHave: (() => void) | undefined;

  constructor(id: number, parts: PeerParts) {
    this.#id = id;
    this.#parts = parts;
  }

  placeOf(run: number): number {
    return this.have.get(run) ?? BEGINNING;
  }

  hear({ gateway, run, isJoined, places }: Extract<Frame, { kind: "have" }>): void {
    if (run !== this.run) {
      // It began anew, and may have lost what was not synced.
      this.have.clear();
      this.#sent = undefined;
    }
    this.gateway = gateway;
    this.run = run;
    this.isJoined = isJoined;
    this.heardMs = this.#parts.clock.monotonicMs();
    for (const [one, place] of places) this.have.set(one, place);
    this.#sent ??= this.placeOf(this.#parts.run);
    this.#onHave?.();
    this.flush();
  }

  say(frame: Frame): boolean {
    return this.#parts.transport.send(this.#id, encodeFrame(frame));
  }

  /** It wants a run from behind a place on. */
  want(run: number, after: number): void {
    if (run === this.#parts.run && after >= this.#parts.recent.after) {
      this.#sent = after;
      return this.flush();
    }
    this.#wanted.set(run, after);
    this.#read();
  }

  /** Sends what this gateway has written since. */
  flush(): void {
    const { run, recent } = this.#parts;
    while (this.#sent !== undefined && this.#sent - this.placeOf(run) < WINDOW_BYTES) {
      const after = this.#sent;
      const written = recent.behind(after, FRAME_BYTES);
      if (written === undefined) {
        this.#sent = undefined;
        return this.want(run, after);
      }
      const last = written.at(-1);
      if (last === undefined) return;
      const records = written.map(({ record }) => record);
      if (!this.say({ kind: "records", run, after, records })) return;
      this.#sent = last.place;
    }
  }

  /** Never rejects: the other asks again for what did not come. */
  async #read(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (this.#wanted.size > 0) await this.#readOnce();
    } catch {
      this.#wanted.clear();
    } finally {
      this.#isReading = false;
    }
  }

  /** Through the log, from where the first of the wanted runs goes on. */
  async #readOnce(): Promise<void> {
    const { log, runs, run: own } = this.#parts;
    // What is asked for meanwhile begins anew: from here on it would have a hole.
    const going = new Map(this.#wanted);
    this.#wanted.clear();
    const starts = [...going].flatMap(([run, after]) => {
      const known = runs.get(run);
      return known === undefined ? [] : [runs.offsetBehind(known, after)];
    });
    let next = Math.min(...starts, log.syncedEnd);
    while (next < log.syncedEnd) {
      const page = await log.read(next, FRAME_BYTES);
      if (page.records.length === 0) break;
      if (!(await this.#sendPage(page.records, going))) break;
      next = page.next;
    }
    this.#sendEnds(going);
    if (going.has(own)) this.#sent = going.get(own);
    this.flush();
  }

  /** `going` has the last place sent of each run. False when it did not arrive. */
  async #sendPage(
    records: readonly { readonly offset: number; readonly payload: Uint8Array }[],
    going: Map<number, number>,
  ): Promise<boolean> {
    const frames = new Map<number, { after: number; last: number; records: Uint8Array[] }>();
    for (const { offset, payload } of records) {
      const origin = this.#parts.runs.originAt(offset, payload);
      if (origin === undefined) continue;
      const { run, place } = origin;
      const after = Math.max(going.get(run) ?? Number.POSITIVE_INFINITY, this.placeOf(run));
      if (place <= after) continue;
      const frame = frames.get(run) ?? { after, last: after, records: this.#introduction(run, after, place) };
      frame.records.push(copyOf(payload, origin));
      frame.last = place;
      frames.set(run, frame);
      going.set(run, place);
    }
    for (const [run, { after, records: list }] of frames)
      if (!this.say({ kind: "records", run, after, records: list })) return false;
    return this.#arrival(new Map([...frames].map(([run, { last }]) => [run, last])));
  }

  /** Of runs that the log's retention has taken whole nothing can follow: the other need not wait for it. */
  #sendEnds(going: ReadonlyMap<number, number>): void {
    const { log, runs } = this.#parts;
    for (const [run, after] of going) {
      const known = runs.get(run);
      if (known === undefined || known.end >= log.start || known.place <= after) continue;
      this.say({ kind: "records", run, after, records: [runRecord(known, known.place)] });
    }
  }

  /** Whose run it is, where the log does not reach back to its beginning. */
  #introduction(run: number, after: number, place: number): Uint8Array[] {
    const known = this.#parts.runs.get(run);
    return after !== BEGINNING || known === undefined ? [] : [runRecord(known, Math.max(0, place - 1))];
  }

  #arrival(places: ReadonlyMap<number, number>): Promise<boolean> {
    const isThere = (): boolean => [...places].every(([run, place]) => this.placeOf(run) >= place);
    if (isThere()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const done = (arrived: boolean): void => {
        stop();
        this.#onHave = undefined;
        resolve(arrived);
      };
      const stop = this.#parts.clock.alarm(PAGE_MS, () => done(false), { background: true });
      this.#onHave = () => {
        if (isThere()) done(true);
      };
    });
  }
}

function runRecord({ run, gateway, lastMs }: SiteRun, place: number): Uint8Array {
  const record = { device: "", stamp: 0n, wallMs: lastMs, body: { type: "run", run, gateway } } as const;
  return copyOf(encodeRecord(record), { run, place });
}
