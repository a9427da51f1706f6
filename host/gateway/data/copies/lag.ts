/**
 * Tells whether this node is catching up. Under load it always lacks the other nodes' last few records, so
 * it notes how far each node's log reaches, and measures how long its own state takes to get there.
 */
import type { SiteRuns } from "../state/site-runs.ts";
import { BEGINNING } from "./frames.ts";
import type { CopyPeer } from "./peer.ts";

/** A node that is in sync applies another node's records within this time. */
const LAG_MS_MAX = 2_000;
/** This node stops waiting for the records of a node that has been silent for so long. */
const GIVE_UP_MS = 60_000;

interface Target {
  readonly run: number;
  readonly places: readonly (readonly [run: number, place: number])[];
  readonly sinceMs: number;
  /** The other node has just started or been silent, or the previous target was reached late. */
  readonly isInDoubt: boolean;
}

export class Lag {
  readonly #runs: SiteRuns;
  readonly #targets = new Map<CopyPeer, Target>();

  constructor(runs: SiteRuns) {
    this.#runs = runs;
  }

  get isCatchingUp(): boolean {
    for (const [peer, target] of this.#targets) {
      if (peer.silentMs >= GIVE_UP_MS) continue;
      if (isLate(target, peer) || (target.isInDoubt && !this.#hasReached(target))) return true;
    }
    return false;
  }

  /** The node has told how far all of its runs reach. */
  hear(peer: CopyPeer): void {
    const known = this.#targets.get(peer);
    // A node that has restarted may have lost its disk.
    const before = known?.run === peer.run ? known : undefined;
    if (before !== undefined && !this.#hasReached(before)) return;
    const isInDoubt = before === undefined || isLate(before, peer);
    this.#targets.set(peer, { run: peer.run, places: [...peer.have], sinceMs: peer.heardMs, isInDoubt });
  }

  #hasReached({ places }: Target): boolean {
    return places.every(([run, place]) => (this.#runs.get(run)?.place ?? BEGINNING) >= place);
  }
}

/** Silence does not count, because a node that dies often takes its last records with it. */
function isLate({ sinceMs }: Target, peer: CopyPeer): boolean {
  return peer.heardMs - sinceMs >= LAG_MS_MAX;
}
