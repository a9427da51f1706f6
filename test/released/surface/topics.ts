/** Listens to what a gateway publishes, at its own broker and through its uplink. */
import { connectAsync, type MqttClient } from "mqtt";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import { SITE } from "../../support/uplink/site.ts";
import { startSampleSite } from "../sample-site.ts";

/** These depend on the machine and on the moment. */
const VARYING = /^(checks|problems|resources)\b/;

export interface TopicWatch extends AsyncDisposable {
  /** Each topic so far, with the paths and types of its JSON fields. */
  readonly topics: Readonly<Record<string, readonly string[]>>;
}

export async function watchTopics(): Promise<TopicWatch> {
  const topics: Record<string, readonly string[]> = {};
  const listen = async (place: string, port: number): Promise<MqttClient> => {
    const client = await connectAsync(`mqtt://127.0.0.1:${port}`);
    client.on("message", (topic, payload) => {
      // Boards' own messages are pinned by the bases in test/firmware/released. Home Assistant's events are
      // not retained, and may be published before this client listens.
      if (/\/(up|down)$|\/bridge\/(request|home-assistant)\//.test(topic)) return;
      const text = payload.toString();
      const body = /^[[{]/.test(text) ? JSON.parse(text) : text;
      const name = `${place} ${topic} ${body.type ?? ""}`.trim();
      const fields = fieldsOf(body, "").filter((field) => !VARYING.test(field));
      topics[name] = [...new Set([...(topics[name] ?? []), ...fields])].sort();
    });
    await client.subscribeAsync("#");
    return client;
  };
  const broker = await openPlainBroker(0);
  const upstream = await listen("uplink", broker.port);
  const site = await startSampleSite({ url: `mqtt://127.0.0.1:${broker.port}` });
  const local = await listen("site", site.port);
  for (const device of ["gate", "missing"])
    await site.publish(`tardi/${SITE}/bridge/request/shadow/get`, { transaction: "t", device });
  return {
    topics,
    [Symbol.asyncDispose]: async () => {
      await Promise.all([local.endAsync(true), upstream.endAsync(true)]);
      await site[Symbol.asyncDispose]();
      await broker.close();
    },
  };
}

function fieldsOf(value: unknown, path: string): readonly string[] {
  if (value === null) return [];
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`));
  if (typeof value !== "object") return [`${path}: ${typeof value}`];
  return Object.entries(value).flatMap(([key, inner]) => fieldsOf(inner, path ? `${path}.${key}` : key));
}
