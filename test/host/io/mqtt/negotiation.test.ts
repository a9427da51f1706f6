/** What the forwarder settles on a new connection: its QoS and its subscription. */
import { expect, test, vi } from "vitest";
import { Negotiation } from "../../../../host/io/mqtt/negotiation.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { standIn } from "../../../support/stand-in.ts";

function forwarder(options: object = {}) {
  const clock = new SimulatedClock();
  const calls: string[] = [];
  const broker = { qosMax: 2, subscription: "accepted" };
  const connection = {
    isOpen: true,
    probe: async (_: unknown, qos: number) =>
      calls.push(`probe ${qos}`) && (qos <= broker.qosMax ? "accepted" : "closed"),
    subscribe: async (filters: string[], qos: number) =>
      calls.push(`subscribe ${filters} ${qos}`) && broker.subscription,
  };
  const negotiation = new Negotiation(
    standIn({
      clock,
      probe: {},
      unusedTopic: "unused",
      onWithoutQos2: () => calls.push("no QoS 2"),
      ...options,
    }),
  );
  const settle = async (peer: object = {}) => [
    await negotiation.settle(standIn(connection), standIn({ version: 4, qos: 2, hasSession: true, ...peer })),
    ...calls.splice(0),
  ];
  return { clock, calls, broker, connection, negotiation, settle };
}

test.each([
  [2, [2, "probe 1", "probe 2"]],
  [1, [1, "probe 1", "probe 2", "no QoS 2"]],
])("after two ended connections, a broker with QoS %d is tried once", async (qosMax, trial) => {
  const { broker, negotiation, settle } = forwarder();
  broker.qosMax = qosMax;
  const afterEnd = (peer?: object) => {
    negotiation.ended();
    return settle(peer);
  };
  expect([await afterEnd(), await afterEnd({ version: 5 }), await settle()]).toEqual([[2], [2], trial]);
  for (let ends = 0; ends < 9; ends += 1) expect(await afterEnd()).toEqual([qosMax]);
});

test("a trial that proves nothing is repeated ever more rarely, until a PUBREC comes", async () => {
  const { broker, negotiation, settle } = forwarder();
  broker.qosMax = 0;
  const tried: number[] = [];
  for (let ends = 1; ends < 30; ends += 1) {
    negotiation.ended();
    negotiation.answered({ cmd: ends === 12 ? "pubrec" : "puback", messageId: 1, reason: 0 });
    if ((await settle()).length > 1) tried.push(ends);
  }
  expect(tried).toEqual([2, 5, 11]);
});

test("a new session at QoS 2 subscribes to an unused topic, unless that has failed twice", async () => {
  const { broker, settle } = forwarder({ live: { filters: [] } });
  const fresh = (qos = 2) => settle({ hasSession: false, qos });
  const subscribed = [2, "subscribe unused 0"];
  expect([await fresh(1), await fresh()]).toEqual([[1], subscribed]);
  broker.subscription = "closed";
  expect([await fresh(), await fresh(), await fresh()]).toEqual([subscribed, subscribed, [2]]);
});

test("a subscription that ends two connections is reported, and then tried only after a minute", async () => {
  const subscribed = vi.fn();
  const { clock, calls, broker, settle } = forwarder({ live: { filters: ["r/#"], subscribed } });
  const once = [2, "subscribe r/# 1"];
  broker.subscription = "closed";
  expect([await settle(), subscribed.mock.calls.length, await settle(), await settle()]).toEqual([
    once,
    0,
    once,
    [2],
  ]);
  broker.subscription = "accepted";
  await clock.advance(59_999);
  expect(calls).toEqual([]);
  await clock.advance(1);
  expect([subscribed.mock.calls, clock.pendingAlarms]).toEqual([
    [[expect.any(String)], [undefined], [undefined]],
    0,
  ]);
});
