// @module-tag slow
/** A real gateway against upstream brokers with limits. */
import { describe, expect, test } from "vitest";
import { BridgeClient } from "../../../../../host/client/bridge-client.ts";
import { startAedes } from "../../../../support/mqtt/brokers.ts";
import { connectDevice } from "../../../../support/mqtt/mqtt-device.ts";
import { until } from "../../../../support/until.ts";
import { ModelBroker } from "../../../../support/uplink/model-broker.ts";
import { SITE, startUplinkSite, valuesOf } from "../../../../support/uplink/site.ts";

const arrival = (broker: ModelBroker, count: number): Promise<void> =>
  until(`${count} readings`, () => valuesOf(broker.messages("telemetry")).size === count, {
    limitMs: 90_000,
  });

// They mostly wait for the next connection.
describe.concurrent("the uplink", { timeout: 120_000 }, () => {
  test("sends alerts and current values before the backlog, and every change of a state in it", async () => {
    using broker = await ModelBroker.open();
    await using site = await startUplinkSite(
      { url: broker.url },
      { alerts: { rules: [{ name: "warm", metric: "n", above: 500, forSeconds: 0 }] } },
    );
    await site.publish("s/freezer", { n: 0 });
    await until("the first status", () => broker.messages("status").length > 0);
    broker.setUp(false);
    broker.received.length = 0;
    await site.feed(200);
    for (const door of [true, false]) await site.publish("s/freezer", { n: 900, door });
    await until("the alert", () => site.gateway.alerts().some(({ id }) => id.includes("warm")));
    await site.publish("s/d0/lwt", "down");
    broker.setUp(true);
    await until("the backlog", () => broker.messages("state").at(-1)?.reported.door === false);
    const first = broker.messages().slice(
      0,
      broker.messages().findIndex(({ offset }) => offset !== undefined),
    );
    expect([...new Set(first.map(({ type }) => type))]).toEqual(["alert", "site", "status"]);
    expect(first.find(({ device }) => device === "s-freezer")).toMatchObject({
      values: { n: { value: 900 } },
      reported: { door: false },
    });
    expect(first.find(({ device }) => device === "s-d0").presence).toBe("offline");
    expect([...new Set(broker.messages("state").flatMap(({ reported }) => reported.door ?? []))]).toEqual([
      true,
      false,
    ]);
    const ways = broker.received.map(({ topic, text }) => `${JSON.parse(text).type} ${topic.split("/")[3]}`);
    expect(new Set(ways)).toEqual(
      new Set(["alert alert", "site site", "status status", "state reported", "telemetry telemetry"]),
    );
  });

  test("finds out that a broker has no QoS 2, and says which guarantee is left", async () => {
    using broker = await ModelBroker.open({ onlyVersion4: true });
    await using site = await startUplinkSite({ url: broker.url });
    await site.feed(20);
    await arrival(broker, 20);
    expect(site.gateway.info().forwarder?.delivery).toBe("at-least-once");
    expect(site.gateway.errorMonitor.isRaised("forward connection")).toBe(false);
  });

  test("repeats what a broker discards without an answer", async () => {
    using broker = await ModelBroker.open({ publishesPerSecond: 40 });
    broker.setUp(false);
    await using site = await startUplinkSite({ url: broker.url, limits: { answerSeconds: 1 } });
    await site.feed(150);
    broker.setUp(true);
    await arrival(broker, 150);
    expect(broker.discarded).toBeGreaterThan(0);
  });

  test("keeps readings flowing where the broker closes the connection at every other topic", async () => {
    using broker = await ModelBroker.open({
      allows: ({ topic }) => topic.endsWith("/telemetry"),
      allowsFilter: () => false,
    });
    await using site = await startUplinkSite({ url: broker.url, requests: "viewer" });
    for (let n = 0; n < 100; n += 1) await site.publish("s/freezer", { n, door: n % 2 === 0 });
    await arrival(broker, 100);
    await until("the alert", () =>
      /subscription.*refuses health/.test(JSON.stringify(site.gateway.alerts())),
    );
    expect(site.gateway.errorMonitor.isRaised("forward connection")).toBe(false);
  });

  test("halves batches for a broker with a size limit that it does not state", async () => {
    using broker = await ModelBroker.open({ allows: ({ payload }) => payload.length < 6000 });
    await using site = await startUplinkSite({ url: broker.url, batch: {} });
    await site.feed(50);
    await arrival(broker, 50);
  });

  test("repeats a batch whose acknowledgement the broker has not outlived", async () => {
    using broker = await ModelBroker.open();
    await using site = await startUplinkSite({
      url: broker.url,
      qos: 1,
      batch: { waitMs: 0, holdSeconds: 5 },
    });
    await site.feed(1);
    await arrival(broker, 1);
    broker.setUp(false);
    broker.setUp(true);
    await until("the hold is over", () => site.gateway.info().forwarder?.forwarded !== 0);
    const [once, twice] = broker.messages("telemetry");
    expect(twice).toEqual(once);
  });

  test("carries the command line's requests, with a prefix and a response in parts", async () => {
    const broker = await startAedes();
    const way = { url: `mqtt://127.0.0.1:${broker.port}`, topicPrefix: "eu/" };
    {
      await using site = await startUplinkSite({
        ...way,
        requests: "operator",
        limits: { packetBytes: 1024 },
      });
      let runs = 0;
      const pump = await connectDevice({
        port: site.port,
        site: SITE,
        id: "pump",
        commands: { run: () => ({ code: 0, result: ++runs }) },
      });
      await site.feed(5);
      await until(
        "all is connected",
        () => site.gateway.info().forwarder?.connected === true && site.gateway.info().totals.online === 6,
      );
      const client = await BridgeClient.open({ ...way, site: SITE });
      const [label, patient] = ['Kühl "🌡" 室', { timeoutMs: 60_000 }];
      await client.request("device/note", { device: "pump", label }, patient);
      const devices = await client.request("devices", {}, patient);
      expect([devices.length, devices.find(({ id }) => id === "pump")?.label]).toEqual([6, label]);
      expect(await client.request("command", { device: "pump", name: "run" }, patient)).toMatchObject({
        result: 1,
      });
      await Promise.all([client.close(), pump.close()]);
    }
    await broker.close();
  });
});
