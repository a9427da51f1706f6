// @module-tag hunt
// @module-tag release
/** Faults that the simulated years have found, and that no single module shows. */

import { expect, test } from "vitest";
import type { SiteDevice } from "../../host/exports/testing.ts";
import type { SimulatedNode } from "../../host/simulation/tools/site/node.ts";
import { replaceBoard, updateFirmware } from "../support/installations/events.ts";
import { DAY, HOUR, MINUTE } from "../support/installations/time.ts";
import { byTier, IS_HUNT } from "../support/tier.ts";
import { timeoutFor } from "../support/timeout.ts";
import { rig, setClock } from "./one-board.ts";

test("an alert without receivers is not raised again after a crash in its first second", async () => {
  const { site, bridge, pass, restart } = await rig("cold-chain", "freezer");
  await site.configure({ "alerts.receivers": [] });
  await restart();
  await pass(11_000);
  bridge.publish("zigbee2mqtt/floor", '{"water_leak":true}');
  await pass(1000);
  const shown = () =>
    site.gateway.alerts().flatMap(({ code, raisedMs }) => (code === "WATER_LEAK" ? [raisedMs] : []));
  const before = shown();
  expect(before).toHaveLength(1);
  await restart();
  await pass(MINUTE);
  expect(shown()).toEqual(before);
});

test("a state that the log had to refuse is asked for again", async () => {
  const { site, board, node, pass } = await rig("cold-chain", "freezer");
  // A board that has just connected is soon asked for a sign of life anyway.
  await pass(2 * HOUR + 1100);
  board.parts.door.isPressed = true;
  setClock(node, HOUR);
  await pass(20_000);
  expect(site.gateway.errors().map(({ code }) => code)).toContain("QUEUE_FULL");
  expect((await site.request("shadow/get", { device: "freezer" })).reported.doorOpen).toBe(true);
});

test("a clock that was briefly ahead blames no board, shifts no hour, and is no news after a start in 1970", async () => {
  const { life, site, node, pass, restart, told } = await rig("cold-chain", "freezer");
  await pass(35 * MINUTE);
  setClock(node, 20 * MINUTE);
  await pass(43 * MINUTE);
  setClock(node, 0);
  await pass(2 * HOUR);
  const before = told("CLOCK_SET");
  await restart(MINUTE - life.nowMs);
  await pass(HOUR);
  expect(told("CLOCK_DRIFT")).toEqual([]);
  expect(told("CLOCK_SET")).toEqual(before);
  const span = { fromMs: life.startMs, toMs: life.startMs + 2 * HOUR, limit: 10 };
  const hours = site.gateway.history({
    ...span,
    device: "freezer",
    metric: "temperature",
    resolution: "hour",
  });
  expect(hours.map(({ count }) => count)).toEqual([12, 12]);
});

test("a wrong clock does not bring the alert of a stopped rollout back", async () => {
  const { life, example, board, node, pass, restart, told } = await rig("energy", "water");
  const cutPower = example.fault("power cut", { at: board });
  life.simulation.after("8m", () => cutPower(true));
  await example.life.play(updateFirmware(example, board));
  await pass(HOUR / 2);
  cutPower(false);
  await pass(HOUR / 2);
  expect(told("ROLLOUT_STOPPED")).toHaveLength(1);
  for (const offMs of [DAY, 0]) {
    setClock(node, offMs);
    await pass(10 * MINUTE);
  }
  await restart(MINUTE - life.nowMs);
  await pass(10 * MINUTE);
  setClock(node, 0);
  await pass(10 * MINUTE);
  expect(told("ROLLOUT_STOPPED")).toHaveLength(1);
});

test("expressions know an unchanged state after a start in 1970", async () => {
  const { life, site, pass, restart, told } = await rig("cold-chain", "freezer");
  site.addZigbeeSensor("floor", () => ({ water_leak: false }));
  await pass(MINUTE);
  await restart(MINUTE - life.nowMs);
  await pass(20 * MINUTE);
  expect(told("VALUE_UNKNOWN")).toEqual([]);
});

// test/host/gateway/site/late-copies.test.ts has the short form.
test.runIf(IS_HUNT)(
  "a new node shows the newest value, in whichever order it copies the logs",
  {
    timeout: timeoutFor(3, 60_000),
  },
  async () => {
    const { example, site, board, pass } = await rig("irrigation", "pump", 3);
    for (let round = 0; round < 3; round += 1) {
      await (round === 0 ? pass(HOUR / 2) : example.life.play(replaceBoard(example, board)));
      await pass(10 * MINUTE);
      const node = site.ownerOf("pump") as SimulatedNode;
      node.kill({ hasPower: false });
      await pass(HOUR / 2);
      await node.replace();
      await pass(MINUTE);
      const shown = site.nodes.map(({ gateway }) => gateway.device("pump")?.metrics);
      expect(shown).toEqual([shown[0], shown[0], shown[0]]);
      await pass(HOUR / 2);
    }
  },
);

/** An automation has switched the pump on a minute ago. */
async function runningPump() {
  const parts = await rig("irrigation", "pump", byTier({ short: 1, hunt: 3 }));
  const { site, board, pass } = parts;
  const steps = [
    { set: { running: true } },
    { waitSeconds: 1200 },
    { set: { running: false }, always: true },
  ];
  await site.configure({ automations: [{ name: "water", device: "pump", at: ["14:05"], steps }] });
  await parts.life.simulation.until(() => board.parts.relay.isOn, "5m");
  await pass(MINUTE);
  expect(board.parts.relay.isOn).toBe(true);
  return parts;
}

test("the example's pump reports that it is off when its output has tripped", async () => {
  const { site, board, pass, told } = await rig("irrigation", "pump");
  board.parts.relay.onChange = (isOn) => (board.parts.meter.hertz = isOn ? 0.1 : 0);
  for (const running of [true, false, true]) {
    await site.request("shadow/set", { device: "pump", desired: { running } });
    await pass((running ? 22 : 2) * MINUTE);
  }
  expect((await site.request("shadow/get", { device: "pump" })).reported.running).toBe(false);
  expect([board.parts.relay.isOn, told("CONDITION")]).toEqual([false, []]);
});

test("people hear when a pump that could not be reached has been switched off", async () => {
  const { site, board, pass, told } = await runningPump();
  const reconnect = site.inject("network outage", { at: board });
  await pass(25 * MINUTE);
  expect(told("AUTOMATION_FAILED").at(-1)).toContain("has not succeeded yet");
  expect(told("OUTPUT_DIFFERS")).toEqual([]);
  reconnect();
  await pass(2 * MINUTE);
  expect(told("AUTOMATION_FAILED").at(-1)).toContain("has succeeded late");
});

test.each([
  { cut: "short", minutes: 5, hasTime: true, code: "OUTPUT_UNCERTAIN", alert: "(pump) is off" },
  { cut: "long", minutes: 30, hasTime: true, code: "AUTOMATION_FAILED", alert: "is late" },
  { cut: "of unknown length", minutes: 5, hasTime: false, code: "AUTOMATION_FAILED", alert: "was cut short" },
])("a pump stays off after a power cut that was $cut", async ({ minutes, hasTime, code, alert }) => {
  const { life, site, board, pass, told } = await runningPump();
  const restorePower = site.inject("power cut");
  await pass(minutes * MINUTE);
  for (const node of hasTime ? [] : site.nodes) setClock(node, MINUTE - life.nowMs);
  restorePower();
  life.simulation.always("the pump is off", () => !board.parts.relay.isOn);
  await pass(3 * MINUTE);
  expect(told(code).join()).toContain(alert);
  if (hasTime) expect([...told("AUTOMATION_FAILED"), ...told("OUTPUT_UNCERTAIN")]).toHaveLength(1);
  expect(told("OUTPUT_DIFFERS")).toEqual([]);
});

test("a change of one setting does not bring back a desired value that a lost node had changed", async () => {
  const { site, pass } = await rig("irrigation", "pump", 3);
  const set = async (desired: Record<string, boolean | number>) => {
    await site.request("shadow/set", { device: "pump", desired }, site.ownerOf("pump"));
    await pass(1000);
  };
  const owner = site.ownerOf("pump") as SimulatedNode;
  const allowOtherNodes = site.lan.cut((...ends) => ends.includes("pump") && !ends.includes(owner.address));
  await pass(MINUTE);
  await set({ running: true });
  site.inject("partition", { at: owner });
  await set({ running: false });
  site.inject("network outage", { at: owner });
  allowOtherNodes();
  await pass(MINUTE);
  const reported = async () => (await site.request("shadow/get", { device: "pump" })).reported;
  expect(await reported()).toMatchObject({ running: false });
  await set({ limitMinutes: 25 });
  expect(await reported()).toEqual({ running: false, limitMinutes: 25 });
});

test("a calm shop wakes nobody, and a plug lost just before a restart and a leak each wake it once", async () => {
  const { life, site, board, pass, restart, told } = await rig("cold-chain", "freezer-1");
  board.parts.probe.celsius = -20;
  const floor = { water_leak: false };
  const sensor = site.addZigbeeSensor("floor", () => floor);
  site.addZigbeeSensor("store-room", () => ({ temperature: 18, humidity: 50 }));
  site.addTasmotaPlug("ice-maker");
  const plug = site.addTasmotaPlug("boiler", { watts: 100, reportsEvery: "15m" });
  const begin = ({ id }: SiteDevice, code: string) =>
    life.ledger.begin({
      site: "home",
      device: id,
      what: code,
      duty: { codes: [code], withinMs: 6 * MINUTE, to: ["site"] },
    });
  await pass(HOUR);
  expect(site.notifications).toEqual([]);
  begin(plug, "DEVICE_SILENT");
  site.inject("power cut", { at: plug });
  await pass(30_000);
  await restart();
  await pass(5 * MINUTE);
  expect(told("DEVICE_SILENT")).toHaveLength(1);
  begin(sensor, "WATER_LEAK");
  floor.water_leak = true;
  sensor.report();
  await pass(35 * MINUTE);
  life.ledger.judge();
  expect([life.ledger.failures, life.ledger.counts.incidents]).toEqual([[], 2]);
  expect(site.notifications.map(({ update }) => update)).toEqual([undefined, undefined, "reminder"]);
});
