import { expect, test } from "vitest";
import { updateCommand } from "../../../../../host/cli/rollout/rollout-commands.ts";
import { uploadsOf } from "../../../../../host/gateway/services/rollouts/uploads.ts";
import { seedsByTier } from "../../../../support/tier.ts";
import { OTHER_KEY, releaseOf } from "../../../../support/updates/releases.ts";
import { DIAL, FILE, RolloutFleet } from "../../../../support/updates/rollout-fleet.ts";

const [OLD, NEW] = ["1.0.0", "1.1.0"];

test("a revert that a board cannot follow says so in its first line", async () => {
  const fleet = await RolloutFleet.of(1);
  const file = await releaseOf(2, { boards: ["virtual"], isFinal: true });
  await fleet.start({ release: (await fleet.settle(fleet.gateway.addRelease(file))).id });
  await fleet.until("done");
  await fleet.steer("revert");
  expect((await fleet.until("reverted")).reason).toBe("Reverted by admin. But 1 device has not gone back.");
});

test("a trap in a later wave takes the earlier ones back, spares the rest, and raises an alert", async () => {
  const fleet = await RolloutFleet.of(3);
  fleet.dial = (id, isNew) => (isNew && id !== "b0" ? DIAL.traps : DIAL.well);
  await fleet.start();
  expect(await fleet.until("reverted")).toMatchObject({
    reason: "Wave 2: 1 of 2 failed. b2: The new app had a runtime error (a trap) during its trial period.",
    waves: [{ reverted: 1 }, { reverted: 1 }, { untouched: 1 }],
  });
  expect(fleet.versions).toEqual([OLD, OLD, OLD]);
  fleet.unplug("b1");
  await fleet.clock.advance(20_000);
  const [{ id: release = "" } = {}] = (await fleet.settle(fleet.gateway.firmware())).releases;
  expect((await fleet.settle(fleet.gateway.planRollout({ release, target: "b1" }))).findings).toMatchObject([
    { text: expect.stringContaining("has failed before, in rollout 1. Wave 2: 1 of 2 failed.") },
    { text: expect.stringContaining("is offline") },
    { kind: "transfer", text: expect.stringContaining("That is the compressed image") },
  ]);
  expect(fleet.gateway.alerts().find(({ code }) => code === "ROLLOUT_STOPPED")).toMatchObject({
    cause: "Wave 2: 1 of 2 failed. b2: The new app had a runtime error (a trap) during its trial period.",
    advice: expect.stringContaining("Correct the app, and roll out a new release."),
  });
});

test("one crash while the wave still waits for another board is not overlooked", async () => {
  const fleet = await RolloutFleet.of(2);
  let dial: number = DIAL.well;
  fleet.dial = (id) => (id === "b0" ? dial : DIAL.holds);
  await fleet.clock.advance(1000);
  await fleet.start({ waves: [100], patienceMs: 120_000 });
  await fleet.clock.advance(60_000);
  expect(await fleet.newest()).toMatchObject({ state: "updating", waves: [{ updated: 1 }] });
  dial = DIAL.traps;
  await fleet.clock.advance(250);
  dial = DIAL.well;
  expect((await fleet.until("reverted")).reason).toMatch(/1 of 2 failed. b0/);
});

test("a crash after the board has confirmed is seen by the watch", async () => {
  const fleet = await RolloutFleet.of(1);
  await fleet.start();
  await fleet.until("watching");
  fleet.dial = (_id, isNew) => (isNew ? DIAL.traps : DIAL.well);
  expect((await fleet.until("reverted")).reason).toMatch(/^Canary: 1 of 1 failed/);
  expect(fleet.versions).toEqual([OLD]);
});

test.each(["1.2.0", OLD])(
  "and also when a reverted release with the version %s has just crashed",
  async (version) => {
    const fleet = await RolloutFleet.of(1);
    fleet.dial = (_id, isNew) => (isNew ? DIAL.traps : DIAL.well);
    await fleet.start({ release: await fleet.release(2, version) });
    await fleet.until("reverted");
    fleet.dial = () => DIAL.well;
    await fleet.start({ release: await fleet.release(3, "1.3.0"), watchMs: 30_000 });
    await fleet.until("watching");
    // One trap only, which the comparison of counts would take for chance.
    fleet.dial = () => DIAL.traps;
    await fleet.clock.advance(250);
    fleet.dial = () => DIAL.well;
    expect((await fleet.until("reverted")).reason).toMatch(/^Canary: 1 of 1 failed/);
    expect(fleet.versions).toEqual([OLD]);
  },
);

test("so is a metric of the app's", async () => {
  const fleet = await RolloutFleet.of(1);
  await fleet.clock.advance(20_000);
  await fleet.start({ metric: { name: "count", percent: 50 } });
  expect((await fleet.until("reverted")).reason).toMatch(/^Canary: count went from 8.* more than 50 %/);
});

test("a lower version needs force, also when it was built later", async () => {
  const fleet = await RolloutFleet.of(1);
  const release = await fleet.release(2, "0.9.1");
  await expect(fleet.start({ release })).rejects.toThrow("b0 runs 1.0.0, and 0.9.1 is a lower version");
  await fleet.start({ release, force: true });
  await fleet.until("done");
  expect(fleet.versions).toEqual(["0.9.1"]);
});

test("a good rollout is reverted on boards that have since tried a bad release", {
  tags: "slow",
}, async () => {
  const fleet = await RolloutFleet.of(2);
  await fleet.start();
  await fleet.until("done");
  // The second release goes into the slot that the first image had.
  fleet.dial = (_id, isInSecondSlot) => (isInSecondSlot ? DIAL.well : DIAL.traps);
  await fleet.start({ release: await fleet.release(2, "1.2.0") });
  await fleet.until("reverted");
  fleet.dial = () => DIAL.well;
  await fleet.steer("revert", 1);
  await fleet.clock.advance(10_000);
  expect((await fleet.gateway.firmware()).rollouts[1]).toMatchObject({ state: "reverted", problems: [] });
  expect(fleet.versions).toEqual([OLD, OLD]);
});

test("and silence; the board is named, and reverted when it is back", async () => {
  const fleet = await RolloutFleet.of(1);
  await fleet.start({ patienceMs: 8000 });
  await fleet.until("watching");
  fleet.unplug("b0");
  expect(await fleet.until("reverted")).toMatchObject({
    reason: expect.stringContaining("stopped sending messages"),
    problems: [{ device: "b0", problem: expect.stringContaining("may still run the release") }],
  });
  fleet.boards.get("b0")?.powerOn();
  await fleet.steer("revert");
  expect(JSON.stringify((await fleet.until("reverted")).problems)).not.toContain("may still run");
  expect(fleet.versions).toEqual([OLD]);
});

test("a canary that holds it off pauses the rollout; a later device is left out and named", async () => {
  const fleet = await RolloutFleet.of(2);
  fleet.dial = () => DIAL.holds;
  await fleet.start({ patienceMs: 5000 });
  expect((await fleet.until("paused")).reason).toContain("cannot be evaluated");
  fleet.dial = (id) => (id === "b1" ? DIAL.holds : DIAL.well);
  await fleet.steer("resume");
  expect((await fleet.until("done")).problems).toEqual([
    { device: "b1", problem: "The device's app is postponing the update." },
  ]);
  expect(fleet.versions).toEqual([NEW, OLD]);
});

test("it comes to the same end wherever the gateway's power fails", { tags: "slow" }, async () => {
  for (const seed of seedsByTier({ short: 2, hunt: 40 })) {
    const fleet = await RolloutFleet.of(2, seed);
    const isFaulty = seed % 2 === 0;
    fleet.dial = (id, isNew) => (isFaulty && isNew && id === "b1" ? DIAL.traps : DIAL.well);
    await fleet.start();
    for (let cuts = 0; cuts < 4; cuts += 1) {
      await fleet.clock.advance(fleet.random.u32() % 5000);
      await fleet.cutGatewayPower();
    }
    await fleet.until(isFaulty ? "reverted" : "done");
    await fleet.clock.advance(1000);
    expect(fleet.versions, `seed ${seed}`).toEqual(isFaulty ? [OLD, OLD] : [NEW, NEW]);
  }
});

test("what cannot work is refused before a board is touched", async () => {
  const fleet = await RolloutFleet.of(1);
  (await fleet.device("plain")).connect();
  await fleet.clock.advance(100);
  const foreign = await releaseOf(2, { key: OTHER_KEY, boards: ["virtual"] });
  await expect(fleet.gateway.addRelease(foreign)).rejects.toThrow("No device trusts the key");
  for (const [wrong, message] of [
    [{ target: "plain" }, "plain does not accept updates"],
    [{ target: "all" }, "to update a group, write tag:NAME"],
    [{ release: "x" }, 'no release "x"'],
    [{ waves: [50, 10] }, "increasing percentages"],
    [{ watch: 5 }, 'no setting "watch"'],
    [{ metric: { name: "Count", percent: 5 } }, "no such metric. Its metrics are: count"],
    [{ hours: { from: "02:00", to: "05:00", zone: "Berlin" } }, "Europe/Berlin"],
    [{ hours: { from: "02:00", to: "02:00", zone: "UTC" } }, "start and end at the same time"],
  ] as const)
    await expect(fleet.start(wrong as object)).rejects.toThrow(message);
  await expect(fleet.steer("pause", 7)).rejects.toThrow("no rollout 7");
  expect(await fleet.newest()).toBeUndefined();
});

test("over MQTT a part may come twice, and none may be missing", async () => {
  const { gateway } = await RolloutFleet.of(1);
  const part = (offset: number, end?: number) =>
    uploadsOf(gateway).add("u", offset, Buffer.from(FILE.subarray(offset, end)).toString("base64"));
  expect(() => part(100)).toThrow("A part of the release file is missing");
  expect(() => part(100)).toThrow(expect.objectContaining({ context: { reason: "UPLOAD_INCOMPLETE" } }));
  for (const offset of [0, 100, 0]) part(offset, offset === 0 ? 100 : undefined);
  expect(await gateway.addRelease(uploadsOf(gateway).take("u"))).toMatchObject({ version: NEW });
});

test("tardi update with the file first says the order", async () => {
  const swapped = updateCommand({ target: "pump-1.1.0.wasm", release: "tag:barn" }, {} as never);
  await expect(swapped).rejects.toThrow("tardi update tag:barn pump-1.1.0.wasm");
});
