// @module-tag slow
/** How people plan, steer and follow a rollout. rollouts.test.ts has the bad releases. */
import { expect, test } from "vitest";
import { releaseTools } from "../../../../../host/server/tasks/release-tools.ts";
import { rolloutText } from "../../../../../host/terminal/rollout-text.ts";
import { decodeMessage } from "../../../../../protocols/message.ts";
import { listenTo } from "../../../../support/gateway/topic-listener.ts";
import { flipped, releaseOf } from "../../../../support/updates/releases.ts";
import { DIAL, FILE, RolloutFleet } from "../../../../support/updates/rollout-fleet.ts";

const [OLD, NEW] = ["1.0.0", "1.1.0"];

test("wave by wave, paused and resumed; taken back by a person, and brought again", async () => {
  const fleet = await RolloutFleet.of(3);
  expect([(await fleet.start()).id, (await fleet.start()).id]).toEqual([1, 1]);
  await fleet.until("watching");
  await fleet.steer("pause");
  await fleet.clock.advance(8000);
  expect(fleet.versions).toEqual([NEW, OLD, OLD]);
  await expect(fleet.start({ target: "b1" })).rejects.toThrow("b1 is in rollout 1, which is paused");
  await fleet.steer("resume");
  await fleet.until("done");
  expect((await fleet.gateway.firmware()).releases).toMatchObject([{ version: NEW, devices: 3 }]);
  await expect(fleet.start()).rejects.toThrow("runs updated 1.1.0 already");
  expect(rolloutText(await fleet.steer("revert"))).toContain("Canary: 1 still to be reverted");
  expect(await fleet.until("reverted")).toMatchObject({ reason: "Reverted by admin.", problems: [] });
  await fleet.start({ target: "B1" });
  await fleet.until("done");
  expect(fleet.versions).toEqual([OLD, NEW, OLD]);
});

test("a board gets the difference from the release that it runs, as the plan says", async () => {
  const fleet = await RolloutFleet.of(1);
  await fleet.start();
  await fleet.until("done");
  await fleet.add("b1");
  const release = await fleet.release(2, "1.2.0");
  const { findings } = await fleet.settle(fleet.gateway.planRollout({ release, target: "tag:all" }));
  const sent = findings.filter(({ kind }) => kind === "transfer");
  expect(sent).toMatchObject([
    {
      devices: [{ device: "b0" }],
      text: expect.stringMatching(/^2\d\d bytes .* difference from updated 1.1.0/),
    },
    { devices: [{ device: "b1" }], text: expect.stringContaining("That is the compressed image") },
  ]);
  const bytes = { b0: 0, b1: 0 };
  await fleet.broker.connect({ clientId: "counter" }).subscribe("tardi/+/+/down", ({ topic, payload }) => {
    const decoded = decodeMessage(payload);
    if (decoded.ok && decoded.message.kind === "update")
      bytes[topic.split("/")[2] as "b0" | "b1"] += decoded.message.bytes?.length ?? 0;
  });
  await fleet.start({ release });
  await fleet.until("done");
  expect(Object.values(bytes)).toEqual(sent.map(({ text }) => Number.parseInt(text.replace(",", ""), 10)));
});

test("a board that is removed or replaced is skipped, and the others keep the release", async () => {
  const fleet = await RolloutFleet.of(2);
  await fleet.add("b2");
  fleet.unplug("b1");
  await fleet.start({ waves: [100], watchMs: 20_000 });
  await fleet.clock.advance(10_000);
  expect(rolloutText(await fleet.newest())).toContain("It waits for b1.");
  await fleet.settle(fleet.gateway.remove("b1"));
  await fleet.until("watching");
  await fleet.add("b2");
  expect(await fleet.until("done")).toMatchObject({
    waves: [{ updated: 1, skipped: 2 }],
    problems: [
      { device: "b1", problem: expect.stringContaining("was removed") },
      { device: "b2", problem: expect.stringContaining("was replaced") },
    ],
  });
  expect(fleet.versions).toEqual([NEW, OLD]);
  await fleet.steer("revert");
  expect(await fleet.until("reverted")).toMatchObject({ waves: [{ reverted: 1, skipped: 2 }] });
});

test("a board that replaces a dead one does not get the release that was waiting for that", async () => {
  const fleet = await RolloutFleet.of(1);
  await fleet.add("b1");
  fleet.unplug("b1");
  await fleet.start({ waves: [100] });
  await fleet.clock.advance(5000);
  await fleet.add("b1");
  expect(await fleet.until("done")).toMatchObject({ waves: [{ updated: 1, skipped: 1 }] });
  await fleet.clock.advance(10_000);
  expect(fleet.versions).toEqual([NEW, OLD]);
});

test("a revert is refused while a later rollout's release runs, and names that rollout", async () => {
  const fleet = await RolloutFleet.of(1);
  for (const request of [{}, { release: await fleet.release(2, "1.4.0") }]) {
    await fleet.start(request);
    await fleet.until("done");
  }
  await expect(fleet.steer("revert", 1)).rejects.toThrow(
    "b0 runs updated 1.4.0 by now. Revert rollout 2 first.",
  );
  await fleet.steer("revert", 2);
  await fleet.until("reverted");
  expect(await fleet.steer("revert", 1)).toMatchObject({ state: "reverting" });
});

test("the gateway finds the source line of a trap from the release that ran, although it is rolled back", async () => {
  const fleet = await RolloutFleet.of(1);
  const later = await fleet.release(2, "1.2.0");
  fleet.dial = (_id, isNew) => (isNew ? DIAL.traps : DIAL.well);
  for (const request of [{}, { release: later }]) {
    await fleet.start(request);
    await fleet.until("reverted");
  }
  await fleet.clock.advance(20_000);
  const crashes = fleet.gateway.restarts({ device: "b0" }).filter(({ crash }) => crash !== undefined);
  expect(crashes.map(({ version, text }) => `${version}: ${text}`)).toEqual(
    ["1.2.0", NEW].map(
      (version) =>
        `${version}: The app had a runtime error at app.ts:28, in tick(): a throw, a null or an index out of range.`,
    ),
  );
});

test("nothing is sent before the owner's hours, and waiting for them uses no patience up", async () => {
  const fleet = await RolloutFleet.of(1);
  const inMinutes = (minutes: number) =>
    new Date(fleet.clock.wallMs() + minutes * 60_000).toISOString().slice(11, 16);
  const hours = { from: inMinutes(1), to: inMinutes(5), zone: "UTC" };
  await fleet.start({ hours, patienceMs: 5000 });
  await fleet.clock.advance(10_000);
  expect(await fleet.newest()).toMatchObject({
    reason: `The rollout continues at ${hours.from} (UTC).`,
    waves: [{ untouched: 1 }],
  });
  await fleet.until("done");
});

test("the pool prepares a release, and its refusals keep their codes", async () => {
  const tools = releaseTools();
  expect(await tools.prepare(await releaseOf(3), "pico")).toMatchObject({ board: "pico", sequence: 3 });
  await expect(tools.read(flipped(FILE, 200))).rejects.toMatchObject({ code: "UPDATE_SIGNATURE" });
});

test("a rollout's progress is published once for each change, and its list is retained also after a restart", async () => {
  const fleet = await RolloutFleet.of(1);
  const heard = await listenTo(fleet);
  await fleet.start({ watchMs: 15_000 });
  const done = await fleet.until("done");
  await fleet.clock.advance(25_000);
  const changes = heard("bridge/rollout-change");
  expect(changes[0]).toMatchObject({ type: "rollout", rollout: { id: 1, state: "updating" } });
  expect(changes.at(-1)).toEqual({ type: "rollout", offset: -1, rollout: done });
  expect(new Set(changes.map((one) => JSON.stringify(one))).size).toBe(changes.length);
  await fleet.cutGatewayPower();
  const later = await listenTo(fleet);
  await fleet.clock.advance(15_000);
  expect([later("bridge/rollouts"), later("bridge/rollout-change")]).toEqual([[[done]], []]);
});
