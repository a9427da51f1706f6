// @needs mosquitto
/** The edge node with several brokers, against mosquitto. */
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { SparkplugHost } from "../support/mqtt/sparkplug-host.ts";
import { until } from "../support/until.ts";
import { startUplinkSite } from "../support/uplink/site.ts";

test("it walks to the broker that has the host, counts only its CONNECTs, and sends states", async () => {
  const [empty, used] = [await startMosquitto(), await startMosquitto()];
  const scada = await SparkplugHost.open(used.port);
  onTestFinished(
    async () => void (await Promise.all([scada.client.endAsync(true), empty.close(), used.close()])),
  );
  await scada.state(true, 1);
  const [url, ...standbyUrls] = [await freePort(), empty.port, used.port].map(
    (port) => `mqtt://127.0.0.1:${port}`,
  );
  await using site = await startUplinkSite(
    {},
    { forward: undefined, sparkplug: { url, standbyUrls, primaryHost: "scada" } },
  );
  for (const door of [true, false]) await site.publish("s/barn", { door });
  await until("the backlog", () => scada.data.length >= 2);
  expect([scada.events[0], scada.live.get("s-barn/States/door")]).toEqual(["NBIRTH 1", 0]);
  await site.publish("s/barn", { door: true });
  await until("the change", () => scada.live.get("s-barn/States/door") === 1);
  expect(scada.data.map(({ value, isHistorical }) => `${value} ${isHistorical}`)).toEqual([
    "1 true",
    "0 true",
    "1 false",
  ]);
  await site.publish("s/barn", { door: "jammed" });
  await until("the new type", () => `${scada.live.get("s-barn/States/door")}` === "jammed");
  expect(scada.violations).toEqual([]);
});
