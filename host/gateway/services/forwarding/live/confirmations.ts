/**
 * The publishes that wait for a fleet server's confirmation. Only that ends the site's responsibility for
 * them, so neither the broker nor the server has to keep anything.
 */
import type { Confirmation } from "../../../../../protocols/uplink.ts";
import { growingDelayMs } from "../../../../core/policy/growing-delay.ts";
import type { Clock, Dispose, Hold } from "../../../../io/seams.ts";
import { parseObject } from "../../../../model/outside-values.ts";

/** The wait doubles while no confirmation comes, so that an outage does not use up a metered line. */
const WAIT_MS = { first: 5000, most: 60_000 };

export class Confirmations {
  readonly #clock: Clock;
  readonly #digestOf: (payload: Uint8Array) => string;
  readonly #waiting = new Set<{
    readonly digest: string;
    readonly sentMs: number;
    readonly done: Parameters<Hold>[1];
  }>();
  #timeouts = 0;
  #stop: Dispose | undefined;

  constructor(clock: Clock, digestOf: (payload: Uint8Array) => string) {
    this.#clock = clock;
    this.#digestOf = digestOf;
  }

  readonly hold: Hold = (payload, done) => {
    this.#waiting.add({ digest: this.#digestOf(payload), sentMs: this.#clock.monotonicMs(), done });
    if (this.#stop === undefined) this.#watch();
  };

  /** Returns the confirmation. Anything that is none counts as an empty one. */
  received(payload: Uint8Array): Partial<Confirmation> {
    let body: Partial<Confirmation>;
    try {
      body = parseObject(payload, "A confirmation");
    } catch {
      return {};
    }
    const digests = new Set(Array.isArray(body.digests) ? body.digests : []);
    for (const one of [...this.#waiting])
      if (digests.has(one.digest) && this.#waiting.delete(one)) one.done("accepted");
    if (this.#timeouts > 0) {
      this.#timeouts = 0;
      this.#watch();
    }
    return body;
  }

  /** Gives up waiting for what was sent until then. By default that is everything. */
  expire(sentByMs = Number.POSITIVE_INFINITY): boolean {
    const late = [...this.#waiting].filter(({ sentMs }) => sentMs <= sentByMs);
    for (const one of late) this.#waiting.delete(one);
    for (const { done } of late) done("again");
    return late.length > 0;
  }

  #watch(): void {
    const beganMs = this.#clock.monotonicMs();
    const waitMs = growingDelayMs(WAIT_MS, this.#timeouts);
    const look = (): void => {
      if (this.expire(beganMs + waitMs / 2)) this.#timeouts += 1;
      this.#watch();
    };
    this.#stop?.();
    this.#stop = this.#waiting.size === 0 ? undefined : this.#clock.alarm(waitMs, look, { background: true });
  }
}
