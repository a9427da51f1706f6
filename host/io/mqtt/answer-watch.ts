/**
 * Notices publishes that a broker never answers. A plain timeout would also hit a slow line. So after half
 * of the time it sends a ping, which queues behind the publish. The other half begins when the broker answers
 * the ping, and so has read the publish. A dead line is left to the keep-alive.
 */
import type { Clock, Dispose } from "../seams.ts";

export interface AnswerWatchOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly ping: (answered: () => void) => void;
  readonly onUnanswered: () => void;
}

export class AnswerWatch {
  readonly #options: AnswerWatchOptions;
  /** When each open packet was sent, by its id. The oldest comes first. */
  readonly #sentMs = new Map<number, number>();
  #stop: Dispose | undefined;

  constructor(options: AnswerWatchOptions) {
    this.#options = options;
  }

  sent(messageId: number): void {
    this.#sentMs.delete(messageId);
    this.#sentMs.set(messageId, this.#options.clock.monotonicMs());
    if (this.#stop === undefined) this.#watchOldest();
  }

  answered(messageId: number): void {
    this.#sentMs.delete(messageId);
  }

  close(): void {
    this.#sentMs.clear();
    this.#stop?.();
  }

  #watchOldest(): void {
    const { clock, timeoutMs, ping, onUnanswered } = this.#options;
    const [oldest] = this.#sentMs;
    this.#stop = undefined;
    if (oldest === undefined) return;
    const [messageId, sentMs] = oldest;
    const ifOpenAfter = (waitMs: number, call: () => void): void => {
      const look = (): void => (this.#sentMs.get(messageId) === sentMs ? call() : this.#watchOldest());
      this.#stop = clock.alarm(Math.max(0, waitMs), look, { background: true });
    };
    ifOpenAfter(sentMs + timeoutMs / 2 - clock.monotonicMs(), () =>
      ping(() => ifOpenAfter(timeoutMs / 2, onUnanswered)),
    );
  }
}
