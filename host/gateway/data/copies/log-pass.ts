/**
 * One pass through the log for a gateway that lacks records of some runs. Where retention has taken what
 * would come next, the run goes on behind a hole, and a record in the run says so to whoever copies it later:
 *
 *   run 7   ● ● ● ● · · · · · · · · · ◆ ○ ● ● ○ ● ●       ◆ hole   ○ introduction of a device
 *           it has  no log has        sent
 *
 * Both stand just before the place of the record that they precede; no record is short enough to begin there.
 */
import type { SegmentLog } from "../../../store/segment-log.ts";
import {
  copyOf,
  deviceOf,
  encodeRecord,
  isCopiedIntroduction,
  isOwnIntroduction,
  type Origin,
} from "../ingest/record.ts";
import type { SiteRun, SiteRuns } from "../state/site-runs.ts";
import { BEGINNING } from "./frames.ts";

/** Origin and length of a record in a frame. */
const SENT_EXTRA_BYTES = 20;

export interface RunPart {
  readonly run: number;
  readonly after: number;
  /** Place of the last record. */
  last: number;
  readonly records: Uint8Array[];
}

export interface LogPassParts {
  readonly log: Pick<SegmentLog, "read" | "start" | "syncedEnd">;
  readonly runs: SiteRuns;
  /** Up to where the other gateway has a run on its disk. */
  readonly placeOf: (run: number) => number;
}

export class LogPass {
  readonly #parts: LogPassParts;
  /** Place of the last record sent, by run. */
  readonly #sent = new Map<number, number>();
  readonly #holes = new Set<number>();
  /** The runs whose next record may have been in a damaged part of the log. That counts as a hole too. */
  readonly #damaged = new Set<number>();
  /** The newest of each device, and the runs in which it was sent. */
  readonly #introductions = new Map<string, { readonly record: Uint8Array; readonly runs: Set<number> }>();
  #next = Number.POSITIVE_INFINITY;

  constructor(parts: LogPassParts) {
    this.#parts = parts;
  }

  remove(run: number): void {
    this.#sent.delete(run);
  }

  /** Goes back to where the run goes on, unless it is under way. Not to be called during a read. */
  add(run: number, after: number): void {
    if (this.#sent.has(run)) return;
    const { log, runs } = this.#parts;
    const known = runs.get(run);
    if (known === undefined) return;
    const offset = runs.offsetBehind(known, after);
    this.#sent.set(run, after);
    if (offset < log.start) this.#holes.add(run);
    if (offset < this.#next) this.#introductions.clear();
    this.#next = Math.min(this.#next, Math.max(offset, log.start));
  }

  /** What the next page has for the other gateway, and the page's size; undefined at the end. */
  async read(
    bytesMax: number,
  ): Promise<{ readonly parts: readonly RunPart[]; readonly bytes: number } | undefined> {
    const { log, runs } = this.#parts;
    const hasMore = [...this.#sent.keys()].some((run) => (runs.get(run)?.end ?? -1) >= this.#next);
    if (!hasMore) return undefined;
    const damage: number[] = [];
    const page = await log.read(this.#next, bytesMax, (offset) => damage.push(offset));
    if (page.records.length === 0 && (damage.length === 0 || page.next <= this.#next)) return undefined;
    const passDamage = (before: number): void => {
      for (; (damage[0] ?? before) < before; damage.shift())
        for (const run of this.#sent.keys()) this.#damaged.add(run);
    };
    // Retention has overtaken this pass.
    if (this.#next < log.start) for (const run of this.#sent.keys()) this.#holes.add(run);
    this.#next = page.next;
    const parts = new Map<number, RunPart>();
    let bytes = 0;
    for (const { offset, payload } of page.records) {
      passDamage(offset);
      bytes += payload.length + SENT_EXTRA_BYTES;
      const origin = runs.originAt(offset, payload);
      if (origin !== undefined) this.#take(payload, origin, parts);
    }
    passDamage(page.next);
    return { parts: [...parts.values()], bytes };
  }

  /** Runs that retention or damage has taken to their end: the other gateway need not wait for them. */
  ends(): readonly RunPart[] {
    const { log, runs } = this.#parts;
    return [...this.#sent].flatMap(([run, after]) => {
      const known = runs.get(run);
      const readFrom = this.#damaged.has(run) ? this.#next : log.start;
      if (known === undefined || known.end >= readFrom || known.place <= after) return [];
      this.#sent.set(run, known.place);
      return [{ run, after, last: known.place, records: [runRecord(known, known.place, true)] }];
    });
  }

  #take(record: Uint8Array, origin: Origin, parts: Map<number, RunPart>): void {
    const { run, place } = origin;
    if (isOwnIntroduction(record)) {
      // The log writes these by itself. Behind a run's last record one would put others ahead of its writer.
      const isInRun = place <= (this.#parts.runs.get(run)?.place ?? BEGINNING);
      const runs = new Set(isInRun ? [run] : []);
      this.#introductions.set(deviceOf(record), { record: record.slice(), runs });
      if (!isInRun) return;
    }
    const after = Math.max(this.#sent.get(run) ?? Number.POSITIVE_INFINITY, this.#parts.placeOf(run));
    const isAfterDamage = this.#damaged.delete(run);
    if (place <= after) return;
    if (isAfterDamage) this.#holes.add(run);
    const part: RunPart = parts.get(run) ?? { run, after, last: after, records: [] };
    part.records.push(...this.#opening(origin, after));
    const introduction = this.#introductions.get(deviceOf(record));
    // Otherwise each new node would add another introduction in front of those that it has copied.
    if (isCopiedIntroduction(record)) introduction?.runs.add(run);
    if (introduction !== undefined && !introduction.runs.has(run)) {
      // Runs are pulled one by one, so each needs the names and times of its devices.
      introduction.runs.add(run);
      part.records.push(copyOf(introduction.record, { run, place: place - 1 }));
    }
    part.records.push(copyOf(record, origin));
    part.last = place;
    parts.set(run, part);
    this.#sent.set(run, place);
  }

  /** Whose run it is, and whether records are missing before this one. */
  #opening({ run, place }: Origin, after: number): Uint8Array[] {
    const known = this.#parts.runs.get(run);
    const isAfterHole = this.#holes.delete(run);
    if (known === undefined || (after !== BEGINNING && !isAfterHole)) return [];
    return [runRecord(known, Math.max(0, place - 2), isAfterHole)];
  }
}

function runRecord({ run, gateway, lastMs }: SiteRun, place: number, isAfterHole: boolean): Uint8Array {
  const body = { type: "run", run, gateway, isAfterHole } as const;
  return copyOf(encodeRecord({ device: "", stamp: 0n, wallMs: lastMs, body }), { run, place });
}
