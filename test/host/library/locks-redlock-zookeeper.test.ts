/** The locks on Redis and on ZooKeeper, with servers in memory. */
import { describe, expect, test, vi } from "vitest";
import { type RedisServer, Redlock } from "../../../host/library/locks/redlock.ts";
import { type ZooKeeperClient, ZooKeeperLocks } from "../../../host/library/locks/zookeeper.ts";
import { settle } from "../../support/manual-clock.ts";
import { countingRandom, FakeClock, range } from "../../support/small-fakes.ts";

const outcomeOf = (lock: Promise<{ token: number }>) => {
  const outcome: { is?: unknown } = {};
  lock
    .then(
      ({ token }) => token,
      ({ code, name }) => code ?? name,
    )
    .then((is) => Object.assign(outcome, { is }));
  return outcome;
};

/** Each server answers every request with its number. Null fails, and undefined hangs. */
function openRedis(answers: (number | null | undefined)[]) {
  const [clock, calls] = [new FakeClock(), [] as string[]];
  const servers = answers.map((_, at): RedisServer => {
    const call = (verb: string) => (_name: string, _owner: string, number?: number) => {
      if (at === 0) calls.push(`${verb} ${verb === "claim" ? clock.nowMs : (number ?? "")}`.trim());
      const answer = answers[at];
      return answer === null
        ? Promise.reject(new Error("Down"))
        : answer === undefined
          ? new Promise<number>(() => {})
          : Promise.resolve(answer);
    };
    return { claim: call("claim"), raise: call("raise"), renew: call("renew"), release: call("release") };
  });
  return { clock, calls, answers, locks: new Redlock({ clock, random: countingRandom() }, servers) };
}

describe("Redlock", () => {
  test.each([
    [[4], 4, []],
    [[4, 4, undefined], 4, []],
    [[3, 0, 7], 7, ["raise 7"]],
    [[3, null, 3, 3], 3, []],
  ])("with the counts %j the token is %i", async (answers, token, raised) => {
    const { locks, calls, clock } = openRedis(answers);
    expect((await locks.lock("l")).token).toBe(token);
    const closed = locks.close();
    await clock.pass(2500);
    await closed;
    expect(calls).toEqual(["claim 0", ...raised, "release"]);
  });

  test("a busy lock is given back and tried again with growing pauses, until the wait is aborted", async () => {
    const { locks, calls, clock } = openRedis([1, 0]);
    const [onBusy, control] = [vi.fn(), new AbortController()];
    const outcome = outcomeOf(locks.lock("l", { ttlMs: 1000, onBusy, signal: control.signal }));
    await clock.pass(1500);
    expect([calls.slice(0, 6), outcome.is, onBusy.mock.calls.length]).toEqual([
      ["claim 0", "release", "claim 2.5", "release", "claim 7.5", "release"],
      undefined,
      calls.length / 2,
    ]);
    control.abort(new Error("Enough."));
    await settle();
    expect([outcome.is, clock.waiting]).toEqual(["Error", []]);
  });

  test("without a majority it gives up after the lease's time, and says how many answered", async () => {
    const { locks, clock, calls } = openRedis([1, null, undefined]);
    const failure = locks.lock("l", { ttlMs: 1000 }).catch(({ message }) => `${clock.nowMs} ${message}`);
    await settle();
    await clock.pass(2000);
    expect([await failure, calls[2]]).toEqual([
      "1002.5 1 of 3 Redis servers answered, and a lock needs 2 (Down).",
      "claim 752.5",
    ]);
  });

  test.each([
    [[1, 1, 0], true, true],
    [[1, 0, null], true, false],
    [[1, 0, 0], false, false],
  ])("with the renewals %j, a lock is held after 6 s: %s, and after 10 s: %s", async (later, early, late) => {
    const { locks, clock, answers } = openRedis([1, 1, 1]);
    const lock = await locks.lock("l");
    answers.splice(0, 3, ...later);
    await clock.pass(6000);
    expect(lock.isHeld).toBe(early);
    await clock.pass(4000);
    expect(lock.isHeld).toBe(late);
  });
});

function openZooKeeper() {
  const clock = new FakeClock();
  const server = {
    nodes: [] as string[],
    folders: [] as string[],
    calls: [] as string[],
    faults: {} as Record<string, number | "silent">,
    count: 0,
    sessions: 0,
    expire: () => {},
  };
  const watchers = new Map<string, () => void>();
  const nameOf = (path: string) => path.split("/").at(-1) ?? "";
  function answer<T>(verb: string, done: (error: unknown, result: T) => void, work: () => T): void {
    const code = server.faults[verb];
    delete server.faults[verb];
    server.calls.push(verb);
    if (code !== "silent") done(code && { code }, code ? (undefined as T) : work());
  }
  const create = (): ZooKeeperClient => ({
    connect: () => void server.sessions++,
    close: () => void server.calls.push("close"),
    getSessionTimeout: () => 10_000,
    once: (_, expire) => Object.assign(server, { expire }),
    mkdirp: (path, done) => answer("mkdirp", done, () => server.folders.push(path)),
    create: (path, mode, done) =>
      answer(`create ${mode}`, done, () => {
        const made = path + String(server.count++).padStart(10, "0");
        server.nodes.unshift(nameOf(made));
        return made;
      }),
    getChildren: (_, done) => answer("children", done, () => [...server.nodes]),
    getData: (path, watcher, done) => answer("watch", done, () => watchers.set(nameOf(path), watcher)),
    setData: (_, __, done) => answer("renew", done, () => {}),
    remove: (path, done) =>
      answer("remove", done, () => {
        server.nodes = server.nodes.filter((node) => node !== nameOf(path));
        watchers.get(nameOf(path))?.();
      }),
  });
  return {
    clock,
    server,
    locks: new ZooKeeperLocks({ clock, random: countingRandom() }, create, new Uint8Array()),
  };
}

describe("ZooKeeper", () => {
  test.each([
    [1000, false],
    [1001, true],
  ])(
    "the next in line gets the lock with its number, and after %i ms checks its session first: %s",
    async (waitMs, renews) => {
      const { locks, server, clock } = openZooKeeper();
      const onBusy = vi.fn();
      server.faults["create 3"] = -101;
      const first = await locks.lock("a/b.c");
      const others = range(2).map(() => outcomeOf(locks.lock("a/b.c", { onBusy })));
      await clock.pass(waitMs);
      await first.close();
      await settle();
      expect([first.token, others, onBusy.mock.calls.length, server.calls.includes("renew")]).toEqual([
        1,
        [{ is: 2 }, {}],
        2,
        renews,
      ]);
      await locks.close();
      await settle();
      expect([others[1], server.folders, server.sessions, server.calls.includes("close")]).toEqual([
        { is: "LINK_DOWN" },
        ["/tardigrade/locks/a%2Fb%2Ec"],
        1,
        true,
      ]);
    },
  );

  test.each([
    [-101, false],
    [-112, false],
    [-4, true],
  ])("a renewal that fails with %i leaves the lock held: %s", async (code, isHeld) => {
    const { locks, server, clock } = openZooKeeper();
    const lock = await locks.lock("l");
    server.faults.renew = code;
    await clock.pass(12_000);
    expect(lock.isHeld).toBe(isHeld);
  });

  test("a node that could not be removed, or whose wait has failed, is removed later, and no other", async () => {
    const { locks, server, clock } = openZooKeeper();
    const lock = await locks.lock("l");
    server.faults.children = -4;
    await expect(locks.lock("l")).rejects.toMatchObject({ code: "TIMED_OUT" });
    await settle();
    expect(server.nodes).toEqual([expect.stringMatching(/_0{10}$/)]);
    Object.assign(server.faults, { remove: -4, children: -4 });
    await lock.close();
    await clock.pass(249);
    expect(server.nodes).toHaveLength(1);
    await clock.pass(1);
    expect(server.nodes).toEqual([]);
  });

  test("a session that is silent or has expired is replaced", async () => {
    const { locks, server, clock } = openZooKeeper();
    server.faults["create 3"] = "silent";
    const outcome = outcomeOf(locks.lock("l"));
    await clock.pass(10_000);
    expect([outcome.is, server.calls]).toEqual(["TIMED_OUT", ["create 3", "close"]]);
    await (await locks.lock("l")).close();
    server.expire();
    await locks.lock("l");
    await expect(locks.lock("l", { signal: AbortSignal.abort(new Error("No.")) })).rejects.toThrow("No.");
    expect([server.sessions, server.count]).toEqual([3, 2]);
  });
});
