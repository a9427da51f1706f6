/** An instance's connection to the broker, through which it hears the sites and asks them. */

import type { MqttClient } from "mqtt";
import { TardigradeError } from "../../../protocols/error.ts";
import { bridgeTopic, isSite } from "../../../protocols/topic.ts";
import type { Confirmation } from "../../../protocols/uplink.ts";
import { ANSWER_BYTES_MAX, BridgeClient } from "../../client/bridge-client.ts";
import { type FailureReports, guarded } from "../../io/boundary.ts";
import { connectBroker } from "../../io/mqtt/connect.ts";
import { loginProblem } from "../../io/mqtt/connect-errors.ts";
import type { BrokerLogin } from "../../io/mqtt/login.ts";
import { sendAtOnce } from "../../io/mqtt/no-delay.ts";

/** The broker gives each batch to one instance, and each response to all of them. */
const [BATCHES, RESPONSES] = ["tardi/+/bridge/batch", "tardi/+/bridge/response/#"];
const ASKING_MAX = 512;
const TOPIC_BYTES_MAX = 1024;

export interface SiteLinkEvents {
  /** Resolves with the name in the topics of the site that has this id. */
  readonly topicOf: (id: string) => Promise<string>;
  readonly onBatch: (site: string, payload: Buffer) => void;
  readonly onError: (error: unknown) => void;
}

export class SiteLink {
  isUp = false;
  readonly #client: MqttClient;
  readonly #onError: SiteLinkEvents["onError"];
  readonly #topicOf: SiteLinkEvents["topicOf"];
  #shared: string[] = [];
  #asking = 0;

  constructor(login: BrokerLogin, { topicOf, onBatch, onError }: SiteLinkEvents) {
    const clientId = `tardigrade-fleet-${crypto.randomUUID().slice(0, 8)}`;
    const client = connectBroker(login, {
      clientId,
      protocolVersion: 5,
      properties: { maximumPacketSize: ANSWER_BYTES_MAX + TOPIC_BYTES_MAX },
      keepalive: 20,
      resubscribe: false,
      queueQoSZero: false,
      reconnectOnConnackError: true,
    });
    this.#client = client;
    this.#onError = onError;
    this.#topicOf = topicOf;
    client.setMaxListeners(ASKING_MAX + 1);
    sendAtOnce(client);
    client.on("connect", () => this.#subscribe());
    client.on("close", () => {
      this.isUp = false;
    });
    client.on("error", (error) => {
      const { detail, advice } = loginProblem(error, login);
      onError(`${detail}. ${advice}`);
    });
    const receive = (topic: string, payload: Buffer): void => {
      const [, site = "", , channel] = topic.split("/");
      if (channel === "batch" && isSite(site)) onBatch(site, payload);
    };
    const reports: FailureReports = { report: (_code, { message }) => onError(message) };
    client.on("message", guarded(receive, { reports, component: "fleet", senderOf: (topic) => topic }));
  }

  /**
   * Takes a share of the batches as a member of this group, or none without a group. The name is a secret,
   * because mosquitto lets any client join a group, and drops the share of one that may not read the topic.
   */
  share(group: string | undefined): void {
    const before = this.#shared;
    this.#shared = group === undefined ? [] : [`$share/${group}/${BATCHES}`];
    if (before[0] === this.#shared[0] || !this.#client.connected) return;
    if (before.length > 0) this.#client.unsubscribe(before);
    this.#subscribe();
  }

  #subscribe(): void {
    this.#client.subscribe([...this.#shared, RESPONSES], { qos: 1 }, (error) => {
      this.isUp = !error;
      if (error)
        this.#onError(`The subscription to $share/…/${BATCHES} and ${RESPONSES} failed: ${error.message}`);
    });
  }

  confirm(site: string, confirmation: Confirmation): void {
    this.#client.publish(bridgeTopic(site, "confirm"), JSON.stringify(confirmation));
  }

  /** Throws while the broker cannot be reached. */
  readonly publish = (topic: string, payload: string): void => {
    if (!this.isUp) throw new Error("The MQTT broker cannot be reached.");
    this.#client.publish(topic, payload, { qos: 1 });
  };

  /** `caller` appears in the site's audit log. */
  async ask<T>(id: string, caller: string, work: (client: BridgeClient) => Promise<T>): Promise<T> {
    if (!this.isUp)
      throw new TardigradeError("BROKER_UNREACHABLE", "The fleet server is not connected to its broker.");
    const site = await this.#topicOf(id);
    if (this.#asking >= ASKING_MAX)
      throw new TardigradeError("QUEUE_FULL", "Too many requests wait for sites; try again soon.");
    const client = new BridgeClient(this.#client, { site }, caller);
    this.#asking += 1;
    try {
      return await work(client);
    } finally {
      this.#asking -= 1;
      client.detach();
    }
  }

  close(): Promise<void> {
    this.isUp = false;
    return this.#client.endAsync(true);
  }
}
