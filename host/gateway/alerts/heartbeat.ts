/** Calls an outside watchdog regularly. The watchdog raises the alarm when the calls stop. */
import type { Clock, Logger } from "../../io/seams.ts";
import { type AlertSettings, HEARTBEAT_SECONDS } from "../../model/alerts/settings.ts";
import type { Notifier } from "./notifier.ts";

export class Heartbeat {
  readonly #parts: { readonly clock: Clock; readonly logger: Logger };
  readonly #notifier: Notifier;
  #sentMs = Number.NEGATIVE_INFINITY;
  #failure = "";

  constructor(parts: { readonly clock: Clock; readonly logger: Logger }, notifier: Notifier) {
    this.#parts = parts;
    this.#notifier = notifier;
  }

  /** Returns the monotonic time of the next call. */
  dueMs({ heartbeat }: AlertSettings): number {
    if (heartbeat === undefined) return Number.POSITIVE_INFINITY;
    // Timers may be a little early, and a call must not wait a whole further turn for that.
    return this.#sentMs + (heartbeat.everySeconds ?? HEARTBEAT_SECONDS) * 950;
  }

  /** Call it often, but only while alerts are judged. It stays quiet while a receiver fails. */
  beat(settings: AlertSettings): void {
    const { heartbeat, receivers } = settings;
    const { clock, logger } = this.#parts;
    if (heartbeat === undefined || receivers.some(({ name }) => this.#notifier.failureOf(name))) return;
    if (clock.monotonicMs() < this.dueMs(settings)) return;
    this.#sentMs = clock.monotonicMs();
    heartbeat.send().then(
      () => {
        this.#failure = "";
      },
      ({ message: reason }: Error) => {
        if (reason !== this.#failure) logger.warn("the heartbeat was not delivered", { reason });
        this.#failure = reason;
      },
    );
  }
}
