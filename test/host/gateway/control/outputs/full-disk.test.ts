// @module-tag slow
/** What outputs do at the moments when a disk becomes full, and when it has room again. */
import { expect, test } from "vitest";
import { LEAK, OFF, ON, PLUG, rig, whenWet } from "../../../../support/outputs/plug-rig.ts";

test("an interlock acts at once on the very message that finds the disk full", async () => {
  const { site, plug, wet, set } = await rig({ interlocks: [LEAK] });
  await set(true);
  site.inject("full disk");
  await wet(true, 0.5);
  expect(plug.isOn).toBe(false);
});

test("an interlock stays engaged when the disk has room again, and its cause is not stored yet", async () => {
  const { site, plug, wet, heat, set } = await rig({ interlocks: [LEAK] });
  await set(true);
  site.inject("full disk", { for: "200s" });
  await heat(1, 150);
  await wet(true);
  site.inject("network outage", { at: "room", for: "2m" });
  await site.pass(100);
  expect(plug.isOn).toBe(false);
});

test("reports that have waited for a full disk do not switch again when they are stored", async () => {
  const { site, plug, wet, heat, set } = await rig({ interlocks: [LEAK] });
  await set(true);
  site.inject("full disk", { for: "200s" });
  await heat(1, 2);
  await wet(true, 150);
  await wet(false, 10);
  site.inject("network outage", { at: "room", for: "2m" });
  await site.pass(100);
  expect(plug.isOn).toBe(true);
});

test.each([false, true])("a run undoes a later press only for a new leak: %s", async (isNewLeak) => {
  const { site, plug, wet, heat, set } = await rig(whenWet(OFF));
  await set(true);
  site.inject("full disk", { for: "200s" });
  await heat(1, 150);
  await wet(true, 10);
  expect(plug.isOn).toBe(false);
  plug.press();
  await site.pass(60);
  if (isNewLeak) for (const isWet of [false, true]) await wet(isWet, 2);
  await site.pass(60);
  expect(plug.isOn).toBe(!isNewLeak);
});

test("an older value does not wipe out the knob of a board that returns during a full disk", async () => {
  const { site, heat } = await rig();
  type Parts = { knob: { isPressed: boolean } };
  const { knob } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
  await site.pass(5);
  site.inject("network outage", { at: "pump", for: "5m" });
  await site.settle(site.request("shadow/set", { device: "pump", desired: { target: 3 } }));
  site.inject("full disk", { for: "7m" });
  await heat(1, 10);
  knob.isPressed = true;
  await site.pass(0.1);
  knob.isPressed = false;
  await site.pass(540);
  expect(site.gateway.outputs("pump")).toMatchObject([{ reported: 1, decision: { source: "device" } }]);
});

test("older firmware, which cannot report without a session, gets only an off during a full disk", async () => {
  const { site, heat } = await rig();
  const board = site.board("pump", { minor: 17 });
  Object.assign(board.reported, { target: 0, running: true });
  await site.pass(5);
  board.disconnect();
  await site.settle(site.request("shadow/set", { device: "pump", desired: { target: 3, running: false } }));
  site.inject("full disk");
  await heat(1, 60);
  const sent: unknown[] = [];
  board.onDesired = ({ entries }) => void sent.push(entries);
  board.connect();
  await site.pass(10);
  expect(sent[0]).toEqual([{ key: "running", value: false }]);
});

// The stamps that were reserved before last for at least 15 s. A value other than false is refused after that.
test.each([0, 12])(
  "a value that finds the disk full for %i s is acknowledged, and outlasts a crash",
  async (seconds) => {
    const { site, plug, heat, set } = await rig();
    await set(false);
    await site.pass(5);
    const makeRoom = site.inject("full disk");
    if (seconds > 0) await heat(1, seconds);
    await set(true);
    expect(plug.isOn).toBe(true);
    site.inject("power cut", { at: site.node, for: "2s" });
    makeRoom();
    await site.pass(60);
    expect([plug.isOn, site.gateway.outputs(PLUG)[0]?.decision.value]).toEqual([true, true]);
  },
);

test("a run starts although the disk is full, goes on after a crash, and repeats no step", async () => {
  const steps = [ON, { publish: "out/first" }, { waitSeconds: 60 }, OFF, { publish: "out/last" }];
  const { site, plug, wet, heat, run } = await rig(whenWet(...steps));
  const published: string[] = [];
  site.onPublished = (topic) => topic.startsWith("out/") && published.push(topic);
  const makeRoom = site.inject("full disk");
  await heat(1, 20);
  await wet(true, 10);
  expect([plug.isOn, published]).toEqual([true, ["out/first"]]);
  site.inject("power cut", { at: site.node, for: "2s" });
  makeRoom();
  await site.pass(70);
  site.cutPower(1);
  await site.pass(60);
  expect([plug.isOn, published, (await run())?.outcome]).toEqual([false, ["out/first", "out/last"], "done"]);
});

type Relay = { button: { isPressed: boolean }; relay: { isOn: boolean } };

test("an interlock sees the state of a board that has connected while the disk is full", async () => {
  const { site, plug, heat, set } = await rig({ interlocks: [{ ...LEAK, while: 'device("pump").running' }] });
  const { button } = (await site.addBoard<Relay>("pump", "test/fixtures/judged-relay/app.ts")).parts;
  await site.pass(5);
  await set(true);
  site.inject("full disk");
  await heat(1, 60);
  site.inject("power cut", { at: "pump", for: "5s" });
  await site.pass(60);
  expect(plug.isOn).toBe(true);
  button.isPressed = true;
  await site.pass(0.1);
  button.isPressed = false;
  await site.pass(0.5);
  expect(plug.isOn).toBe(false);
});

test.each([false, true])(
  "a board that restarts during a full disk gets its value again, also if a request waits: %s",
  async (isWaiting) => {
    const { site, heat, alerts } = await rig();
    const { relay } = (await site.addBoard<Relay>("pump", "test/fixtures/judged-relay/app.ts")).parts;
    const switchOn = () => site.request("shadow/set", { device: "pump", desired: { running: true } });
    await site.pass(5);
    await site.settle(switchOn());
    await site.pass(5);
    site.inject("full disk", { for: "200s" });
    const request = isWaiting ? switchOn() : undefined;
    await heat(1, 60);
    site.inject("power cut", { at: "pump", for: "5s" });
    await site.pass(15);
    expect([relay.isOn, site.gateway.outputs("pump")[0]?.status]).toEqual([true, "confirmed"]);
    await site.pass(200);
    await request;
    expect([relay.isOn, alerts()]).toEqual([true, []]);
    expect(site.gateway.errors().map(({ code }) => code)).not.toContain("CLOCK_DRIFT");
  },
);
