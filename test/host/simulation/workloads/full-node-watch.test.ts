/** The simulation's check that a node with a full disk sends its boards away must be able to fail. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { watchFullNodes } from "../../../../host/simulation/workloads/delivery/full-node-watch.ts";

test("a board that stays is reported only once it has published to the full node", async () => {
  const clock = new SimulatedClock();
  const board = { id: "pump", connectedTo: "barn", attempts: 1, publishes: 0, reachable: ["barn", "shed"] };
  const nodes = {
    isFull: (node: string) => node === "barn",
    canRelieve: (other: string) => other === "shed",
  };
  const violations: string[] = [];
  watchFullNodes(clock, { boards: [board], nodes }, (what) => violations.push(what));
  await clock.advance(20_000);
  expect(violations).toEqual([]);
  board.publishes += 1;
  await clock.advance(2000);
  expect(violations[0]).toContain("has a full disk and keeps pump");
});
