/** The alerts about a board that states its sleep follow from that time. */
import { expect, test } from "vitest";
import { isOverdue } from "../../../../host/gateway/alerts/watches/sleepers.ts";
import { alertRig, HOUR, MINUTE } from "../../../support/gateway/alert-rig.ts";
import { Sleeper } from "../../../support/gateway/sleeper.ts";

async function started(sleepMs: number) {
  const rig = await alertRig();
  const tank = await Sleeper.add(rig.world);
  tank.sleepMs = sleepMs;
  return { ...rig, tank };
}

test("a longer sleep and a setting that waits raise no alert, and a dead board does", async () => {
  const { world, tank, pass, phone } = await started(2 * MINUTE);
  tank.wake();
  await pass(MINUTE);
  await world.settle(world.gateway.setDesired("tank", { depth: 1000 }));
  await pass(14 * MINUTE);
  tank.sleepMs = HOUR;
  await pass(5 * MINUTE);
  await world.settle(world.gateway.setDesired("tank", { depth: 1500 }));
  await pass(HOUR);
  tank.sleepMs = 10 * MINUTE;
  await pass(HOUR);
  tank.die();
  await pass(10 * MINUTE);
  expect(phone.lines()).toEqual([]);
  await pass(15 * MINUTE);
  expect(phone.lines()).toEqual(["firing tank is silent"]);
  tank.wake();
  await pass(MINUTE);
  expect(phone.got.map(({ status }) => status)).toEqual(["firing", "resolved"]);
});

test("a board that dies in its first sleep is reported, also across a restart of the gateway", async () => {
  const { tank, pass, phone, powerCut } = await started(10 * MINUTE);
  tank.wake();
  await pass(MINUTE);
  tank.die();
  tank.model.connect = () => undefined;
  await powerCut();
  await pass(20 * MINUTE);
  expect(phone.lines()).toEqual([]);
  await pass(4 * MINUTE);
  expect(phone.lines()).toEqual(["firing tank is silent"]);
});

test("a board that has found no gateway gets the time that it backs off for", () => {
  expect(isOverdue(HOUR, 4 * HOUR, 3.5 * HOUR)).toBe(true);
  // It has tried after 1, 2 and 4 hours, and tries again after 8.
  expect(isOverdue(HOUR, 8 * HOUR, 3.9 * HOUR)).toBe(false);
  expect(isOverdue(HOUR, 9 * HOUR, 4.9 * HOUR)).toBe(true);
  expect(isOverdue(HOUR, 1000 * HOUR, 7 * HOUR)).toBe(true);
  expect(isOverdue(HOUR, -1000 * HOUR, 4 * HOUR)).toBe(true);
});

test("readings within a dead band are not stale, but one that was repeated at each wake-up is", {
  tags: "slow",
}, async () => {
  const { world, tank, pass, phone } = await started(MINUTE);
  const cellar = await Sleeper.add(world, "cellar");
  let wakeUps = 0;
  cellar.sleepMs = MINUTE;
  tank.measure = (model) => ++wakeUps < 70 && model.telemetry([wakeUps / 4]);
  cellar.measure = (model) => wakeUps < 70 && model.telemetry([10 + (wakeUps >> 1) / 4]);
  tank.wake();
  cellar.wake();
  await pass(95 * MINUTE);
  expect(phone.lines()).toEqual(["firing temperature of cellar is no longer being reported"]);
});
