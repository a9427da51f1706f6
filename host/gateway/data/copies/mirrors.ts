/** Who waits until all that this log had at a moment is on a second disk. */
import type { Clock, Dispose } from "../../../io/seams.ts";

/** What comes within this time waits for one moment. */
const GATHER_MS = 1;
/** The others are asked anew after so long. */
const ASK_MS = 100;

interface Group {
  places: ReadonlyMap<number, number>;
  readonly calls: (() => void)[];
}

export interface MirrorsParts {
  readonly clock: Clock;
  /** The others should say what they have. */
  readonly ask: () => void;
  readonly isMirrored: (places: ReadonlyMap<number, number>) => boolean;
}

export class Mirrors {
  readonly #parts: MirrorsParts;
  #groups: Group[] = [];
  #gathering: Group | undefined;
  #stop: Dispose | undefined;

  constructor(parts: MirrorsParts) {
    this.#parts = parts;
  }

  /** `held` is looked at when the group is complete. */
  add(held: ReadonlyMap<number, number>, call: () => void): void {
    if (this.#gathering !== undefined) {
      this.#gathering.calls.push(call);
      return;
    }
    const group: Group = { places: new Map(), calls: [call] };
    this.#gathering = group;
    this.#parts.clock.alarm(GATHER_MS, () => {
      group.places = new Map(held);
      this.#gathering = undefined;
      this.#groups.push(group);
      this.look();
      this.#ask();
    });
  }

  /** The places that the oldest group of callers waits for. */
  get oldest(): ReadonlyMap<number, number> | undefined {
    return this.#groups[0]?.places;
  }

  /** Somebody has more on the disk than before. */
  look(): void {
    if (this.#groups.length === 0) return;
    const done = this.#groups.filter(({ places }) => this.#parts.isMirrored(places));
    if (done.length === 0) return;
    this.#groups = this.#groups.filter((group) => !done.includes(group));
    for (const { calls } of done) for (const call of calls) call();
  }

  close(): void {
    this.#stop?.();
    this.#groups = [];
    this.#gathering = undefined;
  }

  #ask(): void {
    this.#stop?.();
    this.#stop = undefined;
    if (this.#groups.length === 0) return;
    this.#parts.ask();
    this.#stop = this.#parts.clock.alarm(ASK_MS, () => this.#ask(), { background: true });
  }
}
