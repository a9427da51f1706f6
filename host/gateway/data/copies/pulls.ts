/** Asks other gateways for the runs of which they have more than this log, each run of one at a time. */
import type { Clock } from "../../../io/seams.ts";
import { BEGINNING } from "./frames.ts";
import type { CopyPeer } from "./peer.ts";

/** A run that has not moved for so long is asked for again; half of it where somebody waits. */
const STALLED_MS = 1_000;
/** All frames behind a lost one show the same gap, and each pull brings all of them again. */
const GAP_MS = 50;

export interface PullsParts {
  readonly clock: Clock;
  /** This gateway's run. */
  readonly run: number;
  /** Place of the last record of each run in this log. */
  readonly held: ReadonlyMap<number, number>;
  readonly heard: () => readonly CopyPeer[];
}

export class Pulls {
  readonly #parts: PullsParts;
  /** Where each run stood when it was last asked for or seen to move, and when. */
  readonly #seen = new Map<number, { readonly place: number; readonly atMs: number }>();
  readonly #gaps = new Map<number, { readonly place: number; readonly atMs: number }>();

  constructor(parts: PullsParts) {
    this.#parts = parts;
  }

  /** What it has and this log lacks: at once where nobody else sends it, else when it does not come. */
  from(peer: CopyPeer, isUrgent: boolean): void {
    const { clock, heard } = this.#parts;
    const nowMs = clock.monotonicMs();
    for (const [run, place] of peer.have) {
      const held = this.#parts.held.get(run) ?? BEGINNING;
      if (run === this.#parts.run || place <= held) continue;
      const seen = this.#seen.get(run);
      if (seen === undefined || seen.place < held) this.#seen.set(run, { place: held, atMs: nowMs });
      if (seen === undefined) {
        const writer = heard().find((one) => one.run === run);
        if (writer === undefined || isUrgent) this.#pull(writer ?? peer, run);
      } else if (seen.place === held && nowMs - seen.atMs >= STALLED_MS / (isUrgent ? 2 : 1))
        this.#pull(peer, run);
    }
  }

  /** It has sent records that do not follow on `place`. */
  gap(peer: CopyPeer, run: number, place: number): void {
    const atMs = this.#parts.clock.monotonicMs();
    const known = this.#gaps.get(run);
    if (known?.place === place && atMs - known.atMs < GAP_MS) return;
    this.#gaps.set(run, { place, atMs });
    this.#pull(peer, run);
  }

  #pull(peer: CopyPeer, run: number): void {
    const after = this.#parts.held.get(run) ?? BEGINNING;
    this.#seen.set(run, { place: after, atMs: this.#parts.clock.monotonicMs() });
    peer.say({ kind: "pull", run, after });
  }
}
