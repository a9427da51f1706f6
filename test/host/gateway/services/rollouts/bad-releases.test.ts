/** A bad release ends as soon as it shows, and one device that cannot take a good release does not end that. */
import { expect, test } from "vitest";
import { DIAL, RolloutFleet } from "../../../../support/updates/rollout-fleet.ts";

const [OLD, NEW] = ["1.0.0", "1.1.0"];
const DAY_MS = 86_400_000;

/** Lets the app of b0 trap once. */
async function trap(fleet: RolloutFleet): Promise<void> {
  const { dial } = fleet;
  fleet.dial = (id, isNew) => (id === "b0" ? DIAL.traps : dial(id, isNew));
  await fleet.clock.advance(250);
  fleet.dial = dial;
}

test.each(["watching", "paused"] as const)(
  "one crash ends a rollout that is %s, without the day's watch",
  async (state) => {
    const fleet = await RolloutFleet.of(2);
    await fleet.start({ watchMs: DAY_MS });
    await fleet.until("watching");
    if (state === "paused") await fleet.steer("pause");
    await fleet.clock.advance(5000);
    await trap(fleet);
    await fleet.clock.advance(10_000);
    expect(await fleet.newest()).toMatchObject({
      state: "reverted",
      reason: expect.stringContaining("b0: The app had"),
    });
    expect(fleet.versions).toEqual([OLD, OLD]);
  },
);

test("a crash of an earlier wave counts while a later one waits, also if the gateway then loses its power", async () => {
  const fleet = await RolloutFleet.of(2);
  fleet.dial = (id) => (id === "b1" ? DIAL.holds : DIAL.well);
  await fleet.start();
  await fleet.until("updating", 1);
  await fleet.clock.advance(2100);
  await trap(fleet);
  await fleet.clock.advance(200);
  await fleet.cutGatewayPower();
  expect((await fleet.until("reverted")).reason).toMatch(/^Wave 2: 1 of 2 failed. b0/);
});

test("a board that installs while the rollout is paused is judged too", async () => {
  const fleet = await RolloutFleet.of(1);
  fleet.dial = () => DIAL.holdsRestart;
  await fleet.clock.advance(1000);
  await fleet.start();
  await fleet.clock.advance(5000);
  await fleet.steer("pause");
  await fleet.clock.advance(2000);
  fleet.dial = () => DIAL.well;
  await fleet.clock.advance(10_000);
  expect(await fleet.newest()).toMatchObject({ state: "paused", waves: [{ updated: 1 }] });
  await trap(fleet);
  await fleet.until("reverted");
});

test("a device that has tried a later release is left out, and the others are updated", async () => {
  const fleet = await RolloutFleet.of(3);
  await fleet.start({ target: "b1", release: await fleet.release(2, "2.0.0") });
  await fleet.until("done");
  await fleet.steer("revert");
  await fleet.until("reverted");
  await fleet.start();
  expect(await fleet.until("done")).toMatchObject({
    leftOut: [{ count: 1, text: expect.stringContaining("signed later") }],
    problems: [{ device: "b1", isLeftOut: true }],
  });
  expect(fleet.versions).toEqual([NEW, OLD, NEW]);
  await expect(fleet.start()).rejects.toMatchObject({ context: { reason: "NO_DEVICE_FITS" } });
});

test("a canary that refuses after the plan is left out, and is not asked to go back", async () => {
  const fleet = await RolloutFleet.of(2);
  fleet.unplug("b0");
  fleet.unplug("b1");
  await fleet.clock.advance(1000);
  await fleet.start();
  fleet.boards.get("b1")?.powerOn();
  await fleet.add("b0", { hasOtherKey: true });
  expect(await fleet.until("done")).toMatchObject({
    waves: [{ refused: 1 }, { updated: 1 }],
    problems: [{ device: "b0", problem: expect.stringContaining("refused the release, and is left out") }],
  });
  await fleet.steer("revert");
  expect((await fleet.until("reverted")).waves).toEqual([{ refused: 1 }, { reverted: 1 }]);
});

test("holds can be ignored from the start, while an update waits, and while its revert waits", async () => {
  const fleet = await RolloutFleet.of(2);
  fleet.dial = () => DIAL.holds;
  await fleet.clock.advance(1000);
  await fleet.start({ target: "b0", ignoreHolds: true });
  await fleet.until("done");
  await fleet.start({ target: "b1", force: true });
  await fleet.clock.advance(20_000);
  expect(fleet.versions).toEqual([NEW, OLD]);
  await fleet.start({ target: "b1", ignoreHolds: true });
  await fleet.until("done");
  await fleet.steer("revert", 2);
  await fleet.clock.advance(20_000);
  expect(fleet.versions).toEqual([NEW, NEW]);
  await fleet.steer("revert", 2, { ignoreHolds: true });
  await fleet.until("reverted");
  expect(fleet.versions).toEqual([NEW, OLD]);
  await expect(fleet.steer("pause", 1, { ignoreHolds: true })).rejects.toThrow("Only resume and revert");
});

test("the alert of a stopped app names the revert only if the board has firmware to return to", async () => {
  const fleet = await RolloutFleet.of(2);
  await fleet.start({ target: "b0" });
  await fleet.until("done");
  for (const [id, hasWayBack] of [
    ["b0", true],
    ["b1", false],
  ] as const) {
    fleet.dial = (one) => (one === id ? DIAL.traps : DIAL.well);
    await fleet.clock.advance(40_000);
    const alert = fleet.gateway
      .alerts()
      .find(({ code, devices }) => code === "APP_ISOLATED" && String(devices) === id);
    expect(alert?.advice?.includes("tardi rollout revert")).toBe(hasWayBack);
    await fleet.settle(fleet.gateway.remove(id));
  }
});
