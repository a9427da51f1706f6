/** A fleet server in the test's process, and the messages of a pretended site. */
import { connectAsync } from "mqtt";
import { openFleetServer } from "../../../host/fleet/fleet-server.ts";
import type { FleetConfig } from "../../../host/fleet/settings/config.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { payloadDigest } from "../../../host/io/mqtt/payload-digest.ts";
import { createLogger } from "../../../host/observe/logger.ts";
import { until } from "../until.ts";

export async function startFleet(
  config: FleetConfig,
  parts: Partial<Parameters<typeof openFleetServer>[1]> = {},
) {
  const clock = systemClock();
  const server = await openFleetServer(
    { mqtt: { port: 0 }, http: { port: 0 }, ...config },
    { clock, logger: createLogger({ clock, level: "error" }), ...parts },
  );
  /** `line` is a path, or a method and a path. */
  const ask = async (line: string, body?: object, token = config.users?.[0]?.token) => {
    const [path, method = "GET"] = line.split(" ").reverse();
    const headers = {
      ...(token && { authorization: `Bearer ${token}` }),
      ...(body && { "content-type": "application/json" }),
    };
    const response = await fetch(`${server.httpUrl}${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    return { ...JSON.parse(await response.text()), status: response.status };
  };
  await until("the fleet server is ready", async () => (await ask("/readyz")).status === 200);
  const client = await connectAsync(server.brokerUrl);
  const confirmed = new Set<string>();
  client.on("message", (_topic, payload) => {
    for (const digest of JSON.parse(String(payload)).digests) confirmed.add(digest);
  });
  await client.subscribeAsync("tardi/+/bridge/confirm");
  const send = (site: string, messages: unknown[] | string): (() => boolean) => {
    const payload = Buffer.from(typeof messages === "string" ? messages : JSON.stringify({ messages }));
    const digest = payloadDigest(payload);
    client.publish(`tardi/${site}/bridge/batch`, payload, { qos: 1 });
    return () => confirmed.delete(digest);
  };
  return {
    ...server,
    ask,
    /** Returns a function that tells whether the publish has been confirmed. */
    send,
    deliver: (site: string, messages: unknown[] | string) => until("it is confirmed", send(site, messages)),
    /** Resolves with the first column. */
    column: async (sql: string) => (await server.database.query(sql)).map((row) => Object.values(row)[0]),
    [Symbol.asyncDispose]: () => client.endAsync(true).then(server.close),
  };
}

export function telemetry(id: string, value: unknown, timeMs = Date.now()) {
  return { type: "telemetry", id, device: "pump", readings: [{ metric: "flow", unit: "1", timeMs, value }] };
}

export function status(device: string, more: object = {}) {
  return { type: "status", device, presence: "online", timeMs: Date.now(), commands: [], ...more };
}

export function health(more: object = {}) {
  return { type: "site", state: "ok", devices: 1, online: 1, backlogBytes: 0, requests: "off", ...more };
}
