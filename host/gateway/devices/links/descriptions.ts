/**
 * Keeps discovery messages in the log. Many devices do not retain them, and a broker can lose what is retained.
 * Without its description, the gateway would not even know on which topics a device reports.
 */
import { isTardigradeError } from "../../../../protocols/error.ts";
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { Clock } from "../../../io/seams.ts";
import type { LogAppender } from "../../data/ingest/log-appender.ts";
import { type Description, storedDescription, storedDescriptions } from "../../data/state/descriptions.ts";
import type { Projection } from "../../data/state/projection.ts";

/** What the log refuses is offered again after this long. */
const RETRY_MS = 1000;
/** Descriptions come in bursts, and one pass over the state serves them all. */
const RECALL_MS = 1000;

export interface DescriptionsParts {
  readonly clock: Clock;
  readonly appender: Pick<LogAppender, "append" | "accepts">;
  readonly projection: Pick<Projection, "state" | "onDescriptionCopied">;
  readonly onError: (error: unknown) => void;
}

export class Descriptions {
  readonly #parts: DescriptionsParts;
  /** What this process has heard, by topic. It is newer than the state. */
  readonly #heard = new Map<string, string>();
  readonly #unwritten = new Set<string>();
  readonly #alarms: NamedAlarms;

  constructor(parts: DescriptionsParts) {
    this.#parts = parts;
    this.#alarms = new NamedAlarms(parts.clock);
  }

  /** Passes on the stored descriptions now, and again when other nodes have added some. */
  follow(take: (description: Description) => void): void {
    const { projection } = this.#parts;
    const recall = (): void => {
      for (const one of storedDescriptions(projection.state)) if (!this.#heard.has(one.topic)) take(one);
    };
    projection.onDescriptionCopied(() => this.#alarms.once("recall", RECALL_MS, recall));
    recall();
  }

  keep(topic: string, text: string): void {
    const before = this.#heard.get(topic) ?? storedDescription(this.#parts.projection.state, topic)?.text;
    if (text === (before ?? "")) return;
    this.#heard.set(topic, text);
    this.#unwritten.add(topic);
    this.#write();
  }

  close(): void {
    this.#write();
    this.#parts.projection.onDescriptionCopied(undefined);
    this.#alarms.close();
  }

  #write(): void {
    const { appender, onError } = this.#parts;
    for (const topic of this.#unwritten) {
      if (!appender.accepts) break;
      try {
        const json = JSON.stringify({ topic, text: this.#heard.get(topic) });
        appender.append({ type: "description", json }, { device: "" });
      } catch (error) {
        if (isTardigradeError(error) && error.code === "QUEUE_FULL") break;
        onError(error);
      }
      this.#unwritten.delete(topic);
    }
    if (this.#unwritten.size > 0) this.#alarms.once("write", RETRY_MS, () => this.#write());
  }
}
