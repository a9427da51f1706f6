/** Single events between gateways that share devices, in a simulated cluster without faults. */
import { describe, expect, test } from "vitest";
import {
  DeviceOwnership,
  type DeviceOwnershipOptions,
} from "../../../../host/cluster/ownership/device-ownership.ts";
import { memberKey } from "../../../../host/cluster/ownership/membership.ts";
import { createPlacement, migrationPlan } from "../../../../host/core/placement.ts";
import { leaseOf } from "../../../../host/server/site/device-ownership.ts";
import { runWorld, type WorldUserContext } from "../../../../host/simulation/workloads/cluster/world.ts";
import { codeOf } from "../../../support/core/policy-rig.ts";
import { openTestCore } from "../../../support/core.ts";

const core = openTestCore();
const DEVICES = Array.from({ length: 200 }, (_, number) => `device-${number}`);
const LEASE_MS = 4_000;

class Site {
  readonly context: WorldUserContext;
  constructor(context: WorldUserContext) {
    this.context = context;
  }
  join(id: string, options: Partial<DeviceOwnershipOptions> = {}) {
    const { kv, random, nowMs, sleep } = this.context;
    const clock = {
      monotonicMs: nowMs,
      alarm: (delayMs: number, call: () => void) => {
        let isWanted = true;
        void sleep(delayMs).then(() => isWanted && call());
        return () => {
          isWanted = false;
        };
      },
    };
    const told: string[] = [];
    const ownership = new DeviceOwnership(
      { core, clock, random },
      { ...{ kv, id, leaseMs: LEASE_MS, lookMs: 100, devices: () => DEVICES }, ...options },
    );
    for (const name of ["settled", "released", "lost"] as const) ownership.on(name, () => told.push(name));
    ownership.on("problem", ({ error }) => told.push((error as { code?: string }).code ?? error.message));
    return { ownership, told, owned: () => DEVICES.filter((device) => ownership.owns(device)) };
  }
  async until(what: string, holds: () => boolean, withinMs = 3_000): Promise<void> {
    const untilMs = this.context.nowMs() + withinMs;
    while (!holds()) {
      if (this.context.nowMs() > untilMs) throw new Error(`not within ${withinMs} ms: ${what}`);
      await this.context.sleep(10);
    }
  }
}

/** The store as a process sees it that may die: then nothing comes back. */
function mortal({ context: { kv } }: Site, isDead: () => boolean): DeviceOwnershipOptions["kv"] {
  const deaf = <T>(work: () => Promise<T>): Promise<T> => (isDead() ? new Promise(() => undefined) : work());
  return {
    put: (...how) => deaf(() => kv.put(...how)),
    range: (...how) => deaf(() => kv.range(...how)),
    grantLease: (...how) => deaf(() => kv.grantLease(...how)),
    keepAlive: (...how) => deaf(() => kv.keepAlive(...how)),
    revokeLease: (...how) => deaf(() => kv.revokeLease(...how)),
  };
}

/** Runs a story in virtual time; what it expects and does not find is thrown here. */
async function story(tell: (site: Site) => Promise<void>, forMs = 60_000): Promise<void> {
  let failure: unknown;
  const user = async (context: WorldUserContext) => {
    await tell(new Site(context)).catch((error: unknown) => {
      failure = error;
    });
  };
  const { violation } = await runWorld(core, {
    ...{ seed: 7, nodes: 3, forMs, clients: 0, users: [user], faults: "none" },
  });
  if (failure !== undefined) throw failure;
  expect(violation).toBeUndefined();
}

describe("when a gateway joins", () => {
  test("it has what moves, and no more, when the other has let go", () =>
    story(async (site) => {
      const released: string[] = [];
      let isBusy = true;
      const a = site.join("a", {
        release: async (devices) => {
          released.push(...devices);
          while (isBusy) await site.context.sleep(20);
        },
      });
      await site.until("all are a's", () => a.owned().length === DEVICES.length);
      const b = site.join("b");
      await site.until("a lets go", () => released.length > 0);
      const nodes = [{ id: "a" }, { id: "b" }];
      const [alone, both] = [nodes.slice(0, 1), nodes].map((some) =>
        createPlacement(core, { kind: "rendezvous", nodes: some }),
      );
      const moves = migrationPlan(DEVICES, alone as never, both as never).map(({ key }) => key);
      expect(released).toEqual(moves);
      await site.context.sleep(2_000);
      // They are nobody's meanwhile; the others are served as ever.
      expect([a.owned().length, b.owned().length, b.ownership.state.isSettled]).toEqual([
        ...[DEVICES.length - moves.length, 0, false],
      ]);
      expect(b.ownership.owner(moves[0] as string)).toBe("b");
      isBusy = false;
      await site.until("b has them", () => b.owned().length === moves.length);
      expect(a.told).toEqual(["settled", "released", "settled"]);
      await a.ownership.close();
      await b.ownership.close();
    }));

  test("a release that rejects is asked again, and waited for", { tags: "slow" }, () =>
    story(async (site) => {
      let calls = 0;
      const a = site.join("a", {
        release: () => {
          calls += 1;
          if (calls < 3) throw new Error("the line is busy");
        },
      });
      await site.until("all are a's", () => a.owned().length === DEVICES.length);
      const b = site.join("b");
      await site.until("b has some", () => b.owned().length > 0);
      expect([calls, a.told]).toEqual([
        3,
        ["settled", "the line is busy", "the line is busy", "released", "settled"],
      ]);
      await a.ownership.close();
      await b.ownership.close();
    }),
  );

  test("shares go by weight", { tags: "slow" }, () =>
    story(async (site) => {
      const light = site.join("light");
      const heavy = site.join("heavy", { weight: 3 });
      await site.until("all are owned", () => light.owned().length + heavy.owned().length === DEVICES.length);
      expect(Math.abs(heavy.owned().length / DEVICES.length - 0.75)).toBeLessThan(0.1);
      await light.ownership.close();
      await heavy.ownership.close();
    }),
  );

  test("under an id that lives, it is told so, and waits", () =>
    story(async (site) => {
      const first = site.join("a");
      await site.until("all are a's", () => first.owned().length > 0);
      const second = site.join("a");
      await site.until("it is told", () => second.told.includes("MEMBER_TAKEN"));
      expect([first.owned().length, second.owned().length, second.ownership.state.status]).toEqual([
        ...[DEVICES.length, 0, "joining"],
      ]);
      const epoch = first.ownership.epoch("device-0");
      await first.ownership.close();
      await site.until("the second has them", () => second.owned().length === DEVICES.length, 5_000);
      expect(second.ownership.epoch("device-0")).toBeGreaterThan(epoch);
      await second.ownership.close();
    }));
});

describe("when a gateway goes", () => {
  test("a site's lease outlasts 6 s without the store, and leaves a second of its 10 after a takeover", () =>
    story(async (site) => {
      let isDead = false;
      const a = site.join("a", { ...leaseOf(10), kv: mortal(site, () => isDead) });
      const b = site.join("b", leaseOf(10));
      await site.until("both have some", () => a.owned().length > 0 && b.owned().length > 0);
      isDead = true;
      await site.context.sleep(6_000);
      expect(a.owned().length).toBeGreaterThan(0);
      await site.until("all are b's", () => b.owned().length === DEVICES.length, 3_000);
      await b.ownership.close();
    }));

  test("and the other is told to look, it takes over without waiting for its next read", () =>
    story(async (site) => {
      const a = site.join("a");
      await site.until("all are a's", () => a.owned().length === DEVICES.length);
      const b = site.join("b", { lookMs: 10_000 });
      await site.until("b has some", () => b.ownership.state.isSettled && b.owned().length > 0, 10_000);
      await a.ownership.close();
      await site.context.sleep(1_000);
      expect(b.owned().length).toBeLessThan(DEVICES.length);
      b.ownership.look();
      await site.until("all are b's", () => b.owned().length === DEVICES.length, 1_000);
      await b.ownership.close();
    }));

  test("and another joins before its lease has ended, only its own devices wait", { tags: "slow" }, () =>
    story(async (site) => {
      let isDead = false;
      const a = site.join("a", { kv: mortal(site, () => isDead), leaseMs: 30_000 });
      const b = site.join("b");
      await site.until(
        "both have theirs",
        () => a.owned().length > 0 && a.owned().length + b.owned().length === DEVICES.length,
      );
      const ofDead = a.owned();
      isDead = true;
      const c = site.join("c");
      const served = (): string[] => [...b.owned(), ...c.owned()].sort();
      const others = DEVICES.filter((device) => !ofDead.includes(device)).sort();
      await site.until("c has some of b's", () => c.owned().length > 0 && served().length === others.length);
      expect([served(), c.ownership.state.isSettled]).toEqual([others, false]);
      await site.until("all are served", () => served().length === DEVICES.length, 35_000);
      await b.ownership.close();
      await c.ownership.close();
    }),
  );

  test("in order, the others need not wait for its lease", () =>
    story(async (site) => {
      const a = site.join("a", { leaseMs: 60_000 });
      const b = site.join("b", { leaseMs: 60_000 });
      await site.until("both have some", () => a.owned().length > 0 && b.owned().length > 0);
      const epoch = a.ownership.epoch(a.owned()[0] as string);
      const gone = a.owned();
      const closing = a.ownership.close();
      expect([a.owned().length, a.ownership.state.status]).toEqual([0, "closed"]);
      await closing;
      await site.until("all are b's", () => b.owned().length === DEVICES.length);
      expect(b.ownership.epoch(gone[0] as string)).toBeGreaterThan(epoch);
      await b.ownership.close();
    }));

  test("in disorder, its devices wait for the lease's end, and no longer", () =>
    story(async (site) => {
      let isDead = false;
      const a = site.join("a", { kv: mortal(site, () => isDead) });
      const b = site.join("b");
      await site.until("both have some", () => a.owned().length > 0 && b.owned().length > 0);
      isDead = true;
      await site.until("a believes no more", () => a.owned().length === 0, LEASE_MS);
      // The store never answers; what is served is let go all the same.
      await site.until("a lets go", () => a.told.slice(-2).join() === "lost,released", 20);
      expect(b.owned().length).toBeLessThan(DEVICES.length);
      await site.until("all are b's", () => b.owned().length === DEVICES.length, 3_000);
      await b.ownership.close();
    }));

  test("and is back at once, it does not wait for the lease of its last run", () =>
    story(async (site) => {
      let isDead = false;
      let lease = 0;
      const onLease = (given: number): void => {
        lease = given;
      };
      const a = site.join("a", { kv: mortal(site, () => isDead), onLease });
      await site.until("it has all", () => a.owned().length === DEVICES.length);
      isDead = true;
      const again = site.join("a", { formerLease: lease });
      await site.until("it has all again", () => again.owned().length === DEVICES.length, LEASE_MS / 4);
      expect(again.told).not.toContain("MEMBER_TAKEN");
      // A number that another store gave says nothing here.
      const b = site.join("b", { formerLease: lease });
      await site.until("both have some", () => b.owned().length > 0);
      expect(again.told).not.toContain("lost");
      await again.ownership.close();
      await b.ownership.close();
    }));

  test("a lease that was taken away is told, and joined for anew", () =>
    story(async (site) => {
      const a = site.join("a");
      await site.until("all are a's", () => a.owned().length === DEVICES.length);
      const epoch = a.ownership.epoch("device-0");
      const item = await site.context.kv.get(memberKey("ownership", "a"));
      await site.context.kv.revokeLease(item?.lease as number);
      await site.until("lost", () => a.told.includes("lost"));
      await site.until("owned again", () => a.owned().length === DEVICES.length);
      expect(a.ownership.epoch("device-0")).toBeGreaterThan(epoch);
      await a.ownership.close();
    }));
});

test("a store that does not answer holds no goodbye up", () =>
  story(async (site) => {
    const never = (): Promise<never> => new Promise(() => undefined);
    const a = site.join("a", {
      kv: { put: never, range: never, grantLease: never, keepAlive: never, revokeLease: never },
    });
    await site.context.sleep(1_000);
    const fromMs = site.context.nowMs();
    await a.ownership.close();
    expect(site.context.nowMs() - fromMs).toBeLessThanOrEqual(2_001);
  }));

test("who cannot say what it serves lets go all the same", () =>
  story(async (site) => {
    const a = site.join("a", {
      devices: () => {
        throw new Error("no list");
      },
    });
    await site.until("all are a's", () => a.owned().length === DEVICES.length);
    await a.ownership.close();
    expect([a.owned().length, a.told.at(-1)]).toEqual([0, "no list"]);
    const b = site.join("b");
    await site.until("all are b's", () => b.owned().length === DEVICES.length, 2_000);
    await b.ownership.close();
  }));

test("what only one can reach no other owns", () =>
  story(async (site) => {
    const local = new Set<string>();
    const a = site.join("a");
    const b = site.join("b", { local: () => local });
    await site.until("both have some", () => a.owned().length > 0 && b.owned().length > 0);
    const [first] = a.owned() as [string];
    local.add(first);
    await site.until("a knows", () => !a.ownership.owns(first));
    expect([a.ownership.owner(first), a.ownership.state.isSettled]).toEqual(["b", true]);
    expect([a, b].map(({ ownership }) => ownership.holder(first))).toEqual(["b", undefined]);
    local.delete(first);
    await site.until("it is a's again", () => a.ownership.owns(first));
    await a.ownership.close();
    await b.ownership.close();
  }));

test("a record of another version stops handovers, and names its key; what is served goes on", () =>
  story(async (site) => {
    const a = site.join("a");
    await site.until("all are a's", () => a.owned().length === DEVICES.length);
    const key = memberKey("ownership", "z");
    await site.context.kv.put(key, new TextEncoder().encode('{"share":1}'));
    const b = site.join("b");
    await site.context.sleep(2 * LEASE_MS);
    expect([a.owned().length, b.owned().length]).toEqual([DEVICES.length, 0]);
    expect([a.told.at(-1), b.told.at(-1)]).toEqual(["FORMAT_VERSION", "FORMAT_VERSION"]);
    await site.context.kv.delete(key);
    await site.until("b has its share", () => b.owned().length > 0, 5_000);
    await a.ownership.close();
    await b.ownership.close();
  }));

test.each([
  { id: "" },
  { id: "a/b" },
  { weight: 0 },
  { weight: Number.NaN },
  { prefix: "" },
  { prefix: "$clients" },
  { leaseMs: 999 },
  { clockShare: 0 },
  { lookMs: 1 },
])("refuses %o", (options) => {
  const seams = {
    core,
    clock: { monotonicMs: () => 0, alarm: () => () => undefined },
    random: { u32: () => 0 },
  };
  expect(codeOf(() => new DeviceOwnership(seams, { id: "a", kv: {} as never, ...options }))).toBe("ARGUMENT");
});

describe("with a quick lease", () => {
  const QUICK = { ...leaseOf(10), quickLeaseMs: 1_900 };

  test(
    "a punctual member changes to it unnoticed, and its devices move within three seconds",
    { tags: "slow" },
    () =>
      story(async (site) => {
        let isDead = false;
        const [a, b] = [site.join("a", { ...QUICK, kv: mortal(site, () => isDead) }), site.join("b", QUICK)];
        await site.context.sleep(2_000);
        const before = [[...a.told], DEVICES.map((device) => a.ownership.epoch(device))];
        await site.context.sleep(40_000);
        expect([a.told, DEVICES.map((device) => a.ownership.epoch(device))]).toEqual(before);
        isDead = true;
        await site.until("b has all", () => b.owned().length === DEVICES.length, 3_000);
        expect(a.owned()).toEqual([]);
        await Promise.all([a.ownership.close(), b.ownership.close()]);
      }),
  );

  test.each([
    ["from the start never loses its lease", 0, 0],
    ["after a calm time loses it once", 40_000, 1],
  ])("a member that stalls for 3 s again and again %s", { tags: "slow" }, (_, calmMs, losses) =>
    story(async (site) => {
      const { kv, nowMs, sleep } = site.context;
      let stalledUntilMs = 0;
      const keepAlive = (lease: number) =>
        sleep(Math.max(0, stalledUntilMs - nowMs())).then(() => kv.keepAlive(lease));
      const a = site.join("a", { ...QUICK, lookMs: 1000, kv: { ...mortal(site, () => false), keepAlive } });
      await sleep(calmMs);
      for (let stall = 0; stall < 3; stall += 1) {
        stalledUntilMs = nowMs() + 3_000;
        await sleep(20_000 + calmMs / 2);
      }
      expect(a.told.filter((event) => event === "lost")).toHaveLength(losses);
      await a.ownership.close();
    }, 170_000),
  );

  test("a member that is cut off while its key moves stops before another begins", () =>
    story(async (site) => {
      let [isArmed, isDead] = [false, false];
      const kv = mortal(site, () => isDead);
      const put: typeof kv.put = async (...how) => {
        const result = await kv.put(...how);
        isDead = isArmed;
        return isDead ? new Promise(() => undefined) : result;
      };
      const [a, b] = [site.join("a", { ...QUICK, kv: { ...kv, put } }), site.join("b", QUICK)];
      await site.context.sleep(2_000);
      isArmed = true;
      await site.until("b has all", () => b.owned().length === DEVICES.length, 40_000);
      expect(a.owned()).toEqual([]);
      await Promise.all([a.ownership.close(), b.ownership.close()]);
    }));
});
