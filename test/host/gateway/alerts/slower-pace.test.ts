// @module-tag slow
/** A pump may report each minute while it runs, and far less often while it rests. */
import { expect, test } from "vitest";
import { alertRig, MINUTE } from "../../../support/gateway/alert-rig.ts";

test("a metric that returns to its slower pace is not stale", async () => {
  const { world, pass, powerCut } = await alertRig({
    rules: [{ name: "burst", metric: "flow", above: 100 }],
  });
  const board = await world.device("pump", { metrics: [{ name: "flow", unit: "L/min" }] });
  board.connect();
  const report = async (times: number, everyMinutes: number): Promise<void> => {
    for (let count = 0; count < times; count += 1) {
      board.telemetry([world.random.unit()]);
      await pass(everyMinutes * MINUTE);
    }
  };
  await report(4, 15);
  // The gateway must find the slower pace in the history, and not in its memory.
  await powerCut();
  await report(70, 1);
  await report(1, 15);
  expect(world.gateway.alerts()).toEqual([]);
});
