/** Messages that may wait, and the votes of Fast Paxos that do. */
import { describe, expect, onTestFinished, test } from "vitest";
import { HELD_MS, HURRIED_MS, Outbox } from "../../../host/cluster/driver/outbox.ts";
import { encodeCommand } from "../../../host/cluster/kv/command.ts";
import { PROTOCOLS } from "../../../host/library/consensus-protocols.ts";
import { SimulatedCluster } from "../../support/cluster/simulated-cluster.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const [URGENT, IDLE] = [0, 1];

function open(heartbeatMs = 100) {
  const clock = new ManualClock();
  const sent: string[] = [];
  const outbox = new Outbox({
    clock,
    heartbeatMs,
    canWait: (_, message) => message[0] === IDLE,
    send: (to, message) => sent.push(`${to}:${message[1]}`),
  });
  // One piece of memory for all, as a protocol has.
  const bytes = new Uint8Array(2);
  const put = (to: number, kind: number, number: number) => {
    bytes.set([kind, number]);
    outbox.put(to, bytes);
  };
  return { clock, sent, outbox, put };
}

test("the first after a pause leaves at once; what follows leaves ahead of its peer's next urgent message", () => {
  const { sent, put } = open();
  for (const [number, to] of [2, 3, 2, 3, 2].entries()) put(to, IDLE, number);
  expect(sent.splice(0)).toEqual(["2:0", "3:1"]);
  put(2, URGENT, 5);
  put(2, URGENT, 6);
  expect(sent).toEqual(["2:2", "2:4", "2:5", "2:6"]);
});

test("a stream leaves once a hold, and a hold without a message ends the throttle", async () => {
  const { clock, sent, put } = open();
  put(2, IDLE, 1);
  put(2, IDLE, 2);
  await clock.advance(HELD_MS - 1);
  put(2, IDLE, 3);
  expect(sent.splice(0)).toEqual(["2:1"]);
  await clock.advance(1);
  put(2, IDLE, 4);
  expect(sent.splice(0)).toEqual(["2:2", "2:3"]);
  await clock.advance(HELD_MS);
  await clock.advance(HELD_MS);
  put(2, IDLE, 5);
  expect(sent).toEqual(["2:4", "2:5"]);
});

test("a hold ends well before a short heartbeat", async () => {
  const { clock, sent, put } = open(10);
  put(2, IDLE, 1);
  put(2, IDLE, 2);
  await clock.advance(5);
  expect(sent).toEqual(["2:1", "2:2"]);
});

test("nothing is held for a peer that reads, until it has ceased to", async () => {
  const { clock, sent, outbox, put } = open();
  outbox.hurry(2);
  await clock.advance(HURRIED_MS - 1);
  for (const [number, to] of [2, 3, 2, 3].entries()) put(to, IDLE, number);
  await clock.advance(1);
  put(2, IDLE, 4);
  put(2, IDLE, 5);
  expect(sent).toEqual(["2:0", "3:1", "2:2", "2:4"]);
});

test("nothing leaves a node that has stopped", async () => {
  const { clock, sent, outbox, put } = open();
  put(2, IDLE, 1);
  put(2, IDLE, 2);
  outbox.close();
  await clock.advance(HELD_MS);
  expect(sent).toEqual(["2:1"]);
});

describe("in a fast round", () => {
  /** Far below a hold, and above a few hops and syncs. */
  const PROMPT_MS = HELD_MS / 4;

  async function fastCluster() {
    const cluster = new SimulatedCluster(await PROTOCOLS["fast-paxos"].load());
    onTestFinished(() => {
      for (const process of cluster.processes.values()) process.crash("power");
    });
    await cluster.start(1, 2, 3);
    await cluster.clock.advance(2010);
    const leader = cluster.leader?.id ?? 0;
    const timed = async (work: () => Promise<unknown>) => {
      const beganMs = cluster.clock.monotonicMs();
      const timing = work().then(() => cluster.clock.monotonicMs() - beganMs);
      return await cluster.during(timing);
    };
    return {
      ...{ cluster, leader, follower: (leader % 3) + 1, timed },
      put: (id: number, value: number) =>
        cluster.node(id).execute(encodeCommand({ op: "put", key: "a", value: Uint8Array.of(value) })),
      values: () => [1, 2, 3].map((id) => cluster.node(id).machine.get("a")?.value[0]),
    };
  }

  test.each(["leader", "follower"] as const)("a %s's puts wait for no vote that is held", async (role) => {
    const { cluster, put, timed, values, ...ids } = await fastCluster();
    for (const value of [1, 2, 3]) expect(await timed(() => put(ids[role], value))).toBeLessThan(PROMPT_MS);
    await cluster.clock.advance(HELD_MS + PROMPT_MS);
    expect(values()).toEqual([3, 3, 3]);
  });

  test("followers learn of a seldom put at once, and of one close behind it after the hold", async () => {
    const { cluster, leader, put, values } = await fastCluster();
    await cluster.during(put(leader, 1));
    await cluster.clock.advance(PROMPT_MS);
    expect(values()).toEqual([1, 1, 1]);
    await cluster.during(put(leader, 2));
    await cluster.clock.advance(PROMPT_MS);
    expect(values().toSorted()).toEqual([1, 1, 2]);
    await cluster.clock.advance(HELD_MS);
    expect(values()).toEqual([2, 2, 2]);
  });

  test("a follower that reads learns of every put at once", async () => {
    const { cluster, leader, follower, put } = await fastCluster();
    await cluster.during(cluster.node(follower).driver.read());
    for (const value of [1, 2, 3]) {
      await cluster.during(put(leader, value));
      await cluster.clock.advance(PROMPT_MS);
      expect(cluster.node(follower).machine.get("a")?.value[0]).toBe(value);
    }
  });
});
