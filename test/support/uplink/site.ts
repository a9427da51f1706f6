/** A real gateway with an uplink, in the test's process, and third-party sensors for it. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { loadConfig } from "../../../host/config/load.ts";
import { type Gateway, startGateway } from "../../../host/exports/gateway.ts";
import type { ForwardConfig } from "../../../host/gateway/services/forwarding/config.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { examineUplink } from "../../../host/server/uplink/examine.ts";

export const SITE = "north";
export const PLAIN = {
  rules: [
    {
      family: "s",
      topic: "s/{device}",
      fields: [
        { path: "n", metric: "n" },
        { path: "door", state: "door" },
      ],
    },
    { family: "s", topic: "s/{device}/lwt", presence: { online: "up", offline: "down" } },
  ],
};

export interface UplinkSite extends AsyncDisposable {
  readonly gateway: Gateway;
  readonly port: number;
  /** Resolves when the gateway has stored the message. */
  publish(topic: string, body: unknown): Promise<unknown>;
  /** Stores the readings from 0 to below `count`, of five sensors. */
  feed(count: number): Promise<void>;
}

export async function startUplinkSite(forward: object, more: object = {}): Promise<UplinkSite> {
  const [data, port] = [mkdtempSync(join(tmpdir(), "tardigrade-uplink-")), await freePort()];
  const running = await startGateway({
    site: SITE,
    data,
    mqtt: { port },
    http: { port: 0 },
    log: { level: "silent" },
    store: { segmentMb: 1 },
    plain: PLAIN,
    forward,
    ...more,
  });
  const sensor = await connectAsync(`mqtt://127.0.0.1:${port}`);
  (sensor.stream as Socket).setNoDelay(true);
  const publish = (topic: string, body: unknown) =>
    sensor.publishAsync(topic, typeof body === "string" ? body : JSON.stringify(body), { qos: 1 });
  return {
    gateway: running.gateway,
    port,
    publish,
    feed: async (count) => {
      for (let from = 0; from < count; from += 50)
        await Promise.all(
          Array.from({ length: Math.min(50, count - from) }, (_, at) =>
            publish(`s/d${at % 5}`, { n: from + at }),
          ),
        );
    },
    [Symbol.asyncDispose]: async () => {
      await sensor.endAsync(true);
      await running.close();
      rmSync(data, { recursive: true, force: true });
    },
  };
}

/** Returns the lines of `tardi doctor` about this uplink. */
export async function doctor(forward: object): Promise<string> {
  const config = loadConfig(JSON.stringify({ forward }), "test");
  const findings = await examineUplink(config.forward as ForwardConfig, SITE);
  return findings.map(({ state, detail, advice }) => `${state}: ${detail}. ${advice}`).join("\n");
}

/** Writes each text into a file of its own, and returns their paths under the same names. */
export function asFiles<Name extends string>(
  folder: string,
  texts: Readonly<Record<Name, string>>,
): Record<Name, string> {
  const own = mkdtempSync(join(folder, "pem-"));
  const paths = Object.entries<string>(texts).map(([name, text]) => {
    writeFileSync(join(own, name), text);
    return [name, join(own, name)];
  });
  return Object.fromEntries(paths);
}

export function valuesOf(
  messages: readonly { readonly readings: readonly { readonly value: number }[] }[],
): Set<number> {
  return new Set(messages.flatMap(({ readings }) => readings.map(({ value }) => value)));
}
