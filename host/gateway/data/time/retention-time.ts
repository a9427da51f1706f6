/**
 * The time by which history grows old. A wall clock that jumps ahead would make everything too old at once,
 * and what is deleted does not come back when the clock is put right. So a jump counts only when the clock
 * has stood by it for a day; until then time goes on from where it was, as fast as the monotonic clock does.
 * The day may have nights in which the machine was off.
 */
import type { Clock } from "../../../io/seams.ts";
import { BELIEVED_FROM_MS, passedMs } from "../../../model/wall-clock.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";

/** Ahead by less is taken at once: a restart, a summer of drift. */
const AHEAD_MS_MAX = 3_600_000;
/** So long a clock must stand by what it says. */
const STEADY_MS = 86_400_000;
/** Off for longer, a weekend among them, the day begins anew. */
const OFF_MS_MAX = 4 * 86_400_000;
const KEY = "gateway/retention-time";

/** What a clock said, and when by the monotonic one. */
interface Look {
  readonly wallMs: number;
  readonly atMs: number;
}

export class RetentionTime {
  readonly #clock: Clock;
  /** What counts. */
  #known: Look | undefined;
  /** A jump that is not believed yet, and for how long the clock has stood by it. */
  #jump: (Look & { readonly steadyMs: number }) | undefined;

  constructor(clock: Clock, state: StateReader) {
    this.#clock = clock;
    const [wallMs = 0, jumpMs = 0, steadyMs = 0] = new TextDecoder()
      .decode(state.get(KEY))
      .split(" ")
      .map(Number);
    const atMs = passedMs(clock);
    if (wallMs > 0) this.#known = { wallMs, atMs };
    if (jumpMs > 0) this.#jump = { wallMs: jumpMs, atMs, steadyMs };
  }

  nowMs(): number {
    const look = { wallMs: this.#clock.wallMs(), atMs: passedMs(this.#clock) };
    if (look.wallMs < BELIEVED_FROM_MS.retention) return look.wallMs;
    const expectedMs = this.#known && this.#known.wallMs + look.atMs - this.#known.atMs;
    if (expectedMs === undefined || look.wallMs - expectedMs <= AHEAD_MS_MAX || this.#isSteady(look)) {
      this.#known = look;
      this.#jump = undefined;
      return look.wallMs;
    }
    this.#known = { wallMs: expectedMs, atMs: look.atMs };
    return expectedMs;
  }

  save(transaction: StateTransaction): void {
    if (this.#known === undefined) return;
    const { wallMs, steadyMs } = this.#jump ?? { wallMs: 0, steadyMs: 0 };
    transaction.put(KEY, new TextEncoder().encode(`${this.#known.wallMs} ${wallMs} ${steadyMs}`));
  }

  #isSteady(look: Look): boolean {
    const { wallMs, atMs, steadyMs } = this.#jump ?? { wallMs: 0, atMs: 0, steadyMs: 0 };
    const stepMs = look.wallMs - wallMs - (look.atMs - atMs);
    const goesOn = stepMs >= -AHEAD_MS_MAX && stepMs <= OFF_MS_MAX;
    this.#jump = { ...look, steadyMs: goesOn ? steadyMs + look.atMs - atMs : 0 };
    return this.#jump.steadyMs >= STEADY_MS;
  }
}
