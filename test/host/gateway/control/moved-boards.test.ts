/** A board that keeps its flash gets another app by cable, or another id. */
import { expect, test } from "vitest";
import { RolloutFleet } from "../../../support/updates/rollout-fleet.ts";
import { IN_CM, IN_MM } from "../../../support/updates/rollout-story.ts";

const PUMP_PIN = 6;

async function flashed(stop: number) {
  const fleet = await RolloutFleet.empty();
  await fleet.add("tank", { app: IN_CM });
  await fleet.settle(fleet.gateway.setDesired("tank", { stop }));
  await fleet.clock.advance(2000);
  await fleet.add("tank", { app: IN_MM, formerId: "tank" });
  const isPumping = async (): Promise<boolean> => {
    await fleet.clock.advance(45_000);
    return fleet.boards.get("tank")?.pins.level(PUMP_PIN) === 1;
  };
  return { fleet, isPumping };
}

test("an app that is flashed by cable runs at once with a saved value that fits", async () => {
  const { isPumping } = await flashed(150);
  expect(await isPumping()).toBe(true);
});

test.each([
  ["another value", 1800],
  ["the default", 400],
])("its load waits while a saved value does not fit, until somebody sets %s", async (_, stopLevel) => {
  const { fleet, isPumping } = await flashed(250);
  expect(await isPumping()).toBe(false);
  expect(fleet.gateway.alerts().map(({ code }) => code)).toContain("SAVED_VALUE_UNFIT");
  await fleet.settle(fleet.gateway.setDesired("tank", { stopLevel }));
  expect(await isPumping()).toBe(true);
  fleet.unplug("tank");
  await fleet.plugIn("tank");
  expect(await isPumping()).toBe(true);
});

test("a board that has served under another id adds nothing to the old board's total", async () => {
  const fleet = await RolloutFleet.empty();
  const hours = () => fleet.gateway.device("one")?.totals?.[0]?.value;
  for (const id of ["one", "two"]) await fleet.add(id, { app: IN_CM });
  await fleet.clock.advance(70_000);
  expect(hours()).toBe(100);
  await fleet.add("one", { app: IN_CM, formerId: "two" });
  await fleet.clock.advance(70_000);
  expect(fleet.gateway.device("one")?.inherited).toMatchObject([
    { name: "hours", value: 100, isAsked: true },
  ]);
  await fleet.settle(fleet.gateway.settleReplacement("one", "old"));
  await fleet.clock.advance(20_000);
  expect(hours()).toBe(100);
});
