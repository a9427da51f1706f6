/**
 * A plain device forgets a reading at its PUBACK, and from the death of its gateway until the takeover nobody
 * serves it. So the PUBACK waits, and the reading is offered to the gateways again until one stores it. If a
 * gateway stored it and could not say so, it is stored twice: QoS 1 is at least once.
 */
import type { Clock, Logger, Meter } from "../../io/seams.ts";
import type { Envelope, Served } from "./frames.ts";
import { bytesOf } from "./sender.ts";

/** Beyond any of the three a message is acknowledged without being stored, counted and logged. */
export const REDELIVERY_MS = 60_000;
const MESSAGES_MAX = 10_000;
const BYTES_MAX = 16 * 2 ** 20;

export interface RedeliveryOptions {
  /** To all gateways that can be reached. */
  readonly offer: (envelope: Envelope) => readonly Promise<Served>[];
  readonly clock: Clock;
  readonly meter: Meter;
  readonly logger: Logger;
}

export class Redelivery {
  readonly #options: RedeliveryOptions;
  #round = Promise.withResolvers<void>();
  #count = 0;
  #bytes = 0;
  #hasWarned = false;

  constructor(options: RedeliveryOptions) {
    this.#options = options;
  }

  /** Resolves when the publisher may hear that its message was taken. */
  async settle({ packet, publisher }: Envelope, answers: readonly Promise<Served>[]): Promise<void> {
    const first = await Promise.all(answers);
    if (first.includes(true) || !first.includes(false)) return;
    const again = { packet, publisher, isForGateway: true, isForClients: false, isRedelivered: true };
    this.#count += 1;
    this.#bytes += bytesOf(again);
    const isStored = this.#count <= MESSAGES_MAX && this.#bytes <= BYTES_MAX && (await this.#repeat(again));
    this.#count -= 1;
    this.#bytes -= bytesOf(again);
    if (!isStored) this.#lost(packet.topic);
    this.#hasWarned = !isStored;
  }

  nextRound(): void {
    this.#round.resolve();
    this.#round = Promise.withResolvers<void>();
  }

  async #repeat(envelope: Envelope): Promise<boolean> {
    const { clock, offer } = this.#options;
    const untilMs = clock.monotonicMs() + REDELIVERY_MS;
    while (clock.monotonicMs() < untilMs) {
      await this.#round.promise;
      if ((await Promise.all(offer(envelope))).includes(true)) return true;
    }
    return false;
  }

  #lost(topic: string): void {
    const { meter, logger } = this.#options;
    meter.count("tardigrade_broker_unserved_total");
    if (!this.#hasWarned)
      logger.warn("readings are lost: no gateway serves their device; see `tardi cluster status`", { topic });
  }
}
