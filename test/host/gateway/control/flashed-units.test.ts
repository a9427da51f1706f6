// @module-tag slow
/** An app in °F is flashed by cable over one in °C, so no plan has looked at the saved values. */
import { expect, test } from "vitest";
import { appWriter } from "../../../support/boards/written-app.ts";
import { RolloutFleet } from "../../../support/updates/rollout-fleet.ts";

const write = appWriter();
function freezerIn(unit: string, target: number, band: number): string {
  const source = `import { setting } from "tardigrade/app";
    setting("target", ${target}, { unit: "${unit}" });
    setting("band", ${band}, { unit: "${unit}" });
    export function setup() {}`;
  return write([source], { name: "freezer", language: "typescript", capabilities: ["shadow", "storage"] });
}

test("a set point is converted, and a hysteresis does not become 35.6 °F", async () => {
  const [celsius, fahrenheit] = [freezerIn("Cel", -18, 1), freezerIn("[degF]", 0, 2)];
  const fleet = await RolloutFleet.empty();
  const set = async (desired: Record<string, number>): Promise<void> => {
    await fleet.settle(fleet.gateway.setDesired("freezer", desired));
    await fleet.clock.advance(5000);
  };
  const flash = async () => {
    await fleet.add("freezer", { app: fahrenheit, formerId: "freezer" });
    await fleet.clock.advance(30_000);
    return fleet.gateway.device("freezer")?.reported;
  };
  await fleet.add("freezer", { app: celsius });
  await set({ target: -20, band: 2 });
  expect(await flash()).toMatchObject({ target: -4, band: 2 });
  expect(fleet.gateway.alerts()).toContainEqual(
    expect.objectContaining({ code: "SAVED_VALUE_UNFIT", message: expect.stringContaining("band") }),
  );

  // As a difference, this set point would be nearer to its default.
  await set({ target: 25, band: 4 });
  expect(await flash()).toMatchObject({ target: 25, band: 4 });
});
