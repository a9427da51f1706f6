/** The process of a simulated node: its clock, its pauses and its ends. */
import { expect, onTestFinished, test, vi } from "vitest";
import { openCore } from "../../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../../host/core/core-bytes.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { PeerNetwork } from "../../../../../host/simulation/machine/peer-network.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { addressOf, simulatedChannels } from "../../../../../host/simulation/workloads/cluster/channels.ts";
import { SimulatedNode } from "../../../../../host/simulation/workloads/cluster/simulated-node.ts";
import { loadedDice } from "../../../../support/stand-in.ts";

async function started() {
  const [clock, random] = [new SimulatedClock({ isPure: true }), seededRandom(1)];
  const network = new PeerNetwork({ clock, random });
  const [onFatal, onLeading] = [vi.fn(), vi.fn()];
  const node = new SimulatedNode({
    id: 1,
    core: openCore(readCoreBytes()),
    clock,
    random,
    network,
    members: [{ id: 1, role: "voter" }],
    limits: {},
    tickMs: 30,
    segmentBytes: 8192,
    raft: {
      electionMs: 300,
      heartbeatMs: 60,
      payloadBytes: 1 << 16,
      messageBytes: 1 << 12,
      outboxBytes: 1 << 15,
      reads: 64,
      entries: 64,
    },
    drift: 0.125,
    driftMax: 0.25,
    onFatal,
    onLeading,
  });
  onTestFinished(() => node.crash("kill"));
  await Promise.all([node.start(), node.start()]);
  const open = simulatedChannels({
    network,
    clock,
    random: loadedDice(0.5),
    processes: new Map([[1, node]]),
    host: 9,
  });
  const connect = async (id = 1) => (await Promise.all([open(addressOf(id)), clock.advance(2)]))[0];
  return { clock, network, node, onFatal, onLeading, connect };
}

test("a node starts once, leads, and has a clock that drifts as it is told", async () => {
  const { clock, node, onLeading } = await started();
  const uptimes: number[] = [];
  for (const way of [undefined, "fast", "slow", "own"] as const) {
    if (way) node.drift(way);
    await clock.advance(200);
    uptimes.push(node.upMs);
  }
  await node.start();
  expect([uptimes, node.life, onLeading.mock.calls]).toEqual([[225, 475, 625, 850], 1, [[node, 1]]]);
});

test("a paused node runs nothing until it resumes, and a crashed one never", async () => {
  const { node, network } = await started();
  const call = vi.fn();
  node.pause();
  node.run(call);
  expect([node.isPaused, call.mock.calls.length]).toEqual([true, 0]);
  node.resume();
  node.crash("power");
  node.pause();
  node.run(call);
  expect([
    call.mock.calls.length,
    node.isUp,
    node.isPaused,
    node.upMs,
    network.transport(2, call).isUp(1),
  ]).toEqual([1, false, false, 0, false]);
});

test("a crash during a start is reported, and leaves the node down", async () => {
  const { node, onFatal } = await started();
  node.crash("kill");
  node.disk.crashAfter(1, "kill");
  await node.start();
  expect([node.isUp, onFatal.mock.calls]).toMatchObject([false, [[node, { name: "SimulatedCrash" }]]]);
});

test.each([
  ["a crash", 1],
  ["a cut", 1001],
])("a client's connection ends after %s, %d ms after its next request", async (fault, ms) => {
  const { clock, network, node, connect } = await started();
  const channel = await connect();
  const onClose = vi.fn();
  channel.onClose(onClose);
  network.conditions = { loss: 0, duplication: 0, delayMsMin: 0.5, delayMsMax: 1.5 };
  if (fault === "a crash") node.crash("kill");
  else network.cut(9, 1);
  channel.send(Uint8Array.of(1));
  await clock.advance(ms - 0.5);
  expect(onClose).toHaveBeenCalledTimes(0);
  await clock.advance(0.5);
  expect(onClose).toHaveBeenCalledTimes(1);
  for (const id of [1, 2]) await expect(connect(id)).rejects.toThrow("nobody answers");
});
