/**
 * Recognises a message that an external broker repeats after the gateway has stored it and crashed. Storing it
 * again would double its readings, and a button would be pressed twice.
 *
 * So a receipt with the message's digest follows its records in the same turn, and shares their batch in the
 * log. A batch survives a crash whole or not at all. A broker uses its packet ids again, so a later message can
 * have the same digest. Another record therefore ends the receipts as soon as the broker has their
 * acknowledgements.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import { isTardigradeError } from "../../../../protocols/error.ts";
import type { Broker, Dispose, Packet } from "../../../io/seams.ts";
import type { LogAppender } from "../../data/ingest/log-appender.ts";
import type { Projection } from "../../data/state/projection.ts";
import type { Discards } from "../../data/storing/discards.ts";

const LOST =
  "The disk was full or too slow, so the gateway acknowledged them unstored to let alarms through. It stopped " +
  "before it could store them all. Keep room on its disk.";

export interface ReceiptsParts {
  readonly broker: Pick<Broker, "acknowledgements">;
  readonly appender: Pick<LogAppender, "append" | "accepts" | "durable">;
  readonly projection: Pick<Projection, "receipts">;
  readonly discards: Pick<Discards, "add">;
  readonly onError: (error: unknown) => void;
}

const encoder = new TextEncoder();

export class Receipts {
  readonly #parts: ReceiptsParts;
  /** The messages that have a receipt which no record has ended. */
  #digests = new Set<number>();
  #stops: Dispose[] = [];

  constructor(parts: ReceiptsParts) {
    this.#parts = parts;
  }

  open(): void {
    const { broker, projection, discards } = this.#parts;
    if (broker.acknowledgements === undefined) return;
    this.#digests = new Set(projection.receipts.digests);
    this.#stops = [
      broker.acknowledgements.onSettled((open) => this.#keepOnly(open)),
      broker.acknowledgements.onLost((count) =>
        discards.add({ sender: { name: "the MQTT broker" }, count, unit: "message", reason: LOST }),
      ),
    ];
  }

  /** `part` names one of the devices that the message is about. */
  has({ digest, isDuplicate }: Packet, part: string): boolean {
    return isDuplicate && this.#parts.projection.receipts.has(digest, crc32(encoder.encode(part)));
  }

  /** Resolves when the receipt and all records before it are on the disk. Throws QUEUE_FULL. */
  write({ digest }: Packet, part: string): Promise<void> {
    const { appender } = this.#parts;
    const numbers = [digest, crc32(encoder.encode(part))];
    const offset = appender.append({ type: "receipt", numbers }, { device: "" });
    this.#digests.add(digest);
    return appender.durable(offset);
  }

  async close(): Promise<void> {
    if (this.#digests.size > 0) await this.#parts.broker.acknowledgements?.settle();
    for (const stop of this.#stops.splice(0)) stop();
    this.#digests.clear();
  }

  #keepOnly(open: readonly number[]): void {
    const { appender, onError } = this.#parts;
    const numbers = open.filter((digest) => this.#digests.has(digest));
    if (numbers.length === this.#digests.size || !appender.accepts) return;
    try {
      appender.append({ type: "openReceipts", numbers }, { device: "", mayWait: true });
      this.#digests = new Set(numbers);
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "QUEUE_FULL") onError(error);
    }
  }
}
