/** What every mode of replication does, on simulated disks and a simulated network. */
import { describe, expect, test } from "vitest";
import { Cluster, type Member, MODES, type Mode } from "../support/replication/cluster.ts";

describe.each(Object.keys(MODES) as Mode[])("%s", (mode) => {
  async function open() {
    const cluster = new Cluster<unknown>({ size: 3, mode, merge: ([latest]) => latest });
    await cluster.started();
    await cluster.clock.advance(500);
    const at = (id: number) => cluster.at(id).member as Member<unknown>;
    const done = <T>(work: Promise<T>) => cluster.finish(work);
    return { cluster, at, done };
  }

  test("a member reads what it set, updated and deleted; the others come to have it", async () => {
    const { cluster, at, done } = await open();
    expect(await done(at(2).get("a"))).toBeUndefined();
    for (const value of [null, false, "", { deep: ["ü\u{1F600}"] }]) {
      await done(at(2).set("__proto__", value));
      expect(await done(at(2).get("__proto__"))).toEqual(value);
    }
    await done(Promise.all([1, 2, 3].map(() => at(2).update("count", (count) => Number(count ?? 0) + 1))));
    await done(at(2).delete("__proto__"));
    expect(await done(at(2).get("__proto__"))).toBeUndefined();
    await cluster.clock.advance(200);
    for (const id of [1, 2, 3]) expect([at(id).keys(), at(id).peek("count")]).toEqual([["count"], 3]);
  });

  test("what was acknowledged outlives a power cut of all", async () => {
    const { cluster, at, done } = await open();
    await done(at(3).set("a", 1));
    for (const id of [1, 2, 3]) cluster.crash(id);
    for (const id of [1, 2, 3]) cluster.start(id);
    await cluster.started();
    expect(await done(at(3).get("a"))).toBe(1);
  });

  test("a member shows nothing before its disk has it", async () => {
    const { cluster, at, done } = await open();
    const writing = at(1).set("a", 1);
    await cluster.clock.advance(5);
    expect(at(1).peek("a")).toBeUndefined();
    await done(writing);
  });

  test("a member with a new disk is filled, and a deleted key stays deleted", async () => {
    const { cluster, at, done } = await open();
    const keys = Array.from({ length: 60 }, (_, index) => `key ${index}`).sort();
    await done(Promise.all([...keys, "gone"].map((key) => at(1).set(key, key))));
    await done(at(1).delete("gone"));
    cluster.replaceDisk(3);
    cluster.start(3);
    await cluster.clock.advance(2000);
    expect(at(3).keys()).toEqual(keys);
    expect(cluster.errors).toEqual([]);
  });

  test("wrong keys and values, and calls after close(), are refused", async () => {
    const { at, done } = await open();
    await expect(done(at(2).set("", 1))).rejects.toThrow(/1 to 256 characters/);
    await expect(done(at(2).set("a", "x".repeat(20_000)))).rejects.toThrow(/at most 16384 bytes/);
    await expect(done(at(2).update("a", async () => 1))).rejects.toThrow(/cannot be async/);
    await expect(done(at(2).update("a", () => JSON.parse("{")))).rejects.toThrow(SyntaxError);
    expect(await done(at(2).get("a"))).toBeUndefined();
    await at(2).close();
    await expect(at(2).get("a")).rejects.toThrow(/closed/);
  });

  test("a member that is cut off goes on only where the mode says so", async () => {
    const { cluster, at, done } = await open();
    cluster.split([1]);
    const outcome = await done(at(1).set("a", 1)).catch(({ code }) => code);
    expect(outcome).toBe(mode === "async" || mode === "multi-leader" ? undefined : "QUORUM_MISSED");
  });
});
