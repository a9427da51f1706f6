// @module-tag slow
/** Members that lose their disks, and groups that begin, on simulated disks and a simulated network. */
import { expect, test } from "vitest";
import { Cluster, type Member, MODES, type Mode } from "../../../support/replication/cluster.ts";

const IDS = [1, 2, 3];
const STRICT: readonly Mode[] = ["async", "semi-sync", "sync", "quorum"];
const ALL = Object.keys(MODES) as Mode[];

function group(mode: Mode, repairMs = 1e9) {
  const cluster = new Cluster<number>({ size: 3, mode, repairMs });
  const at = (id: number) => cluster.at(id).member as Member<number>;
  /** Resolves with the result, or with the code of the error. */
  const outcome = (work: Promise<unknown>) => cluster.finish(work).catch(({ code }) => code);
  const empty = async (id: number) => {
    cluster.replaceDisk(id);
    cluster.start(id);
    await cluster.started();
  };
  return { cluster, at, outcome, empty };
}

/** Which member misses the last write, which loses its disk, and which is cut off when that one returns. */
const ORDERS = [0, 2, 3].flatMap((behind) =>
  IDS.flatMap((emptied) => [0, ...IDS].map((away) => ({ behind, emptied, away }))),
);

test.each(["semi-sync", "quorum"] as const)(
  "%s answers with what it has acknowledged or not at all, whoever is behind, empty or away",
  async (mode) => {
    for (const order of ORDERS) {
      const { cluster, at, outcome, empty } = group(mode);
      await cluster.started();
      await outcome(at(1).set("k", 1));
      cluster.split(order.behind === 0 ? [] : [order.behind]);
      expect(await outcome(at(1).set("k", 2))).toBeUndefined();
      await cluster.clock.advance(1100);
      cluster.network.heal();
      cluster.split(order.away === 0 ? [] : [order.away]);
      await empty(order.emptied);
      const refusedAsRight = (id: number) =>
        at(id)
          .get("k")
          .catch(() => 2);
      const reads = await cluster.finish(Promise.all(IDS.map(refusedAsRight)));
      expect(reads, JSON.stringify(order)).toEqual([2, 2, 2]);
      cluster.network.heal();
      await cluster.clock.advance(2000);
      expect([await outcome(at(order.emptied).get("k")), cluster.errors]).toEqual([2, []]);
    }
  },
);

test.each(ALL)("%s: an empty member reads the old value, and its next write stays", async (mode) => {
  const { cluster, at, outcome, empty } = group(mode, 1000);
  await cluster.started();
  for (const value of [1, 2, 3]) await outcome(at(1).set("k", value));
  await cluster.clock.advance(100);
  await empty(1);
  expect([await outcome(at(1).get("k")), await outcome(at(1).set("k", 4))]).toEqual([3, undefined]);
  await cluster.clock.advance(2500);
  expect(IDS.map((id) => at(id).peek("k"))).toEqual([4, 4, 4]);
});

test.each(STRICT)("%s: two empty members are no new group, not even after a restart", async (mode) => {
  const { cluster, at, outcome, empty } = group(mode, 1000);
  await cluster.started();
  await outcome(at(1).set("k", 1));
  await cluster.clock.advance(1500);
  cluster.split([3]);
  await empty(1);
  await empty(2);
  await expect(cluster.finish(at(1).get("k"))).rejects.toThrow(/empty folder.*start member 3\./);
  cluster.crash(1);
  cluster.start(1);
  await cluster.started();
  expect(await outcome(at(1).set("k", 2))).toBe("QUORUM_MISSED");
  cluster.network.heal();
  expect(await outcome(at(2).get("k"))).toBe(1);
});

test("a member that is half filled when it restarts goes on catching up", async () => {
  const { cluster, at, outcome, empty } = group("semi-sync", 1000);
  await cluster.started();
  await outcome(at(1).set("k", 1));
  await cluster.clock.advance(100);
  cluster.split([3]);
  await outcome(at(1).set("k", 2));
  await empty(1);
  cluster.network.heal();
  cluster.split([2]);
  await cluster.clock.advance(2500);
  cluster.crash(1);
  cluster.start(1);
  await cluster.started();
  expect([at(1).peek("k"), await outcome(at(1).get("k"))]).toEqual([1, "QUORUM_MISSED"]);
});

test("an empty follower helps neither a promotion nor a deposed leader", async () => {
  const { cluster, at, outcome, empty } = group("semi-sync");
  await cluster.started();
  await outcome(at(1).set("k", 1));
  cluster.split([1]);
  await outcome(at(2).promote?.() as Promise<void>);
  expect(await outcome(at(2).set("k", 2))).toBeUndefined();
  cluster.crash(3);
  await cluster.clock.advance(1100);
  cluster.network.heal();
  cluster.split([2]);
  await empty(3);
  expect(await outcome(at(1).get("k"))).toBe("QUORUM_MISSED");
  expect(await outcome(at(1).promote?.() as Promise<void>)).toBe("QUORUM_MISSED");
});

test("a founder that has not heard from all members learns from one that the group is new", async () => {
  const { cluster, at, outcome } = group("quorum");
  cluster.network.cut(1, 3);
  await cluster.started();
  await outcome(at(2).set("k", 1));
  cluster.crash(1);
  expect([await outcome(at(3).set("k", 2)), await outcome(at(3).get("k"))]).toEqual([undefined, 2]);
});

test.each(["multi-leader", "quorum", "sloppy"] as const)(
  "%s refuses update() without merge",
  async (mode) => {
    const { cluster, at } = group(mode);
    await cluster.started();
    await expect(cluster.finish(at(1).update("k", () => 1))).rejects.toThrow(/needs the option merge/);
  },
);
