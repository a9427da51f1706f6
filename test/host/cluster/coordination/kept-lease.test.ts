/** A lease against a store that answers late, never, or that it is over. */
import { describe, expect, test } from "vitest";
import { KeptLease, type LeaseStore } from "../../../../host/cluster/coordination/kept-lease.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { codeOfRejection } from "../../../support/core/policy-rig.ts";

const ttlMs = 10_000;

/** Each answer takes `delayMs`; told is what the store was asked, and when. */
function rig() {
  const clock = new SimulatedClock();
  const told: string[] = [];
  const store = { delayMs: 10, isOver: false };
  const answer = (what: string): Promise<void> => {
    told.push(`${Math.round(clock.monotonicMs())} ${what}`);
    return new Promise((resolve, reject) =>
      clock.alarm(store.delayMs, () => {
        if (store.isOver) reject(new TardigradeError("KV_REFUSED", "over"));
        else resolve();
      }),
    );
  };
  const leases: LeaseStore = {
    grantLease: () => answer("grant").then(() => 7),
    keepAlive: (id) => answer(`keep ${id}`),
    revokeLease: (id) => answer(`revoke ${id}`),
  };
  const held = new Set<KeptLease>();
  const parts = { store: leases, clock, random: { u32: () => 0 }, clockShare: 0.05, held };
  const grant = async (): Promise<KeptLease> => {
    const [lease] = await Promise.all([KeptLease.grant(parts, { ttlMs }), clock.advance(store.delayMs)]);
    return lease;
  };
  return { clock, told, store, parts, grant };
}

describe("a lease", () => {
  test("is renewed four times in its time at least, and given back once", async () => {
    const { clock, told, parts, grant } = rig();
    const lease = await grant();
    await clock.advance(4_000);
    expect([lease.isHeld, parts.held.size]).toEqual([true, 1]);
    const closing = lease.close();
    await clock.advance(20_000);
    await Promise.all([closing, lease.close()]);
    expect(told).toEqual(["0 grant", "1885 keep 7", "3760 keep 7", "4010 revoke 7"]);
    expect([lease.isHeld, parts.held.size]).toEqual([false, 0]);
  });

  test("ends for its holder 95 % of its time after the last renewal that was answered was sent", async () => {
    const { clock, store, grant } = rig();
    const lease = await grant();
    const lost: number[] = [];
    lease.onLost(() => {
      throw new TypeError("not the others' fault");
    });
    const unheard = new Promise((resolve) => process.once("unhandledRejection", resolve));
    lease.onLost(() => lost.push(clock.monotonicMs()));
    lease.onLost(() => lost.push(-1))();
    store.delayMs = 1e9;
    await clock.advance(9_499);
    expect([lease.isHeld, lost]).toEqual([false, [9_500]]);
    expect(await unheard).toBeInstanceOf(TypeError);
    // Who comes late is told at once.
    lease.onLost(() => lost.push(0));
    expect(lost).toEqual([9_500, 0]);
  });

  test("is over as soon as the store says so", async () => {
    const { clock, store, grant } = rig();
    const lease = await grant();
    store.isOver = true;
    await clock.advance(1_900);
    expect(lease.isHeld).toBe(false);
  });

  test("does not outlast a sleep of the machine, in which monotonic time stands still", async () => {
    const { clock, grant } = rig();
    const lease = await grant();
    clock.sleep(9_000);
    expect(lease.isHeld).toBe(true);
    clock.sleep(1_000);
    expect(lease.isHeld).toBe(false);
  });

  test("is none when it was granted too late, and is given back", async () => {
    const { clock, told, store, grant } = rig();
    store.delayMs = 9_500;
    expect(await codeOfRejection(grant())).toBe("TIMED_OUT");
    await clock.advance(10_000);
    expect(told).toEqual(["0 grant", "9500 revoke 7"]);
  });

  test("has a time from a second to ten minutes", async () => {
    const { parts } = rig();
    for (const odd of [999, 600_001, 1_000.5])
      expect(await codeOfRejection(KeptLease.grant(parts, { ttlMs: odd }))).toBe("ARGUMENT");
  });
});
