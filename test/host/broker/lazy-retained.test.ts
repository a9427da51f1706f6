import mqtt from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { openEmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";
import { until } from "../../support/until.ts";

test("a lazy retained message is built for its first subscriber, unless a publish has replaced it", async () => {
  const broker = await openEmbeddedBroker({
    port: 0,
    rules: { publish: () => "route", subscribe: () => undefined, receive: () => true, name: () => "" },
    authenticate: () => ({}),
    meter: new RecordingMeter(),
    logger: quietLogger,
  });
  onTestFinished(() => broker.close());
  const built: string[] = [];
  const retain = (topic: string) => broker.retainLazily?.(topic, () => `built ${built.push(topic)}`);
  broker.publish("state/a", "old", { retain: true });
  expect(["state/a", "state/a", "state/removed", "state/b", "other"].every(retain)).toBe(true);
  broker.publish("state/removed", "", { retain: true });
  broker.publish("state/b", "newer", { retain: true });
  const client = await mqtt.connectAsync(`mqtt://127.0.0.1:${broker.port}`);
  const got: string[] = [];
  client.on("message", (topic, payload, packet) => got.push(`${topic}: ${payload}, ${packet.retain}`));
  await client.subscribeAsync("state/+");
  await until("both have arrived", () => got.length >= 2);
  expect(got).toEqual(["state/a: built 1, true", "state/b: newer, true"]);
  expect([retain("state/a"), built]).toEqual([false, ["state/a"]]);
  await client.endAsync();
});
