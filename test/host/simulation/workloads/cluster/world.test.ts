/** The options of a simulation, its users, and what its report counts. */
import { expect, test } from "vitest";
import { openCore } from "../../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../../host/core/core-bytes.ts";
import {
  runWorld,
  type WorldOptions,
  type WorldUser,
} from "../../../../../host/simulation/workloads/cluster/world.ts";
import { runSiteWorld } from "../../../../../host/simulation/workloads/delivery/site-world.ts";
import { standIn } from "../../../../support/stand-in.ts";

const run = (options: object) =>
  runWorld(
    openCore(readCoreBytes()),
    standIn<WorldOptions>({
      seed: 0,
      forMs: 1,
      nodes: 1,
      clients: 0,
      thinkMs: 1,
      faults: "none",
      ...options,
    }),
  );

test.each([
  [{ seed: -1 }, "seed must be a whole number from 0 to 4294967295"],
  [{ seed: 0.5 }, "seed must"],
  [{ forMs: 0 }, "from 1 to 2592000000"],
  [{ nodes: 10 }, "nodes must be a whole number from 1 to 9"],
  [{ clients: 101 }, "from 0 to 100"],
  [{ thinkMs: 0 }, "thinkMs must"],
  [{ faults: ["flood"] }, 'no fault "flood"'],
  [{ consensus: "gossip" }, 'no protocol "gossip"'],
  [{ consensus: "pbft" }, "4 or 7, not 1"],
  [{ byzantine: "none" }, "Only PBFT"],
  [{ consensus: "pbft", nodes: 7, byzantine: "rude" }, 'no Byzantine behaviour "rude"'],
  [{ consensus: "pbft", nodes: 4, byzantine: "none", faultEveryMs: { kill: 50 } }, "not an enabled fault"],
  [{ seed: 2 ** 32 - 1, nodes: 9, clients: 100, faults: "all", faultEveryMs: { kill: 9 } }, "at least 10 ms"],
])("a cluster with %j is refused", (options, words) => expect(run(options)).rejects.toThrow(words));

test.each([
  [{ serial: 1, picos: { count: 1 } }, "2 serial boards and Picos"],
  [{ serial: 1, copies: true, gateways: 1 }, "at least two gateways"],
  [{ ownBrokers: true }, "that needs replication"],
  [{ copies: true, meters: 1 }, "need a broker on each gateway"],
])("a site with %j is refused", (options, words) =>
  expect(runSiteWorld(standIn({ boards: 1, gateways: 2, ...options }))).rejects.toThrow(words),
);

test("a user runs until the faults end, and the report counts what happened", async () => {
  const events: string[] = [];
  let endedMs = 0;
  const user: WorldUser = async ({ kv, sleep, isRunning, nowMs }) => {
    while (isRunning()) await sleep(700);
    endedMs = nowMs();
    await kv.put("mine", Uint8Array.of(1));
  };
  const report = await run({
    forMs: 2000,
    nodes: 3,
    users: [user],
    onEvent: (_: number, what: string) => events.push(what),
  });
  expect(report).toMatchObject({
    nodes: 3,
    faultSeconds: 6,
    faults: 0,
    crashes: 0,
    elections: 1,
    snapshots: 0,
    locked: 0,
    operations: { ok: 0, uncertain: 0, refused: 0 },
  });
  expect([report.violation, endedMs, events]).toEqual([
    undefined,
    2100,
    [expect.stringMatching(/^node [123] leads in term 1$/), "healed"],
  ]);
});

test.each<[WorldUser, object]>([
  [
    ({ sleep }) => sleep(50).then(() => Promise.reject(new Error("wrong"))),
    { atMs: 50, what: "user 0: wrong" },
  ],
  [
    () => new Promise(() => {}),
    { atMs: 30_100, what: "progress: a client did not finish in 30000 ms after everything was healed" },
  ],
])("a user that fails or never ends is a violation (%#)", async (user, violation) => {
  expect((await run({ forMs: 100, users: [user] })).violation).toEqual(violation);
});

test("each kill is a crash, after which the node comes back", async () => {
  const events: string[] = [];
  const report = await run({
    forMs: 3000,
    faults: ["kill"],
    faultEveryMs: { all: 500 },
    onEvent: (_: number, what: string) => events.push(what),
  });
  const kills = events.filter((what) => what === "kill: node 1").length;
  expect([kills > 0, report.faults, report.crashes, report.violation]).toEqual([
    true,
    kills,
    kills,
    undefined,
  ]);
});
