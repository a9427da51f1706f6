/**
 * A hello can arrive late: it waited in a starved process or a stuck connection, or an MQTT client repeated
 * it after it reconnected. This node or another may have heard more of the board meanwhile. The hello
 * then looks like that of an erased board, or like that of a boot that began later than it did. Believing it
 * would store messages twice or at the wrong time.
 *
 * A late hello differs from a true one in that the next hello does not bear it out. So a surprising hello
 * counts only when a second one, sent some time later, says that the boot began at the same moment.
 */
import type { Hello } from "../../../../protocols/messages.generated.ts";
import type { Clock } from "../../../io/seams.ts";

/** Boards repeat an unanswered hello after 0.5 to 30 s. */
export const SECOND_HELLO_MS = { min: 400, max: 40_000 } as const;
/** The delays of two hellos in a row differ by less. */
const JITTER_MS = 300;

interface Doubt {
  readonly boot: number;
  /** When the boot began by the monotonic clock, if the hello came at once. */
  readonly beganMs: number;
  readonly heardMs: number;
}

export class LateHellos {
  readonly #clock: Clock;
  readonly #doubts = new Map<string, Doubt>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns whether an earlier hello bears this one out. Otherwise it remembers this one. */
  isConfirmed(device: string, { boot, uptimeUs }: Hello): boolean {
    const heardMs = this.#clock.monotonicMs();
    const beganMs = heardMs - uptimeUs / 1000;
    const first = this.#doubts.get(device);
    const apartMs = heardMs - (first?.heardMs ?? Number.NEGATIVE_INFINITY);
    // A board's crystal and a simulated one may be off by a few percent.
    const isSame = first?.boot === boot && Math.abs(beganMs - first.beganMs) <= JITTER_MS + apartMs / 20;
    if (!isSame || apartMs > SECOND_HELLO_MS.max) this.#doubts.set(device, { boot, beganMs, heardMs });
    else if (apartMs >= SECOND_HELLO_MS.min) return this.#doubts.delete(device);
    return false;
  }

  isDoubted(device: string): boolean {
    return this.#doubts.has(device);
  }

  /** The device has sent a hello that surprises nobody. */
  forget(device: string): void {
    this.#doubts.delete(device);
  }
}
