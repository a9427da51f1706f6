/** The broker hands the user property `traceparent` of MQTT 5 to the gateway. */
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { LinkedBrokers } from "../../support/mqtt/linked-brokers.ts";
import { openTestBroker } from "../../support/mqtt/mqtt-raw.ts";
import { until } from "../../support/until.ts";

test.each(["alone", "in a site"])("a broker %s finds it among the other properties", async (where) => {
  const site = where === "alone" ? undefined : await LinkedBrokers.open();
  const broker = site?.boxes.a.broker ?? (await openTestBroker());
  const client = await connectAsync({ host: "127.0.0.1", port: broker.port, protocolVersion: 5 });
  onTestFinished(async () => {
    await client.endAsync(true);
    await (site ?? broker).close();
  });
  const seen: (string | undefined)[] = [];
  await broker.subscribe("meter", ({ traceparent }) => void seen.push(traceparent));
  const others = { payloadFormatIndicator: true, contentType: "traceparent", correlationData: Buffer.of(38) };
  for (const userProperties of [{ a: "traceparent", traceparent: "00-1" }, { a: "traceparent" }])
    client.publish("meter", "1", { properties: { ...others, userProperties } });
  await until("both messages", () => seen.length === 2);
  expect(seen).toEqual(["00-1", undefined]);
});
