/** When a kept lease is first renewed. */
import { expect, test, vi } from "vitest";
import { KeptLease, type LeaseStore } from "../../../../host/cluster/coordination/kept-lease.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";

test.each([
  [0, 1500],
  [2 ** 31, 2000],
  [2 ** 32 - 1, 2500],
])("renewals are spread around a quarter of the lease: the number %i gives %i ms", async (drawn, inMs) => {
  const clock = new SimulatedClock();
  const alarm = vi.spyOn(clock, "alarm");
  const store: Pick<LeaseStore, "grantLease"> = { grantLease: async () => 1 };
  const parts = { store: store as LeaseStore, clock, random: { u32: () => drawn }, clockShare: 0.1 };
  await KeptLease.grant({ ...parts, held: new Set() }, { ttlMs: 8000 });
  expect(alarm.mock.calls[0]?.[0]).toBeCloseTo(inMs);
});
