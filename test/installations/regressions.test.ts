// @module-tag long
/** Short forms of the faults that the simulated years have found. */

import { expect, test } from "vitest";
import { finish } from "../../host/core/steps.ts";
import { conditionsOf } from "../../host/fleet/alerts/conditions.ts";
import { counterIncreases } from "../../host/gateway/features/consumption/counter.ts";
import { Pace } from "../../host/gateway/features/consumption/pace.ts";
import { findUnsafeSteps } from "../../host/server/unsafe-steps.ts";
import type { SimulatedNode } from "../../host/simulation/node.ts";
import { replaceBoard, updateFirmware } from "../support/installations/events.ts";
import { DAY, HOUR, MINUTE } from "../support/installations/time.ts";
import { timeoutFor } from "../support/timeout.ts";
import { rig, setClock } from "./one-board.ts";

test("a sleeper without a last will is not called silent after a restart of the gateway", async () => {
  const { pass, restart, told } = await rig("irrigation", "soil");
  await pass(3 * HOUR);
  await restart();
  await pass(HOUR);
  expect(told("DEVICE_SILENT")).toEqual([]);
});

test.each([false, true])(
  "a sleeper's outage soon after a start does not hide its next one, with a restart between: %s",
  async (restarts) => {
    const { site, board, pass, restart, told } = await rig("irrigation", "soil");
    await pass(3 * HOUR);
    await restart();
    await pass(30 * MINUTE);
    site.inject("power cut", { at: board, for: "160m" });
    await pass(225 * MINUTE);
    site.inject("power cut", { at: board });
    if (restarts) await restart();
    await pass(80 * MINUTE);
    expect(told("DEVICE_SILENT")).toHaveLength(2);
  },
);

test("a sleeper that wakes just when it is asked for a sign of life is not taken to stay awake", async () => {
  const { site, pass, told } = await rig("irrigation", "soil");
  await pass(3 * HOUR);
  // The gateway returns five minutes before the board wakes, and asks after that time.
  site.inject("power cut", { for: "114m" });
  await pass(150 * MINUTE);
  expect(told("DEVICE_SILENT")).toEqual([]);
});

test("a dead sensor is missed although its gateway restarts more often than the sensor must report", async () => {
  const { bridge, pass, restart, told } = await rig("cold-chain", "freezer");
  bridge.publish("zigbee2mqtt/floor/availability", "online", { retain: true });
  bridge.publish("zigbee2mqtt/floor", { water_leak: false, battery: 90 });
  await pass(MINUTE);
  for (let hours = 6; hours <= 30; hours += 6) {
    await restart();
    await pass(6 * HOUR);
    expect(told("DEVICE_SILENT"), `after ${hours} hours`).toHaveLength(hours < 30 ? 0 : 1);
  }
});

test("the time in which no gateway listened does not make a sensor silent", async () => {
  const { site, bridge, pass, restart, told } = await rig("cold-chain", "freezer");
  bridge.publish("zigbee2mqtt/floor", '{"water_leak":false,"battery":90}');
  await pass(MINUTE);
  const restorePower = site.inject("power cut");
  await pass(2 * DAY);
  restorePower();
  await pass(HOUR);
  await restart();
  await pass(20 * HOUR);
  expect(told("DEVICE_SILENT")).toEqual([]);
  await pass(6 * HOUR);
  expect(told("DEVICE_SILENT")).toHaveLength(1);
});

test.each(["valve", "pump"])(
  "a %s that dies together with its gateway is missed within minutes",
  async (app) => {
    const { site, board, pass, restart, told } = await rig("irrigation", app);
    await pass(HOUR);
    await restart();
    site.inject("power cut", { at: board });
    await pass(7 * MINUTE);
    expect(told("DEVICE_SILENT")).toHaveLength(1);
  },
);

test.each([0, 1])("a partition of node %i does not explain a last will that comes later", async (at) => {
  const { site, board, pass, told } = await rig("irrigation", "valve-1", 3);
  await pass(3 * HOUR);
  site.inject("partition", { at: site.nodes[at] });
  await pass(4 * MINUTE);
  site.inject("network outage", { at: board });
  await pass(6 * MINUTE);
  expect(told("DEVICE_SILENT")).toHaveLength(1);
});

test("a valve that hangs after idle days, without a last will, is missed within 90 minutes", async () => {
  const { board, pass, told } = await rig("irrigation", "valve");
  await pass(5 * DAY);
  expect(told("DEVICE_SILENT")).toEqual([]);
  // Its radio keeps the connection alive.
  board.virtual.powerCut();
  await pass(90 * MINUTE);
  expect(told("DEVICE_SILENT")).toHaveLength(1);
});

test("an idle valve that has missed a question is asked again", async () => {
  const { site, board, pass, told } = await rig("irrigation", "valve");
  await pass(HOUR);
  const { receive } = board.virtual;
  board.virtual.receive = () => undefined;
  while (site.gateway.device("valve")?.state === "online") await pass(10_000);
  board.virtual.receive = receive;
  await pass(10 * MINUTE);
  expect([site.gateway.device("valve")?.state, told("DEVICE_SILENT")]).toEqual(["online", []]);
});

test("nobody hears of a single copy at the moment when a partition ends", async () => {
  const { site, pass, told } = await rig("irrigation", "pump", 3);
  for (const node of site.nodes) {
    site.inject("partition", { at: node, for: "10m" });
    await pass(20 * MINUTE);
  }
  expect(told("BOX_GONE")).toHaveLength(3);
  expect(told("ONE_COPY")).toEqual([]);
});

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

test("a metric that returns to its slower pace is not stale", async () => {
  const { board, pass, told } = await rig("irrigation", "pump");
  for (const hertz of [0, 0.1, 0]) {
    board.parts.meter.hertz = hertz;
    await pass(70 * MINUTE);
  }
  expect(told("READING_STALE")).toEqual([]);
});

test.each([0, 10, 20])(
  "a probe that dies during a power cut is missed after three readings, with %i minutes in 1970",
  async (minutes) => {
    const { life, site, board, node, pass, told } = await rig("cold-chain", "freezer");
    await pass(2 * HOUR);
    const restorePower = site.inject("power cut");
    await pass(HOUR / 2);
    board.unplug(board.parts.probe);
    if (minutes > 0) setClock(node, MINUTE - life.nowMs);
    restorePower();
    await pass(minutes * MINUTE);
    setClock(node, 0);
    await pass((20 - minutes) * MINUTE);
    expect(told("READING_STALE")).toHaveLength(1);
  },
);

test("a restart of the gateway does not restart the wait for a dead probe", async () => {
  const { board, pass, restart, told } = await rig("cold-chain", "freezer");
  await pass(2 * HOUR);
  board.unplug(board.parts.probe);
  await pass(9 * MINUTE);
  await restart();
  await pass(9 * MINUTE);
  expect(told("READING_STALE")).toHaveLength(1);
});

test("head office does not hurry to announce a long breach that has ended", () => {
  const isUrgent = (more: object) => {
    const alert = { id: "warm", code: "THRESHOLD", severity: "critical", message: "", raisedMs: 0, ...more };
    return conditionsOf(Object({ site: "north", group: "warm", foundMs: 0, alert }), [])[0]?.[1].isUrgent;
  };
  expect([{}, { endedMs: 500 }, { endedMs: HOUR }].map(isUrgent)).toEqual([true, true, false]);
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

test("a restart does not announce a step of the clock again", async () => {
  const { site, node, pass, restart, told } = await rig("cold-chain", "freezer");
  await pass(HOUR / 2);
  setClock(node, HOUR);
  await pass(HOUR / 2);
  await restart(HOUR);
  await pass(10 * MINUTE);
  expect(told("CLOCK_SET")).toHaveLength(1);
  expect(site.gateway.alerts().filter(({ code }) => code === "CLOCK_SET")).toMatchObject([
    { state: "raised" },
  ]);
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

test("a sum is not called unknown at the moment when its meter returns", async () => {
  const { site, pass, told } = await rig("energy", "water");
  await site.request("device/note", { device: "flat-1", tags: ["tenant"] });
  await pass(HOUR / 2);
  site.inject("network outage", { at: "flat-1", for: "90m" });
  await pass(90 * MINUTE);
  await pass(10 * MINUTE);
  expect(told("MODBUS_SILENT")).toHaveLength(1);
  expect(told("VALUE_UNKNOWN")).toEqual([]);
});

test("a node whose timers were held up does not think that it has lost its majority", async () => {
  const { site, pass } = await rig("irrigation", "pump", 3);
  site.inject("freeze", { for: "15m" });
  await pass(HOUR);
  expect(site.gateway.alerts().map(({ code }) => code)).not.toContain("NO_MAJORITY");
});

test("a new node shows the newest value, in whichever order it copies the logs", {
  timeout: timeoutFor(3, 60_000),
}, async () => {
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
});

test("the descriptions of a device do not pile up in a log that is copied from node to node", async () => {
  const { site, pass } = await rig("irrigation", "pump", 3);
  const rounds = [...site.nodes, ...site.nodes, ...site.nodes, ...site.nodes];
  for (const node of rounds) {
    node.kill({ hasPower: false });
    await node.replace();
    await pass(16 * MINUTE);
  }
  const log = Buffer.from(
    (rounds.at(-1) as SimulatedNode).storage.disk.peek("log/0000000000000000.segment"),
  ).toString("latin1");
  const count = log.split('"helloBoot"').length - 1;
  expect(count).toBeGreaterThan(0);
  expect(count).toBeLessThanOrEqual(2 * rounds.length);
});

/** An automation has switched the pump on a minute ago. */
async function runningPump() {
  const parts = await rig("irrigation", "pump", 3);
  const { life, site, board, pass } = parts;
  const steps = [
    { set: { running: true } },
    { waitSeconds: 1200 },
    { set: { running: false }, always: true },
  ];
  await site.configure({ automations: [{ name: "water", device: "pump", at: ["15:00"], steps }] });
  await life.play(life.untilHour([15], 1000));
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

test.each([
  ["a misread value", (hour: number) => (hour === 60 ? 1000 : 0), 99],
  ["a busy hour", (hour: number) => (hour >= 90 ? 65 : 0), 164],
])("%s is not taken for the return of a meter that was replaced", (_, extraAt, total) => {
  const samples = Array.from({ length: 100 }, (_, hour) => ({
    timeMs: hour * HOUR,
    value: (hour < 30 ? 100 + hour : hour - 29) + extraAt(hour),
  }));
  const increases = finish(
    counterIncreases(samples, {
      pace: finish(Pace.of(samples, false)),
      wrapsAt: undefined,
      dayStartOf: () => 0,
    }),
  );
  expect(increases.reduce((sum, { amount }) => sum + amount, 0)).toBe(total);
});

test("a new meter's misread values are left out, whatever the old meter showed", () => {
  const wrong = [];
  for (const oldHours of [50, 200, 600, 1500, 2200, 2500, 2700, 5000])
    for (const afterHours of [6, 30, 100, 220, 450]) {
      const samples = Array.from({ length: oldHours + 700 }, (_, hour) => ({
        timeMs: hour * HOUR,
        value:
          0.4 * (hour < oldHours ? hour : hour - oldHours + 1) + (hour === oldHours + afterHours ? 1000 : 0),
      }));
      const facts = { pace: finish(Pace.of(samples, false)), wrapsAt: undefined, dayStartOf: () => 0 };
      const total = finish(counterIncreases(samples, facts)).reduce((sum, { amount }) => sum + amount, 0);
      if (Math.abs(total - 0.4 * (samples.length - 1)) > 1e-6) wrong.push([oldHours, afterHours].join());
    }
  expect(wrong).toEqual([]);
});

test("a second new meter that overtakes the first within an hour loses nothing, and is marked", () => {
  const valueAt = (hour: number) => (hour < 18 ? hour : hour < 20 ? hour - 18 : hour + 5);
  const samples = Array.from({ length: 40 }, (_, hour) => ({ timeMs: hour * HOUR, value: valueAt(hour) }));
  const facts = { pace: finish(Pace.of(samples, false)), wrapsAt: undefined, dayStartOf: () => 0 };
  const increases = finish(counterIncreases(samples, facts));
  expect(increases.reduce((sum, { amount }) => sum + amount, 0)).toBe(17 + 44);
  expect(increases.find(({ amount }) => amount === 24)?.isUncertain).toBe(true);
});

test("the doctor warns of a step that switches off without always", () => {
  const warnings = (last: object) =>
    findUnsafeSteps({
      automations: [
        { name: "water", device: "pump", steps: [{ set: { on: true } }, { waitSeconds: 60 }, last] },
      ],
    });
  expect(JSON.stringify(warnings({ set: { on: false } }))).toContain("step 3 sets on back");
  expect(warnings({ set: { on: false }, always: true })).toEqual([]);
  expect(warnings({ set: { on: false }, device: "lamp" })).toEqual([]);
});

test("a plug whose last will came just before a restart of the gateway is missed within minutes", async () => {
  const { site, pass, restart, told } = await rig("energy", "water");
  const plug = site.addTasmotaPlug("boiler", { watts: 100, reportsEvery: "15m" });
  await pass(3 * HOUR);
  site.inject("power cut", { at: plug });
  await pass(30_000);
  await restart();
  await pass(5 * MINUTE);
  expect(told("DEVICE_SILENT")).toHaveLength(1);
});

test("the leases of dead processes end soon after a power cut of all nodes, so that alerts go out", async () => {
  const { site, board, pass, told } = await rig("irrigation", "pump", 3);
  for (let round = 1; round <= 3; round += 1) {
    site.heartbeats?.wake(MINUTE);
    await pass(10 * MINUTE);
    site.inject("power cut", { for: "1m" });
    site.inject("power cut", { at: board, for: "9m" });
    await pass(8 * MINUTE);
    expect(told("DEVICE_SILENT")).toHaveLength(round);
    await pass(HOUR / 2);
  }
});

test("the forecast of a battery reports no error after a start in 1970", async () => {
  const { life, site, pass, restart } = await rig("irrigation", "soil");
  await pass(HOUR);
  await restart(MINUTE - life.nowMs);
  await pass(5 * MINUTE);
  expect(site.gateway.errors().map(({ code }) => code)).not.toContain("REQUEST_INVALID");
});
