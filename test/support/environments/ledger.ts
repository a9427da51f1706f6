/** MQTT meters that run outside the environment under test, and record what was acknowledged to them. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import Papa from "papaparse";
import { until } from "../until.ts";
import { type Environment, PATIENCE, tardi } from "./environment.ts";

/** Windows reserves the first two as file names. */
const METERS = ["con", "nul", "m3", "m4"];
const IN_FLIGHT = 16;

export const METER_RULES =
  'plain: { rules: [{ family: meter, topic: "meter/{device}", fields: [{ path: "*", metric: "{1}" }] }] }';

export class Ledger {
  /** Each message has a number of its own as the value of the metric `n`. */
  readonly acknowledged: number[] = [];
  #sent = 0;

  /** Publishes until the gateway goes away or the returned function is called. Nothing is sent twice. */
  async publish(extraMetrics = 0): Promise<() => Promise<unknown>> {
    const clients = await Promise.all(
      METERS.map(() => connectAsync("mqtt://127.0.0.1", { reconnectPeriod: 0 })),
    );
    for (const [index, client] of clients.entries()) {
      const next = (): void => {
        this.#sent += 1;
        const n = this.#sent;
        const extra = Array.from({ length: extraMetrics }, (_, at) => [`extra-${at}`, Math.sqrt(n + at)]);
        const payload = JSON.stringify({ n, ...Object.fromEntries(extra) });
        client.publish(`meter/${METERS[index]}`, payload, { qos: 1 }, (error) => {
          if (error) return;
          this.acknowledged.push(n);
          setTimeout(() => client.connected && next(), 200);
        });
      };
      client.on("error", () => undefined);
      for (let count = 0; count < IN_FLIGHT; count += 1) next();
    }
    const goal = this.acknowledged.length + 500;
    await until("500 more readings are acknowledged", () => this.acknowledged.length >= goal, PATIENCE);
    return () => Promise.all(clients.map((client) => client.endAsync(true)));
  }

  /** Checks that an export has the first `count` acknowledged readings, and no reading twice. */
  async check(on: Environment, cwd: string, count = this.acknowledged.length): Promise<void> {
    await tardi(on, cwd, "export out.csv --resolution raw --metric n");
    const text = readFileSync(join(cwd, "out.csv"), "utf8").trim();
    const values = Papa.parse<{ value: string }>(text, { header: true }).data.map(({ value }) =>
      Number(value),
    );
    const stored = new Set(values);
    assert.deepEqual(
      this.acknowledged.slice(0, count).filter((n) => !stored.has(n)),
      [],
    );
    assert.equal(values.length, stored.size);
    console.log(`The export has all ${count} acknowledged readings.`);
  }
}
