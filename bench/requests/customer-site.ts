/** A gateway with modelled boards on MQTT. A tenth of them belong to customers, who have ten each. */
import { mkdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connectAsync, type MqttClient } from "mqtt";
import { deviceTopic } from "../../protocols/topic.ts";
import { DeviceModel, type DeviceModelOptions } from "../../test/support/gateway/device-model.ts";
import { METRICS, valuesOf } from "../steady/values.ts";
import { type GatewayProcess, SITE, startGateway } from "../support/gateway-process.ts";
import { untilQuiet } from "./cost.ts";

export const ADMIN = "the-secret-of-this-benchmark-and-of-nothing-else";
export const BOARDS_OF_CUSTOMER = 10;
export const METRICS_OF_BOARD = 3;
const CONNECT_BATCH = 100;
const WAIT = { stepMs: 20, stepsMax: 3000 };
const CONFIG = [
  "limits: { devices: 6000, mqttClients: 6000 }",
  'prometheus: { readings: ["*/temperature"], readingsMax: 6000 }',
];

/** What a board can do besides sending readings. */
export type Abilities = Pick<DeviceModelOptions, "capabilities" | "commands">;

export class CustomerSite {
  readonly gateway: GatewayProcess;
  /** Each customer's token. */
  tokens: readonly string[] = [];
  readonly boards: DeviceModel[] = [];
  readonly #clients: MqttClient[] = [];
  #round = 0;

  constructor(gateway: GatewayProcess) {
    this.gateway = gateway;
  }

  /** `more` has further lines of tardigrade.yaml. */
  static async start(cli: string, folder: string, more: readonly string[] = []): Promise<CustomerSite> {
    mkdirSync(folder, { recursive: true });
    return new CustomerSite(await startGateway({ cli, folder, secret: ADMIN, config: [...CONFIG, ...more] }));
  }

  async populate(boards: number, abilities: Abilities = {}): Promise<void> {
    for (let at = 0; at < boards; at += CONNECT_BATCH) {
      const length = Math.min(CONNECT_BATCH, boards - at);
      const added = Array.from({ length }, (_, more) => this.addBoard(idOf(at + more), abilities));
      this.boards.push(...(await Promise.all(added)));
    }
    await this.#untilAll((board) => board.open);
    await this.sendReadings(1);
    const customers = Math.ceil(boards / BOARDS_OF_CUSTOMER / 10);
    this.tokens = await Promise.all(Array.from({ length: customers }, (_, at) => this.#customer(at)));
  }

  /** The first board sends a message, and the others take turns. Resolves when the gateway is quiet again. */
  async sendReadings(step = 3): Promise<void> {
    this.#round += 1;
    for (const [at, board] of this.boards.entries()) {
      if (at > 0 && (at + this.#round) % step !== 0) continue;
      const values = valuesOf(at, this.#round, METRICS_OF_BOARD);
      board.telemetry(
        values.map(([, value]) => value),
        { areMetrics: true },
      );
    }
    await this.#untilAll((board) => board.held === 0);
    await untilQuiet(this.gateway.child);
  }

  async ask(path: string, token: string, method = "GET", body?: object): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${this.gateway.httpPort}${path}`, {
      method,
      headers: { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) },
      ...(body && { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path} was refused: ${text}`);
    return text;
  }

  /** Returns the new token's secret. */
  async addToken(token: object): Promise<string> {
    return JSON.parse(await this.ask("/api/tokens", ADMIN, "POST", token)).secret;
  }

  async connect(username: string, password: string, clientId = username): Promise<MqttClient> {
    const login = { username, password, clientId, keepalive: 0, reconnectPeriod: 0 };
    const client = await connectAsync(`mqtt://127.0.0.1:${this.gateway.port}`, login);
    this.#clients.push(client);
    return client;
  }

  clientOf(id: string): MqttClient | undefined {
    return this.#clients.find(({ options }) => options.clientId === id);
  }

  /** Connects a board in the given boot. It takes no part in the rounds of readings. */
  async addBoard(id: string, abilities: Abilities, boot = 1): Promise<DeviceModel> {
    const client = await this.connect(SITE, ADMIN, id);
    const board = new DeviceModel({
      ...abilities,
      id,
      metrics: METRICS.slice(0, METRICS_OF_BOARD).map(({ name }) => ({ name, unit: "1" })),
      send: (payload) => void client.publish(deviceTopic(SITE, id, "up"), Buffer.from(payload)),
      nowMs: () => performance.now(),
      session: () => 1 + board.hellos,
    });
    client.on("message", (_, payload) => board.receive(payload));
    await client.subscribeAsync(deviceTopic(SITE, id, "down"));
    board.boot = boot;
    board.connect();
    return board;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.gateway.child.kill();
    for (const client of this.#clients) client.end(true);
  }

  /** Returns the customer's token. */
  async #customer(number: number): Promise<string> {
    const tags = [`customer-${number}`];
    for (let at = 0; at < BOARDS_OF_CUSTOMER; at += 1)
      await this.ask(`/api/devices/${idOf(number * BOARDS_OF_CUSTOMER + at)}`, ADMIN, "PATCH", { tags });
    return this.addToken({ name: tags[0], role: "viewer", tags });
  }

  async #untilAll(isDone: (board: DeviceModel) => boolean): Promise<void> {
    for (let steps = 0; !this.boards.every(isDone); steps += 1) {
      if (steps === WAIT.stepsMax) throw new Error("The gateway has not answered all boards in time.");
      await sleep(WAIT.stepMs);
    }
  }
}

export function idOf(number: number): string {
  return `unit-${String(number).padStart(4, "0")}`;
}
