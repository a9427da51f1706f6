/**
 * Another gateway of the site: what it has, and what it is sent. New records of this gateway go out as they
 * are written; what it asks for besides is read from the log, a page at a time, each when the one before is
 * on its disk and the budget allows.
 */
import type { PeerTransport } from "../../../cluster/transport/peer-transport.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Clock } from "../../../io/seams.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { SiteRuns } from "../state/site-runs.ts";
import { Budget } from "./budget.ts";
import { BEGINNING, encodeFrame, type Frame, type FrameOf } from "./frames.ts";
import { LogPass, type RunPart } from "./log-pass.ts";
import type { RecentRecords } from "./recent.ts";

/** Who was not heard for so long is taken as away. */
const AWAY_MS = 2_000;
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
  readonly catchUpBytesPerSecond: number;
}

export class CopyPeer {
  readonly id: number;
  readonly budget: Budget;
  readonly #parts: PeerParts;
  /** Empty until it has spoken. */
  gateway = "";
  run = 0;
  /** It has once had all that the others had: a new disk knows nothing of what was before. */
  isJoined = false;
  /** Its state lacks what no log had any more. */
  hasHoles = false;
  /** It has found a difference to another node that it could not repair. */
  differs = false;
  /** When this node last finished comparing its history with that one's, by the wall clock. */
  comparedMs: number | undefined;
  /** When it last told of all runs. A receipt names only those that it has just copied, and never its own. */
  toldAllMs = Number.NEGATIVE_INFINITY;
  /** Its version is too old (versions.ts). */
  isRefused = false;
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
    this.id = id;
    this.budget = new Budget(parts.clock, parts.catchUpBytesPerSecond);
    this.#parts = parts;
  }

  get silentMs(): number {
    return heartbeatClock(this.#parts.clock).monotonicMs() - this.heardMs;
  }
  get isHeard(): boolean {
    return this.silentMs < AWAY_MS;
  }

  placeOf(run: number): number {
    return this.have.get(run) ?? BEGINNING;
  }

  hear({ gateway, run, isJoined, hasHoles, differs, places }: FrameOf<"have">): void {
    if (run !== this.run) {
      // It began anew, and may have lost what was not synced.
      this.have.clear();
      this.#sent = undefined;
    }
    this.gateway = gateway;
    this.run = run;
    this.isJoined = isJoined;
    this.hasHoles = hasHoles;
    this.differs = differs === true;
    this.heardMs = heartbeatClock(this.#parts.clock).monotonicMs();
    for (const [one, place] of places) this.have.set(one, place);
    if (places.has(run) || places.size === 0) this.toldAllMs = this.heardMs;
    this.#sent ??= this.placeOf(this.#parts.run);
    this.#onHave?.();
  }

  /** Returns the bytes sent; 0 when the frame was dropped. */
  say(frame: Frame): number {
    if (this.isRefused) return 0;
    const bytes = encodeFrame(frame);
    return this.#parts.transport.send(this.id, bytes) ? bytes.length : 0;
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
      if (this.say({ kind: "records", run, after, records }) === 0) return;
      this.#sent = last.place;
    }
  }

  /** Never rejects: the other asks again for what did not come. */
  async #read(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (this.#wanted.size > 0) await this.#pass();
    } catch {
      this.#wanted.clear();
    } finally {
      this.#isReading = false;
    }
  }

  async #pass(): Promise<void> {
    const { run: life } = this;
    const pass = new LogPass({ ...this.#parts, placeOf: (run) => this.placeOf(run) });
    for (;;) {
      await this.budget.ready();
      for (const [run, after] of this.#wanted) pass.add(run, after);
      this.#wanted.clear();
      // From here on flush() sends this gateway's run.
      if (this.placeOf(this.#parts.run) >= this.#parts.recent.after) pass.remove(this.#parts.run);
      if (this.run !== life || !(await this.#deliver(pass.ends()))) return;
      const page = await pass.read(FRAME_BYTES);
      if (page === undefined) return;
      this.budget.spend(page.bytes);
      if (!(await this.#deliver(page.parts))) return;
    }
  }

  /** Resolves when they are on its disk; false when they do not get there. */
  #deliver(parts: readonly RunPart[]): Promise<boolean> {
    if (parts.some((part) => this.say({ kind: "records", ...part }) === 0)) return Promise.resolve(false);
    const isThere = (): boolean => parts.every(({ run, last }) => this.placeOf(run) >= last);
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
