/** Leases age by the time that the leader writes into the log, so that time must not stand still. */
import { expect, test } from "vitest";
import { encodeCommand } from "../../../host/cluster/kv/command.ts";
import { LeaseKeeper } from "../../../host/cluster/lease-keeper.ts";

test("a new leader that applies its predecessor's ticks late goes on from their time", () => {
  let nowMs = 0;
  const machine = { timeMs: 1000, meta: { leases: 1 } };
  const proposed: Uint8Array[] = [];
  const propose = (command: Uint8Array, listener: { failed(): void }): void => {
    proposed.push(command);
    listener.failed();
  };
  const keeper = new LeaseKeeper(
    Object({ driver: { isLeader: true, propose }, machine, clock: { monotonicMs: () => nowMs } }),
  );
  keeper.look();
  machine.timeMs = 600_000;
  for (nowMs of [100, 200]) keeper.look();
  expect(proposed).toEqual([1000, 600_000, 600_100].map((timeMs) => encodeCommand({ op: "tick", timeMs })));
});
