/**
 * Removes the retained discovery messages of revoked devices. Otherwise the gateway would go on reading and
 * commanding the topics that such a device has named.
 *
 * A retained message does not say who has sent it. So it counts as a revoked device's if that device's grants
 * allowed it, and those of no remaining device do. A file keeps the grants until their messages are gone,
 * because a device may be revoked while the gateway is stopped.
 */
import type { DeviceCredential } from "../../access/access-file.ts";
import type { NamedTopics } from "../../access/named-topic.ts";
import type { Principal } from "../../access/principal.ts";
import type { EmbeddedBroker } from "../../broker/embedded-broker.ts";
import type { Message } from "../../broker/message.ts";
import { grantsPath } from "../../config/access-files.ts";
import { changeText, readText } from "../../io/access-store.ts";
import type { BrokerRules, Logger } from "../../io/seams.ts";

type Grant = Pick<DeviceCredential, "id" | "topics">;

export interface RevokedDiscoveryParts {
  readonly data: string;
  readonly broker: Pick<EmbeddedBroker, "router" | "publish" | "isServing">;
  readonly rules: BrokerRules<Principal>;
  readonly namedTopics: NamedTopics;
  /** Returns the devices that have a password, as the same array until they change. */
  readonly devices: () => readonly DeviceCredential[];
  readonly logger: Logger;
}

export class RevokedDiscovery {
  readonly #parts: RevokedDiscoveryParts;
  readonly #path: string;
  /** All grants under which a message may be retained. */
  #grants: readonly Grant[];
  #seen: readonly DeviceCredential[] | undefined;
  #saved: Promise<void> = Promise.resolve();

  constructor(parts: RevokedDiscoveryParts) {
    this.#parts = parts;
    this.#path = grantsPath(parts.data);
    this.#grants = this.#read();
  }

  /** Call it regularly, after the connections of revoked devices have been closed. */
  look(): void {
    const { broker, logger } = this.#parts;
    const devices = this.#parts.devices();
    if (devices === this.#seen) return;
    const present = devices
      .filter(({ topics }) => topics.length > 0)
      .map(({ id, topics }) => ({ id, topics }));
    const keys = new Set(present.map((grant) => JSON.stringify(grant)));
    const revoked = this.#grants.filter((grant) => !keys.has(JSON.stringify(grant)));
    // Until the broker serves, the gateway would not hear of a removal.
    if (revoked.length > 0 && !broker.isServing) return this.#keep([...revoked, ...present]);
    const topics = revoked.length === 0 ? [] : this.#orphans(revoked, present);
    for (const topic of topics) {
      logger.info("removing the discovery message of a revoked device", { topic });
      broker.publish(topic, "", { qos: 1, retain: true, isRelayed: true });
    }
    // The revoked grants are forgotten at the next look, when the removals have reached the disk.
    if (topics.length === 0) this.#seen = devices;
    this.#keep(topics.length === 0 ? present : [...revoked, ...present]);
  }

  /** Resolves when the file is written. */
  close(): Promise<void> {
    return this.#saved;
  }

  #orphans(revoked: readonly Grant[], present: readonly Grant[]): string[] {
    const { broker, namedTopics } = this.#parts;
    return [...broker.router.retained.stored()]
      .map(({ message }) => message)
      .filter(({ topic, payload }) => topic.endsWith("/config") && namedTopics(topic, payload).length > 0)
      .filter((message) => revoked.some((grant) => this.#allows(grant, message)))
      .filter((message) => !present.some((grant) => this.#allows(grant, message)))
      .map(({ topic }) => topic);
  }

  #allows({ id, topics }: Grant, message: Message): boolean {
    const { rules } = this.#parts;
    const client = { id, principal: { kind: "device", device: id, topics, credential: "" } } as const;
    return (
      rules.publish(client, message.topic) === "route" &&
      rules.foreignTopicIn?.(client, message) === undefined
    );
  }

  #keep(grants: readonly Grant[]): void {
    const text = JSON.stringify(grants);
    if (text === JSON.stringify(this.#grants)) return;
    this.#grants = grants;
    this.#saved = changeText(this.#path, async () => ({ text, result: undefined })).catch((error: unknown) =>
      this.#parts.logger.error("the devices' granted topics could not be saved", { error }),
    );
  }

  #read(): Grant[] {
    try {
      const grants: Grant[] = JSON.parse(readText(this.#path) ?? "[]");
      return grants.map(({ id, topics }) => ({ id: String(id), topics: topics.map(String) }));
    } catch (error) {
      this.#parts.logger.error(`${this.#path} is damaged, and is made again`, { error });
      return [];
    }
  }
}
