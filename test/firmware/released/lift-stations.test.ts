// @module-tag hunt
// @module-tag release
/** The life of a product with two hardware revisions, whose units were flashed with three versions of Tardigrade. */
import { expect, test } from "vitest";
import { LiftFleet, PICO, STATIONS } from "../../support/updates/lift-fleet.ts";

const STARTS_CM = [250, 130, 140, 150, 160, 170];
const all = <Value>(value: Value): Value[] => STATIONS.map(() => value);

test("lift stations keep their values through an update, a rollback, a bad release and a replacement", async () => {
  const fleet = await LiftFleet.start();
  const { gateway, clock, levels } = fleet;
  const versions = () => fleet.each((id) => gateway.device(id)?.version);
  const starts = () => fleet.each((id) => fleet.setting(id, "start"));
  const runTimes = () => fleet.each((id) => fleet.reading(id, "runTime"));

  // Each unit gets its own set point, which then exists only in its flash. All pump for a while.
  for (const [at, id] of STATIONS.entries()) {
    await fleet.settle(gateway.setDesired(id, { start: STARTS_CM[at] as number }));
    levels[id] = 300;
  }
  await clock.advance(8000);
  for (const id of STATIONS) {
    await fleet.settle(gateway.setDesired(id, { start: null }));
    levels[id] = id === "b-1" ? 300 : 0;
  }
  // A board writes its totals every five minutes, and old firmware does not write them before an update.
  await clock.advance(300_000);
  const pumped = runTimes();
  expect(Math.min(...(pumped as number[]))).toBeGreaterThan(5);

  // One release has both builds. The plan says what changes, and what it cannot know of the old boards.
  const request = { release: await fleet.release("1.1.0", 10), waves: [30, 60], watchMs: 3000 };
  const plan = await fleet.settle(gateway.planRollout({ ...request, target: "tag:lift" }));
  const notes = plan.findings.map(
    ({ kind, text, devices }) => `${kind}: ${text} ${devices.map(({ device }) => device)}`,
  );
  const old = [PICO, "old-5", "old-6"].join();
  expect(plan.builds.map(({ revision, count }) => `${revision} ${count}`)).toEqual(["a 4", "b 2"]);
  expect(notes).toEqual(
    expect.arrayContaining([
      `change: \`start\` is converted from cm to mm. ${STATIONS}`,
      `change: The device becomes revision a, because only that build has its pins. ${old}`,
      `unchecked: The running app has not reported its totals, so they are not compared. ${old}`,
      expect.stringMatching(`unchecked: The device does not say that it has noted the units .* ${old}`),
    ]),
  );

  // One unit is offline, and one is pumping.
  fleet.boards.get("b-2")?.powerCut();
  const first = await fleet.roll({ ...request, keep: true, patienceMs: 40_000 });
  await fleet.until(() => gateway.device("old-5")?.version === "1.1.0");
  await clock.advance(10_000);
  expect(gateway.device("b-1")?.version).toBe("1.0.0");
  levels["b-1"] = 0;
  await fleet.until(() => gateway.device("b-1")?.version === "1.1.0");
  pumped[1] = fleet.reading("b-1", "runTime");
  expect(pumped[1]).toBeGreaterThan(350);
  expect((await fleet.rollout(first, "done")).problems.map(({ device }) => device)).toEqual(["b-2"]);
  fleet.boards.get("b-2")?.powerOn();
  await fleet.until(() => versions().every((version) => version === "1.1.0"));
  await clock.advance(15_000);
  expect(fleet.each((id) => gateway.device(id)?.revision)).toEqual(["a", "b", "b", "a", "a", "a"]);
  expect([starts(), runTimes()]).toEqual([STARTS_CM.map((cm) => 10 * cm), pumped]);

  // One command takes everybody back, and a set point that was changed meanwhile returns in centimetres.
  await fleet.settle(gateway.setDesired("a-1", { start: 2600 }));
  await clock.advance(3000);
  await fleet.settle(gateway.steerRollout(first, "revert", "admin"));
  await fleet.rollout(first, "reverted");
  await clock.advance(5000);
  expect([versions(), starts(), runTimes()]).toEqual([all("1.0.0"), STARTS_CM.with(0, 260), pumped]);

  // The Pico crashes when its second pump starts. That ends the rollout long before its watch would.
  const second = await fleet.roll({
    release: await fleet.release("1.2.0", 11),
    waves: [],
    watchMs: 86_400_000,
  });
  await fleet.rollout(second, "watching");
  expect(versions()).toEqual(all("1.2.0"));
  levels[PICO] = 380;
  expect((await fleet.rollout(second, "reverted")).reason).toContain(PICO);
  await clock.advance(3000);
  expect([versions(), starts()]).toEqual([all("1.0.0"), STARTS_CM.with(0, 260)]);

  // A board of the other revision becomes the unit that it replaces.
  await fleet.flash("a-1", "b");
  await clock.advance(40_000);
  expect([gateway.device("a-1")?.revision, fleet.setting("a-1", "start")]).toEqual(["b", 260]);
  expect(fleet.reading("a-1", "runTime")).toBe(pumped[0]);
}, 300_000);
