/** What each fault of a simulated cluster does, for how long, and that it is undone. */
import { describe, expect, test } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { GOOD_LINK, PeerNetwork } from "../../../../../host/simulation/machine/peer-network.ts";
import {
  FAULT_PROFILES,
  FAULTS,
  type Fault,
  Faults,
  type FaultTarget,
} from "../../../../../host/simulation/workloads/cluster/faults.ts";
import type { SimulatedNode } from "../../../../../host/simulation/workloads/cluster/simulated-node.ts";
import { loadedDice, standIn } from "../../../../support/stand-in.ts";

const HOUR_MS = 3_600_000;

/** Node 1 leads five nodes, and host 9 has a client. Every draw is `draw`. */
function cluster(kinds: readonly Fault[], draw: number, more: Partial<FaultTarget> = {}) {
  const clock = new SimulatedClock();
  const random = loadedDice(draw);
  const network = new PeerNetwork({ clock, random });
  const calls: string[] = [];
  const nodes = [1, 2, 3, 4, 5].map((id) => {
    const say =
      (what: string) =>
      (...args: unknown[]) =>
        void calls.push([id, what, ...args].join(" "));
    const healthy = { syncMs: 5, usedBytes: 70, capacityBytes: Infinity };
    return standIn<SimulatedNode>({
      id,
      isUp: true,
      isPaused: false,
      hasLowDice: false,
      pause: say("pauses"),
      resume: say("resumes"),
      drift: say("drifts"),
      jumpWall: say("jumps"),
      disk: {
        ...healthy,
        crashAfter: say("crashes after"),
        failSyncs: say("fails syncs"),
        disarm: say("disarms"),
      },
      state: { flushMs: 0, failTransactions: say("fails transactions") },
      node: { driver: { transfer: say("transfers to") } },
    });
  });
  const leader = nodes[0] as SimulatedNode;
  const notes: string[] = [];
  const faults = new Faults(
    {
      clock,
      random,
      network,
      hosts: [9],
      syncMs: 5,
      profile: FAULT_PROFILES.steady,
      everyMs: { all: HOUR_MS },
      processes: () => nodes,
      leader: () => leader,
      crash: ({ id }, kind, backMs) => calls.push(`${id} ${kind}${backMs ? ` for ${backMs}` : ""}`),
      changeMembers: () => calls.push("members change"),
      reads: standIn({
        press: ({ id }: SimulatedNode, times: { everyMs: number; forMs: number }) =>
          calls.push(`${id} is read every ${times.everyMs} for ${times.forMs}`),
      }),
      note: (kind, detail) => notes.push(`${kind}: ${detail}`),
      ...more,
    },
    kinds,
  );
  faults.start();
  /** Goes to the next alarm, and returns how long that took. */
  const step = (): number => {
    const ms = (clock.nextAlarmMs ?? 0) - clock.monotonicMs();
    clock.advanceSync(ms + 1e-6);
    return Math.round(ms);
  };
  const ids = [1, 2, 3, 4, 5, 9];
  const cuts = () =>
    ids.flatMap((a) => ids.filter((b) => network.isCut(a, b)).map((b) => `${a}${b}`)).join(" ");
  return { faults, clock, network, nodes, leader, calls, notes, step, cuts };
}

function struck(kind: Fault, draw: number, more: Partial<FaultTarget> = {}) {
  const world = cluster([kind], draw, more);
  world.step();
  return world;
}

describe("the time between faults", () => {
  const MEAN = 1 - 1 / Math.E;
  const meanOf = (kind: Fault, more: Partial<FaultTarget>) =>
    cluster([kind], MEAN, { everyMs: undefined, ...more }).step();

  test("is from 1.5 to 75 s by default, in whole tenths of a second", () => {
    const means = Object.values(FAULT_PROFILES).flatMap((profile) =>
      FAULTS.map((kind) => meanOf(kind, { profile })),
    );
    expect([Math.min(...means), Math.max(...means)]).toEqual([1500, 75_000]);
    expect(means.filter((ms) => ms % 100 !== 0)).toEqual([]);
  });

  test.each([
    ["steady", 10_000, 8000],
    ["hostile", 3000, 8000],
    ["aimed", 30_000, 2400],
  ] as const)("follows the profile %s", (name, killMs, fallMs) => {
    const profile = FAULT_PROFILES[name];
    expect([meanOf("kill", { profile }), meanOf("fall-of-leader", { profile })]).toEqual([killMs, fallMs]);
  });

  test("is the given one, whatever the profile", () => {
    const given = { profile: FAULT_PROFILES.hostile, everyMs: { all: 700, kill: 90 } };
    expect([meanOf("kill", given), meanOf("loss", given)]).toEqual([90, 700]);
  });

  test("faults are counted, and come again until the cluster is healed", () => {
    const { faults, clock, calls } = cluster(["kill"], MEAN, { everyMs: { all: 100 } });
    clock.advanceSync(350);
    expect([faults.count, calls.length]).toEqual([3, 3]);
    faults.heal();
    clock.advanceSync(1000);
    expect([faults.count, clock.pendingAlarms]).toEqual([3, 0]);
  });
});

test.each([
  ["clock-jump", 0.25, "wall clock of node 1", ["1 jumps -1800000"]],
  ["kill", 0.25, "node 1", ["1 kill"]],
  ["power-cut", 0.75, "node 4", ["4 power"]],
  ["crash-in-disk-operation", 0.25, "node 1", ["1 crashes after 6 power"]],
  ["crash-in-disk-operation", 0.99, "node 5", ["5 crashes after 20 kill"]],
  ["failed-sync", 0.25, "node 1", ["1 fails syncs 1"]],
  ["full-state", 0.99, "node 5", ["5 fails transactions 5"]],
  ["transfer", 0.25, "to node 2", ["1 transfers to 2"]],
  ["membership", 0.25, "nodes in or out", ["members change"]],
  ["membership", 0.99, "nodes in or out", Array(3).fill("members change")],
] as const)("%s with the draw %d strikes %s", (kind, draw, detail, expected) => {
  const { calls, notes } = struck(kind, draw);
  expect([notes, calls]).toEqual([[`${kind}: ${detail}`], expected]);
});

test.each([
  ["loss", "some messages", { loss: expect.closeTo(0.2075, 6) }],
  ["duplication", "some messages", { duplication: expect.closeTo(0.275, 6) }],
  ["delay", "and reordering", { delayMsMax: 117.5 }],
] as const)("%s spoils the network for a while", (kind, detail, spoiled) => {
  const { network, notes, step } = struck(kind, 0.75);
  expect([notes, network.conditions]).toEqual([[`${kind}: ${detail}`], { ...GOOD_LINK, ...spoiled }]);
  expect([step(), network.conditions]).toEqual([3200, GOOD_LINK]);
});

test("a node is read during the first second of a delay", () => {
  expect(struck("delay", 0.75).calls).toEqual(["4 is read every 32.5 for 1000"]);
  expect(struck("delay", 0.125).calls).toEqual(["1 is read every 13.75 for 700"]);
});

test("a pause ends by itself, and spares a node that is down or paused", () => {
  const { calls, notes, step } = struck("pause", 0.75);
  expect([step(), notes, calls]).toEqual([2250, ["pause: node 4"], ["4 pauses", "4 resumes"]]);
  for (const state of [{ isUp: false }, { isPaused: true }]) {
    const world = cluster(["pause"], 0.25);
    Object.assign(world.leader, state);
    world.step();
    expect(world.calls).toEqual([]);
  }
});

test("a slow disk and a full one recover", () => {
  const slow = struck("slow-disk", 0.25);
  const times = () => [slow.leader.disk.syncMs, slow.leader.state.flushMs];
  expect([slow.notes, times(), slow.step(), times()]).toEqual([
    ["slow-disk: node 1"],
    [15, 50],
    1200,
    [5, 0],
  ]);
  const { notes, leader, step } = struck("full-disk", 0.25);
  expect([notes, leader.disk.capacityBytes, step(), leader.disk.capacityBytes]).toEqual([
    ["full-disk: node 1"],
    70,
    1200,
    Infinity,
  ]);
});

test.each([
  ["partition", [0.25], "1 from the others", "12 13 14 15 21 29 31 39 41 49 51 59 92 93 94 95"],
  ["one-way-partition", [0.25], "from node 1", "12 13 14 15"],
  ["one-way-partition", [0.6], "to node 4", "14 24 34 54"],
  ["one-way-partition", [0.75], "to node 4", ""],
] as const)("%s with the draws %j cuts %s", (kind, draws, detail, cut) => {
  const { notes, cuts, step } = struck(kind, 0, { random: loadedDice(...draws) });
  expect([notes, cuts()]).toEqual([[`${kind}: ${detail}`], cut]);
  step();
  expect(cuts()).toBe("");
});

test("a partition may part the nodes into halves", () => {
  const random = loadedDice(0.9, 0.9, 0.9, 0.9, 0.9, 0.1, 0.1, 0.9);
  const { notes, cuts } = struck("partition", 0, { random });
  expect([notes, cuts()]).toEqual([
    ["partition: 1, 2 from the others"],
    "13 14 15 19 23 24 25 29 31 32 41 42 51 52 91 92",
  ]);
});

test.each([
  [0.25, [], "1, 5, 4"],
  [0.99, [], "2, 3, 4"],
  [0.99, [5], "2, 3, 4"],
  [0.99, [2, 3], "4, 5"],
])("a majority loses power once, after the next commit (draw %d, down %j)", (draw, down, victims) => {
  const { faults, leader, nodes, calls, notes, step } = struck("majority-power-cut", draw);
  for (const node of nodes) Object.assign(node, { isUp: !down.includes(node.id) });
  faults.elected(leader);
  faults.committed(leader);
  faults.committed(leader);
  expect([calls.length, step()]).toEqual([0, 0]);
  expect([notes, calls]).toEqual([
    [`majority-power-cut: nodes ${victims}`],
    victims.split(", ").map((id) => `${id} power`),
  ]);
});

test.each([
  [[0.25], "12 13 14 15", 18, "1 kill"],
  [[0.9, 0.9, 0.9, 0.9, 0.9, 0.9, 0.9, 0.1, 0.9], "13 14 15", 63, "1 power"],
])("a new leader falls when it has reached few nodes (%j)", (draws, cut, afterMs, crash) => {
  const { faults, leader, calls, notes, cuts, step } = struck("fall-of-leader", 0, {
    random: loadedDice(...draws),
  });
  faults.elected(leader);
  expect([step(), cuts(), calls]).toEqual([0, cut, []]);
  expect([Math.abs(step() - afterMs) <= 1, cuts(), calls, notes]).toEqual([
    true,
    "",
    [crash],
    ["fall-of-leader: node 1"],
  ]);
});

describe("an isolated leader", () => {
  const ALONE = "12 13 14 15 21 31 41 51";

  test("is cut off both ways, and is read meanwhile", () => {
    const { calls, notes, cuts, step, nodes, network } = struck("isolated-leader", 0.875);
    expect([cuts(), calls, network.conditions]).toEqual(["", [], GOOD_LINK]);
    expect(nodes.some(({ hasLowDice }) => hasLowDice)).toBe(false);
    expect([step(), cuts(), calls]).toEqual([300, ALONE, ["1 is read every 7.5 for 400"]]);
    expect([step(), cuts(), notes]).toEqual([1100, "", ["isolated-leader: node 1, 0 restarted"]]);
  });

  test("may have rivals, a slow clock, late answers and followers that restart", () => {
    const { calls, notes, cuts, step, nodes, network } = struck("isolated-leader", 0.25);
    const eager = () => nodes.filter(({ hasLowDice }) => hasLowDice).map(({ id }) => id);
    expect([cuts(), network.conditions.delayMsMax, eager()]).toEqual(["14 15 41 51", 150, [2]]);
    expect(calls.splice(0).sort()).toEqual([
      "1 drifts slow",
      ...[2, 3, 4, 5].map((id) => `${id} drifts fast`),
    ]);
    expect([step(), cuts(), network.conditions]).toEqual([375, "12 13 14 15 41 51", GOOD_LINK]);
    expect(calls.splice(0)).toEqual(["2 kill for 17.5", "3 kill for 17.5", "1 is read every 5 for 400"]);
    expect([step(), cuts(), notes]).toEqual([150, ALONE, ["isolated-leader: node 1, 2 restarted"]]);
    expect([step(), cuts(), eager()]).toEqual([450, "", []]);
    expect(calls).toEqual([1, 2, 3, 4, 5].map((id) => `${id} drifts own`));
  });
});

test.each(["transfer", "isolated-leader"] as const)("%s needs a leader", (kind) => {
  const { notes, calls, cuts } = struck(kind, 0.25, { leader: () => undefined });
  expect([notes, calls, cuts()]).toEqual([[], [], ""]);
});

test("healing ends every fault, and nothing that was planned happens afterwards", () => {
  const { faults, leader, network, calls, cuts, step, clock } = cluster(FAULTS, 0.25);
  step();
  leader.hasLowDice = true;
  calls.length = 0;
  faults.heal();
  faults.committed(leader);
  faults.elected(leader);
  clock.advanceSync(HOUR_MS);
  expect([cuts(), network.conditions]).toEqual(["", GOOD_LINK]);
  expect(leader).toMatchObject({
    hasLowDice: false,
    disk: { syncMs: 0, capacityBytes: Infinity },
    state: { flushMs: 0 },
  });
  expect(calls).toEqual(
    [1, 2, 3, 4, 5].flatMap((id) => [`${id} resumes`, `${id} drifts own`, `${id} disarms`]),
  );
});
