/**
 * Tells whether this node is catching up. Under load it always lacks the other nodes' last few records, so
 * it notes how far each node's log reaches, and measures how long its own state takes to get there.
 *
 * A target that is overdue becomes a shortfall, which stands until the records have come. It outlasts the other node,
 * and a restart of this one, because the missing records may have replaced any decision from before.
 */
import { jsonBytes } from "../../../../protocols/bytes.ts";
import type { StateStore } from "../../../store/state-store.ts";
import type { SiteRuns } from "../state/site-runs.ts";
import { BEGINNING } from "./frames.ts";
import type { CopyPeer } from "./peer.ts";

/** A node that is in sync applies another node's records within this time. */
const LAG_MS_MAX = 2_000;
/** This node stops waiting for the records of a node that has been silent for so long. */
const GIVE_UP_MS = 60_000;
/** Beyond this number the oldest shortfall is dropped, because a later one covers its time. */
const SHORTFALLS_MAX = 16;
const KEY = "gateway/shortfalls";

type Places = readonly (readonly [run: number, place: number])[];

interface Shortfall {
  readonly places: Places;
  /** The missing records were written before this time. */
  readonly wallMs: number;
}

interface Target {
  readonly run: number;
  readonly places: Places;
  readonly sinceMs: number;
  /** The other node has just started or been silent, or the previous target was reached late. */
  readonly isInDoubt: boolean;
  isOverdue?: true;
}

export class Lag {
  readonly #runs: SiteRuns;
  readonly #state: StateStore;
  readonly #targets = new Map<CopyPeer, Target>();
  #shortfalls: readonly Shortfall[];

  constructor(runs: SiteRuns, state: StateStore) {
    const stored = state.get(KEY);
    this.#runs = runs;
    this.#state = state;
    this.#shortfalls = stored === undefined ? [] : JSON.parse(new TextDecoder().decode(stored));
  }

  /** This node lacks records from before this time, by the wall clock. It is 0 if none is known to be missing. */
  get incompleteBeforeMs(): number {
    return Math.max(0, ...this.#shortfalls.map((one) => (this.#hasReached(one) ? 0 : one.wallMs)));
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

  /** Notes the targets that are overdue, and forgets the shortfalls that are made up. Rejects if the disk fails. */
  async tick(wallMs: number): Promise<void> {
    const open = this.#shortfalls.filter((one) => !this.#hasReached(one));
    let hasChanged = open.length < this.#shortfalls.length;
    for (const [peer, target] of this.#targets) {
      const isDue = isLate(target, peer) || (target.isInDoubt && !peer.isHeard);
      if (target.isOverdue || !isDue || this.#hasReached(target)) continue;
      target.isOverdue = true;
      hasChanged = true;
      open.push({ places: target.places, wallMs });
    }
    if (!hasChanged) return;
    this.#shortfalls = open.slice(-SHORTFALLS_MAX);
    await this.#state.transaction((transaction) => transaction.put(KEY, jsonBytes(this.#shortfalls)));
    await this.#state.flush();
  }

  #hasReached({ places }: Target | Shortfall): boolean {
    return places.every(([run, place]) => (this.#runs.get(run)?.place ?? BEGINNING) >= place);
  }
}

/** Silence does not count, because a node that dies often takes its last records with it. */
function isLate({ sinceMs }: Target, peer: CopyPeer): boolean {
  return peer.heardMs - sinceMs >= LAG_MS_MAX;
}
