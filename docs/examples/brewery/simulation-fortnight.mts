// Rehearses a whole batch in all six tanks, which takes minutes. Run it with `node simulation-fortnight.mts`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createSimulation } from "tardigrade/testing";
import brewery from "./simulation.mts";

test("six batches finish in a fortnight, despite faults and an update of all boards", async (t) => {
  const simulation = createSimulation();
  t.after(() => simulation.close());
  const { site, tanks } = await brewery(simulation);
  const all = (state: string) => tanks.map(({ board }) => site.gateway.shadow(board.id).reported[state]);
  simulation.always("no beer freezes or overheats", () =>
    tanks.every(({ board }) => board.parts.probe.celsius > 0 && board.parts.probe.celsius < 26),
  );

  await simulation.pass("156h");
  assert.deepEqual(
    site.notifications.map(({ alert }) => alert.summary),
    [],
  );
  for (const { board } of tanks) {
    await board.update("1.1.0");
    await simulation.pass("30m");
    assert.equal(site.gateway.device(board.id)?.version, "1.1.0");
  }
  assert.deepEqual(all("day"), Array(6).fill(7));
  assert.deepEqual(all("step").slice(3), [3, 3, 3]);

  const stopFaults = site.injectRandomly({ every: "12h" });
  await simulation.pass("7d");
  stopFaults();
  await simulation.pass("14h");
  assert.deepEqual(all("daysLeft"), Array(6).fill(0));
  for (const { board } of tanks) assert.ok(Math.abs(board.parts.probe.celsius - 2) < 0.6);
  t.diagnostic(simulation.summary());
});
