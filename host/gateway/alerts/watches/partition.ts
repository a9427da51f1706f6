/**
 * Whether a device is silent only because a node of the site is unreachable. A device that is connected to a
 * partitioned node goes on talking there, whichever node owns it, and this side hears nothing of it.
 */
import { MINUTE_MS, type WatchParts } from "./watch.ts";

/** A node is missed this much later, at most, than it became unreachable: a lease and a look or two. */
const MISSED_AFTER_MS = MINUTE_MS;
/** A device that was still heard this long after a node was missed did not depend on that node. */
const HEARD_AFTER_MS = 30_000;
/**
 * How long a silence waits for the alert about the node. Only the leader raises that, and it may hear the
 * node.
 */
const WAIT_MS = 2 * MINUTE_MS;

export class Partition {
  readonly #parts: WatchParts;
  /** When each node was first not heard from here, on the monotonic clock. */
  readonly #unheardMs = new Map<string, number>();
  #goneMs: readonly (readonly [key: string, sinceMs: number])[] = [];
  #hasNoMajority = false;

  constructor(parts: WatchParts) {
    this.#parts = parts;
  }

  /** To be called before each round of questions. */
  look(): void {
    const { host, findings, alerting } = this.#parts;
    for (const { gateway, isHeard } of host.copies?.peers ?? [])
      if (isHeard) this.#unheardMs.delete(gateway);
      else if (!this.#unheardMs.has(gateway)) this.#unheardMs.set(gateway, host.clock.monotonicMs());
    this.#goneMs = [...findings.conditions.all()].flatMap(([key, { code, sinceMs }]) =>
      code === "BOX_GONE" ? [[key, sinceMs] as const] : [],
    );
    this.#hasNoMajority = alerting.own.conditions.get(findings.own("majority")) !== undefined;
  }

  /**
   * Returns the keys of the conditions that explain a silence which has lasted `silentMs`, for a device that
   * usually pauses for `pauseMs`. Returns undefined if it is too early to say.
   */
  causesOf(silentMs: number, pauseMs: number): readonly string[] | undefined {
    if (this.#hasNoMajority) return undefined;
    const { clock } = this.#parts.host;
    const coincides = (missedForMs: number): boolean =>
      silentMs - missedForMs <= MISSED_AFTER_MS + pauseMs && missedForMs - silentMs <= HEARD_AFTER_MS;
    const causes = this.#goneMs.flatMap(([key, sinceMs]) =>
      coincides(clock.wallMs() - sinceMs) ? [key] : [],
    );
    const isDue = [...this.#unheardMs.values()]
      .map((sinceMs) => clock.monotonicMs() - sinceMs)
      .some((forMs) => forMs < WAIT_MS && coincides(forMs));
    return causes.length === 0 && isDue ? undefined : causes;
  }
}
