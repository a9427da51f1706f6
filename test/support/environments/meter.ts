/** An MQTT client outside the guest, which sends numbered readings and records which were acknowledged. */
import { connect, type MqttClient } from "mqtt";
import Papa from "papaparse";
import { until } from "../until.ts";
import { PATIENTLY } from "./guest.ts";

export const PASSWORD = "a password for the test";
/** The gateway needs this line in its configuration to store the readings. */
export const METER_RULE =
  'plain: { rules: [{ family: meter, topic: "meter/{device}", fields: [{ metric: number }] }] }';
/** This script prints what `lostFrom` needs. */
export const EXPORT = "tardi export /tmp/all.csv --resolution raw >/dev/null 2>&1 && cat /tmp/all.csv";
const SEND_EVERY_MS = 100;
const UNACKNOWLEDGED_MAX = 4;
const READINGS_PER_STEP = 100;

export class Meter {
  readonly #client: MqttClient;
  readonly #acknowledged: number[] = [];
  #sent = 0;

  constructor(port: number) {
    // The guest makes its certificate authority only when its gateway starts.
    const tls = { protocol: "mqtts", rejectUnauthorized: false } as const;
    this.#client = connect({ ...tls, host: "127.0.0.1", port, username: "admin", password: PASSWORD });
    // The client connects again by itself.
    this.#client.on("error", () => undefined);
  }

  /** Sends readings before, during and after a fault. The fault must break the connection. */
  async sendThrough(fault: () => Promise<unknown>): Promise<void> {
    const timer = setInterval(() => this.#send(), SEND_EVERY_MS);
    try {
      await this.#moreAcknowledged();
      let isBack = false;
      this.#client.once("connect", () => {
        isBack = true;
      });
      await fault();
      await until("the meter has connected again", () => isBack, PATIENTLY);
      await this.#moreAcknowledged();
    } finally {
      clearInterval(timer);
    }
    await until("every reading is acknowledged", () => this.#acknowledged.length === this.#sent, PATIENTLY);
  }

  /** Returns the acknowledged readings that an export lacks. */
  lostFrom(csv: string): number[] {
    const { data } = Papa.parse<{ value: string }>(csv, { header: true });
    const stored = new Set(data.map(({ value }) => Number(value)));
    return this.#acknowledged.filter((number) => !stored.has(number));
  }

  close(): Promise<void> {
    return this.#client.endAsync(true);
  }

  #moreAcknowledged(): Promise<void> {
    const goal = this.#acknowledged.length + READINGS_PER_STEP;
    return until(`${goal} readings are acknowledged`, () => this.#acknowledged.length >= goal, PATIENTLY);
  }

  #send(): void {
    if (!this.#client.connected || this.#sent - this.#acknowledged.length >= UNACKNOWLEDGED_MAX) return;
    const number = ++this.#sent;
    this.#client.publish("meter/one", String(number), { qos: 1 }, (error) => {
      if (!error) this.#acknowledged.push(number);
    });
  }
}
