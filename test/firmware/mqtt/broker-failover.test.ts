/** A virtual board learns the brokers of its site, and moves when its own is gone. */
import { expect, onTestFinished, test } from "vitest";
import { MqttLink } from "../../../boards/simulators/virtual/mqtt-link.ts";
import { ANONYMOUS } from "../../../host/access/principal.ts";
import { endpointsOf } from "../../../host/client/broker-failover.ts";
import { topicRules } from "../../../host/server/access/acl.ts";
import { LinkedBrokers } from "../../support/mqtt/linked-brokers.ts";
import { until } from "../../support/until.ts";

test("told of one broker, it finds the last that lives", async () => {
  const site = await LinkedBrokers.open();
  const { a, b, c } = site.boxes;
  const link = new MqttLink({
    url: `mqtt://127.0.0.1:${a.broker.port}`,
    site: "home",
    device: "dev-1",
    unit: () => 0,
  });
  onTestFinished(async () => {
    await site.close();
    await link.close();
  });
  const received: number[] = [];
  link.open({ setLink: () => undefined, receive: (bytes) => received.push(...bytes) });
  await until("it subscribes", () => a.broker.router.sessions.subscriptionCount === 2);
  c.broker.publish("tardi/home/dev-1/down", Uint8Array.of(1));
  await until("it hears another box", () => received.length > 0);
  await Promise.all([a.broker.close(), b.broker.close()]);
  await until("it has moved", () => c.broker.router.sessions.subscriptionCount === 2);
  c.broker.publish("tardi/home/dev-1/down", Uint8Array.of(2));
  await until("it hears its new box", () => received.length > 1);
  expect(received).toEqual([1, 2]);
});

test("a device may read the list, and no client may write it", () => {
  const [rules, topic] = [topicRules("home"), "tardi/home/bridge/brokers"];
  const principal = { kind: "device", device: "dev-1", topics: [], credential: "" } as const;
  expect(rules.subscribe({ id: "dev-1", principal }, topic)).toBeUndefined();
  expect(rules.publish({ id: "dev-1", principal: ANONYMOUS }, topic)).toBe("TOPIC_FOREIGN");
});

test("it never leaves TLS, and learns nothing from what is no list of URLs", () => {
  expect(endpointsOf('["mqtt://a:1883","mqtts://[::1]:8883"]', "mqtts")).toEqual([
    { host: "::1", port: 8883 },
  ]);
  for (const json of ["", "null", "{}", '"x"', "[1]"]) expect(endpointsOf(json, "mqtt")).toEqual([]);
});
