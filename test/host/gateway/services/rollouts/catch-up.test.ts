// @module-tag slow
/** A tag keeps a release, and its new and returning devices catch up. */
import { expect, test } from "vitest";
import { rolloutText } from "../../../../../host/terminal/rollout-text.ts";
import { DIAL, RolloutFleet } from "../../../../support/updates/rollout-fleet.ts";

const [OLD, NEW] = ["1.0.0", "1.1.0"];
/** The gateway sees a device at two ticks, updates and watches it, and ends the catch-up at a further tick. */
const CATCH_UP_MS = 45_000;

async function keeping(count: number): Promise<RolloutFleet> {
  const fleet = await RolloutFleet.of(count);
  await fleet.start({ keep: true });
  await fleet.until("done");
  return fleet;
}

async function rolloutsOf(fleet: RolloutFleet) {
  return (await fleet.settle(fleet.gateway.firmware())).rollouts;
}

test("returning and new devices catch up through a power cut, and one revert takes all back for good", async () => {
  const fleet = await RolloutFleet.of(2);
  fleet.unplug("b1");
  await fleet.start({ keep: true, patienceMs: 8000 });
  expect((await fleet.until("done")).problems).toMatchObject([{ device: "b1" }]);
  await fleet.clock.advance(2000);
  fleet.boards.get("b1")?.powerOn();
  await fleet.add("c0");
  await fleet.add("d0", { tags: [] });
  expect(await fleet.until("watching")).toMatchObject({ id: 2, catchesUp: 1 });
  await fleet.cutGatewayPower();
  await fleet.clock.advance(CATCH_UP_MS);
  expect(fleet.versions).toEqual([NEW, NEW, NEW, OLD]);
  const rollouts = await rolloutsOf(fleet);
  expect(rollouts).toMatchObject([{ id: 1, isKept: true, problems: [] }]);
  expect(rollouts.map(rolloutText).join()).toMatch(
    /New and returning devices of tag:all .*Caught up: 1 updated/s,
  );
  await fleet.add("e0");
  expect((await fleet.until("watching")).id).toBe(3);
  await fleet.steer("revert");
  await fleet.add("f0");
  await fleet.clock.advance(CATCH_UP_MS);
  expect(new Set(fleet.versions)).toEqual(new Set([OLD]));
  expect(await rolloutsOf(fleet)).toMatchObject([{ id: 1, state: "reverted", problems: [] }]);
});

test("a device that fails while it catches up goes back alone, and ends the keeping", async () => {
  const fleet = await keeping(1);
  fleet.dial = (id, isNew) => (isNew && id === "c0" ? DIAL.traps : DIAL.well);
  await fleet.add("c0");
  await fleet.until("reverted");
  await fleet.add("d0");
  await fleet.clock.advance(CATCH_UP_MS);
  expect(fleet.versions).toEqual([NEW, OLD, OLD]);
  expect((await rolloutsOf(fleet)).map(({ state, isKept }) => [state, isKept])).toEqual([
    ["reverted", undefined],
    ["done", undefined],
  ]);
  expect(fleet.gateway.alerts().map(({ code }) => code)).toContain("ROLLOUT_STOPPED");
});

test("a board that has gone back or does not fit is named and left alone, but its replacement catches up", async () => {
  const fleet = await RolloutFleet.of(2);
  fleet.dial = (id, isNew) => (isNew && id === "b1" ? DIAL.traps : DIAL.well);
  await fleet.start({ keep: true, failuresMax: 1 });
  await fleet.until("done");
  fleet.dial = () => DIAL.well;
  await fleet.add("c0", { hasOtherKey: true });
  await fleet.clock.advance(CATCH_UP_MS);
  expect(fleet.versions).toEqual([NEW, OLD, OLD]);
  expect(rolloutText(await fleet.newest())).toMatch(/has gone back.*\n +b1\n.* different key.*\n +c0/);
  await fleet.add("b1");
  await fleet.clock.advance(CATCH_UP_MS);
  expect(fleet.versions).toEqual([NEW, NEW, OLD]);
});

test("a command ends the keeping, and another begins it again without a new rollout", async () => {
  const fleet = await keeping(1);
  await fleet.steer("unkeep");
  await fleet.add("c0", { tags: [] });
  expect(await fleet.start({ keep: true })).toMatchObject({ id: 1, isKept: true });
  await fleet.steer("unkeep");
  await fleet.settle(fleet.gateway.note("c0", { tags: ["all"] }));
  await fleet.clock.advance(CATCH_UP_MS);
  expect(fleet.versions).toEqual([NEW, OLD]);
  await expect(fleet.start({ keep: true, target: "c0" })).rejects.toThrow("Only a tag");
});

test("a later rollout to the tag ends the keeping, and does not wait for a catch-up", async () => {
  const fleet = await keeping(1);
  fleet.dial = (id) => (id === "c0" ? DIAL.holds : DIAL.well);
  await fleet.add("c0");
  await fleet.until("updating");
  await fleet.start({ release: await fleet.release(2, "1.2.0"), ignoreHolds: true });
  await fleet.until("done");
  expect(fleet.versions).toEqual(["1.2.0", "1.2.0"]);
  expect((await rolloutsOf(fleet)).map(({ id, isKept }) => [id, isKept])).toEqual([
    [3, undefined],
    [1, undefined],
  ]);
});

test("a board that was left out and has caught up is not left out after a revert", async () => {
  const fleet = await RolloutFleet.of(1);
  for (const id of ["c0", "d0"]) await fleet.add(id, { hasOtherKey: true });
  expect((await fleet.start({ keep: true, skipUnfit: true })).leftOut).toMatchObject([{ count: 2 }]);
  await fleet.until("done");
  await fleet.add("c0");
  await fleet.clock.advance(CATCH_UP_MS);
  expect(fleet.versions).toEqual([NEW, NEW, OLD]);
  await fleet.steer("revert");
  expect(await fleet.until("reverted")).toMatchObject({
    leftOut: [{ count: 1, devices: [{ device: "d0" }] }],
    problems: [{ device: "d0" }],
  });
});
