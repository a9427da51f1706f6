// @module-tag own-process
/** The controls of a device's values, its shadow, and its commands. */
import "../../support/page/window.ts";
import { describe, expect, test } from "vitest";
import { Commands, PastCommands } from "../../../host/ui/controls/commands.tsx";
import { Control, Controls } from "../../../host/ui/controls/control.tsx";
import { limitsText, stepped } from "../../../host/ui/controls/range.ts";
import { Replacement } from "../../../host/ui/controls/replacement.tsx";
import { Shadow } from "../../../host/ui/controls/shadow.tsx";
import { Trips } from "../../../host/ui/controls/trips.tsx";
import { ValueInput } from "../../../host/ui/controls/value-input.tsx";
import { Group } from "../../../host/ui/pages/devices/group.tsx";
import {
  all,
  attributes,
  click,
  control,
  fill,
  find,
  fire,
  has,
  lacks,
  offered,
  shows,
} from "../../support/page/screen.ts";
import { ADAPTER_BOOT, device, given, inFleet, logInAs, setStore, show } from "../../support/page/view.ts";
import {
  Answer,
  browser,
  hold,
  isReadEvery,
  NOW_MS,
  pass,
  reads,
  refusal,
  SECOND,
  serve,
  server,
  unreachable,
  writes,
} from "../../support/page/window.ts";

const SHADOW = "api/devices/a/shadow";
const shadowOf = (more: object = {}) => ({
  device: "a",
  desired: {},
  reported: { fan: false },
  delta: {},
  version: 2,
  reportedVersion: 1,
  ...more,
});

describe("a value's input", () => {
  const sent: unknown[] = [];
  const input = (props: object) => {
    sent.length = 0;
    return show(ValueInput, {
      label: "Goal",
      text: "5 °C",
      unit: "",
      set: (value: unknown) => sent.push(value),
      ...props,
    });
  };

  test.each([
    [5, 1, {}, 6],
    [5, -1, { max: 9 }, 4],
    [0, 1, { min: 0, max: 2 }, 1],
    [0, 1, { min: 0, max: 1 }, 0.01],
    [5, 1, { min: 5, max: 6 }, 5.01],
    [1, 1, { min: 0.5, max: 500 }, 1.1],
    [0.2, 1, { step: 0.1 }, 0.3],
    [9, 1, { max: 9.5 }, 9.5],
    [0, -1, { min: -0.5 }, -0.5],
  ] as const)("steps from %d by %d within %j to %d", (value, direction, range, result) => {
    expect(stepped(value, direction, range)).toBe(result);
  });

  test("keeps a number as a draft until it is set", async () => {
    await input({ reported: 5, unit: "°C", min: 0, max: 9 });
    shows("[−] {5} °C [+] [Set]");
    await click("Raise Goal");
    shows("[−] {6} °C [+] (primary)[Set] This is not sent yet. The device reports 5 °C. [Cancel]");
    await fire(control("Goal"), "keydown", { key: "a" });
    await click("Set Goal");
    for (const text of ["0", "9"]) {
      await fill({ Goal: text });
      await click("Set Goal");
    }
    expect(sent).toEqual([6, 0, 9]);
    await click("Lower Goal");
    has("{4}");
    await fire(control("Goal"), "keydown", { key: "Escape" });
    shows("[−] {5} °C [+] [Set]");
  });

  test.each([
    ["9.1", "from 0 to 9"],
    ["-1", "from 0 to 9"],
    ["4,5 l", "such as 4.5, without a unit"],
  ])("refuses %s", async (text, advice) => {
    await input({ reported: 5, min: 0, max: 9 });
    await fill({ Goal: text });
    await click("Set Goal");
    has(`(invalid){${text}} [+] (primary)[Set] (bad) Enter a number ${advice}.`);
    await click("Cancel the change of Goal");
    expect([sent, control("Goal").value]).toEqual([[], "5"]);
    expect([limitsText({ max: 9 }), limitsText({ min: 1 })]).toEqual(["of at most 9", "of at least 1"]);
  });

  test("offers choices as a list, sends a text as it is, and steps up from nothing", async () => {
    await input({ reported: "low", wanted: "off", choices: ["low", '"7"'] });
    shows("{off} [Set] The device reports 5 °C.");
    await fill({ Goal: '"7"' });
    await click("Set Goal");
    expect(sent).toEqual(['"7"']);
    await input({ reported: "x" });
    shows("{x} [Set]");
    for (const text of ["007", ""]) {
      await fill({ Goal: text });
      await click("Set Goal");
    }
    expect(sent).toEqual(["007"]);
    await input({ max: 3 });
    await click("Raise Goal");
    has("{1}");
  });
});

describe("a control", () => {
  const plug = { boot: ADAPTER_BOOT, states: [], commands: ["set"] };
  const fan = (shadow: object = {}, more: object = {}, range = {}) =>
    show(Control, { device: device("a", more), shadow: shadowOf(shadow), name: "fan", label: "Fan", range });
  const decided = (decision: object, more: object = {}) => {
    const output = {
      state: "fan",
      decision: { value: false, by: "night", atMs: NOW_MS, rank: "ordinary", ...decision },
      overruled: [],
      ...more,
    };
    serve({ "api/devices/a/outputs": { outputs: [{ state: "other" }, output] } });
  };

  test("shows what the device reports, while a change is pending and when it is confirmed", async () => {
    const answer = hold(`PATCH ${SHADOW}`);
    await fan({ reportedVersion: 2 });
    shows("[off]");
    await click("Fan");
    shows("[off] (warned) Pending: on");
    expect(writes()).toEqual([[`PATCH ${SHADOW}`, { desired: { fan: true } }]]);
    await answer({});
    shows("[off]");
    await fan({ reported: { fan: true } });
    shows("(on)[on] (good) Confirmed");
    expect(await isReadEvery(15 * SECOND, "outputs")).toBe(true);
  });

  test.each([
    [{ delta: { fan: true } }, {}, "[off] (warned) Pending: on"],
    [
      { delta: { fan: true }, reportedVersion: 2 },
      {},
      "[off] (bad) Not applied: the app keeps its own value",
    ],
    [{ delta: { fan: true }, reportedVersion: 2 }, plug, "[off] (warned) Pending: on"],
    [{ delta: { fan: true }, overruled: { fan: "x" } }, {}, "[off]"],
    [{ readOnly: ["fan"] }, {}, "(disabled)[off]"],
    [
      { reported: { fan: 1 }, delta: { fan: 2 } },
      {},
      "[−] {2} [+] [Set] The device reports 1. (warned) Pending: 2",
    ],
  ])("of the shadow %j and the device %j shows %s", async (shadow, more, expected) => {
    await fan(shadow, more);
    shows(expected);
  });

  test.each([
    ["COMMAND_REFUSED", "a refused set: It is locked.", "Refused: It is locked."],
    ["COMMAND_TIMEOUT", "No answer.", "Not confirmed: No answer."],
  ])("says after %s whether the change may have been made", async (code, message, status) => {
    serve({ "POST api/devices/a/commands": refusal(code, message) });
    await fan({}, plug);
    await click("Fan");
    shows(`[off] (bad) ${status}`);
  });

  test.each([
    [plug, {}, "POST"],
    [plug, { desired: { fan: true } }, "PATCH"],
    [{ ...plug, boot: 3 }, {}, "PATCH"],
    [{ ...plug, states: undefined }, {}, "PATCH"],
    [{ ...plug, commands: [] }, {}, "PATCH"],
  ])("reaches the device %j with the shadow %j by %s", async (more, shadow, method) => {
    await fan(shadow, more);
    await click("Fan");
    expect(writes()).toEqual([
      method === "POST"
        ? ["POST api/devices/a/commands", { name: "set", args: { fan: true } }]
        : [`PATCH ${SHADOW}`, { desired: { fan: true } }],
    ]);
  });

  test.each([
    ["QUEUE_FULL", true, 2],
    ["QUEUE_FULL", false, 1],
    ["INTERNAL", true, 1],
  ])("after %s falls back on a desired value only to switch off (%s)", async (code, isOn, count) => {
    serve({ "POST api/devices/a/commands": refusal(code, "No.") });
    await fan({ reported: { fan: isOn } }, plug);
    await click("Fan");
    expect(writes()).toHaveLength(count);
  });

  test.each(["interlock", "condition"])("sends nothing while a rule of the rank %s decides", async (rank) => {
    decided({ rank, source: rank === "interlock" ? "automation" : "person" });
    await fan();
    await click("Fan");
    shows("[off] (bad) Refused: night decides this. Held off by night at 12:00.");
    expect(writes()).toEqual([]);
  });

  test("says when the app has undone a change, and trusts a third-party device's confirmed output", async () => {
    decided({ source: "device" }, { status: "confirmed" });
    serve({ [`PATCH ${SHADOW}`]: {} });
    await fan();
    await click("Fan");
    shows("[off] (bad) Not applied: the app keeps its own value Set to off by night at 12:00.");
    await fan({ delta: { fan: true } }, plug);
    shows("[off] Set to off by night at 12:00.");
  });

  test("offers to keep a value against an automation for a time, and to end that", async () => {
    decided(
      { source: "person" },
      { overruled: [{ source: "automation", by: "dusk", value: true, atMs: NOW_MS }] },
    );
    serve({ [`PATCH ${SHADOW}`]: {}, "POST api/devices/a/outputs/override": refusal("X", "Not now.") });
    await fan();
    lacks("Keep it");
    await click("Fan");
    has("(on at 12:00). Keep it on for [10 min] [1 h] [8 h]");
    await click("10 min");
    await click("1 h");
    has("(bad) Not now.");
    serve({ "POST api/devices/a/outputs/override": {} });
    decided(
      { rank: "override", value: true, by: "ann" },
      { overruled: [{ source: "automation", by: "dusk", value: false, atMs: NOW_MS }] },
    );
    await click("8 h");
    expect(
      writes()
        .slice(1)
        .map(([, body]) => body),
    ).toEqual([600, 3600, 28_800].map((forSeconds) => ({ values: { fan: true }, forSeconds })));
    shows("Overridden to on by ann at 12:00. This overrules dusk (off at 12:00). [End the override]", ".why");
    await click("End the override");
    expect(writes()).toEqual([["POST api/devices/a/outputs/release", { states: ["fan"] }]]);
    await logInAs("viewer");
    shows("(disabled)[off]", "button");
  });

  test.each([
    [{ unit: "%" }, {}, "from 0 to 100"],
    [{ accepts: { min: 1, max: 5 } }, { min: 2 }, "from 1 to 5"],
    [{ accepts: { min: 1, max: 5 } }, { min: 2, max: 3 }, "from 2 to 3"],
  ])("of the state %j with the limits %j accepts numbers %s", async (state, range, limits) => {
    await fan({ reported: { fan: 2 } }, { states: [{ name: "fan", ...state }] }, range);
    await fill({ Fan: "101" });
    has(limits);
    await fan({ reported: { fan: 2 } }, {}, { choices: [101] });
    expect(offered("Fan")).toEqual(["101"]);
  });

  test("exists for each switch and settable value, and they share one request", async () => {
    const states = [
      { name: "leak", class: "moisture" },
      { name: "goal", isReadOnly: false },
    ];
    serve({
      [SHADOW]: shadowOf({
        reported: { pump: true, leak: true, goal: 5, level: 1, lock: true },
        readOnly: ["lock"],
      }),
    });
    await show(Controls, { device: device("a", { states }) });
    shows("Controls Goal [−] {5} [+] [Set] Pump (on)[on]");
    expect(reads("outputs")).toHaveLength(1);
    await given({ shadows: new Map([["a", shadowOf({ reported: { level: 1 } })]]) });
    shows("");
  });
});

describe("a shadow", () => {
  const SAVED = "The desired value of mode is saved as version 3; waiting for the device to report it.";

  test("shows what is desired beside what is reported, and saves against its version", async () => {
    await given({ devices: [device("a", { states: [{ name: "fan", label: "Blower" }] })] });
    serve({
      [SHADOW]: shadowOf({
        desired: { mode: "a", fan: false, old: 2, x: 1 },
        reported: { fan: false, mode: "b", rssi: 3 },
        delta: { mode: "a", x: 1 },
        readOnly: ["rssi", "x"],
      }),
    });
    await show(Shadow, { id: "a" });
    shows(`Shadow Key Desired Reported fan Blower {false} false mode {a} (warned) b differs
      old {2} – kept for a rollback rssi (disabled){} 3 x {1} (warned) – differs {} (disabled)[Add]`);
    const answer = hold(`PATCH ${SHADOW}`);
    await fill({ "Desired mode; empty removes it": "007" });
    await click("Save");
    has("Saving mode …");
    expect(server.requests.at(-1)).toMatchObject({
      body: { desired: { mode: "007" } },
      headers: { "if-match": '"2"' },
    });
    await answer(shadowOf({ version: 3, reported: { mode: "c" } }));
    shows(`Shadow Key Desired Reported mode {} c {} (disabled)[Add] ${SAVED}`);
  });

  test("keeps an event that has overtaken an answer", async () => {
    const [read, saved] = [hold(SHADOW), hold(`PATCH ${SHADOW}`)];
    await show(Shadow, { id: "a" });
    shows("Shadow Nothing is desired or reported yet. {} (disabled)[Add]");
    await fill({ "New desired value, as key=value": "=1" });
    await fire(find("form"), "submit");
    await fill({ "New desired value, as key=value": "m=1" });
    await click("Add");
    expect(writes()).toEqual([[`PATCH ${SHADOW}`, { desired: { m: 1 } }]]);
    await given({ shadows: new Map([["a", shadowOf({ version: 3, reported: { m: 1 } })]]) });
    await read(shadowOf());
    await saved(shadowOf({ version: 3 }));
    has("Reported m {} 1 {} (disabled)[Add]");
  });

  test("lets an operator settle a conflict, and shows a refusal", async () => {
    const conflicts = [{ key: "fan", writes: [{ gateway: "attic", value: true }, {}] }];
    serve({ [SHADOW]: shadowOf({ conflicts }), [`PATCH ${SHADOW}`]: refusal("STALE", "It has changed.") });
    await show(Shadow, { id: "a" });
    shows("[Keep true from attic] [Use the removal]", ".conflict button");
    await click("Use the removal");
    expect(writes()).toEqual([[`PATCH ${SHADOW}`, { desired: { fan: null } }]]);
    has("It has changed.");
    await setStore({ connection: "lost" });
    has("Shadow The dashboard is not connected to the gateway");
    expect(all("[disabled]")).toHaveLength(5);
  });

  test("is polled at a fleet server, and forgotten when its site does not answer", async () => {
    await inFleet(false);
    serve({ [SHADOW]: shadowOf() });
    await show(Shadow, { id: "a" });
    serve({ [SHADOW]: unreachable });
    expect(await isReadEvery(3 * SECOND, SHADOW)).toBe(true);
    await given({});
    has("Nothing is desired");
  });
});

describe("commands", () => {
  const ROUTE = "POST api/devices/a/commands";
  const takes = [
    { command: "water", name: "seconds", low: 1, high: 60 },
    { command: "water", name: "zone", high: 8, text: true },
  ];
  const pump = device("a", { commands: ["water", "start-batch"], arguments: takes });

  test("open a form with the declared arguments, and report the answer", async () => {
    const answer = hold(ROUTE);
    await show(Commands, { device: pump });
    shows("[Water] [Start batch]");
    await click("Water");
    shows(
      "(open)[Water] [Start batch] Seconds {} From 1 to 60 Zone {} A text of up to 8 bytes (primary)[Run] [Cancel]",
    );
    await fill({ Seconds: "5" });
    await click("Run");
    has("water: waiting for the device …");
    await answer({ sentMs: 100, endedMs: 130, result: 7 });
    shows("[Water] [Start batch] water was acknowledged with 7 after 30 ms.");
    expect(writes()).toEqual([[ROUTE, { name: "water", args: { seconds: 5 } }]]);
  });

  test("take undeclared arguments as pairs, and say what has gone wrong", async () => {
    serve({ [ROUTE]: refusal("BUSY", "Later.") });
    await show(Commands, { device: pump });
    await click("Start batch");
    await fill({ "Arguments, as name=value": "x" });
    await click("Run");
    has('"x" is not name=value');
    await fill({ "Arguments, as name=value": "x=1" });
    await click("Run");
    has("BUSY: Later.");
    expect(writes()).toEqual([[ROUTE, { name: "start-batch", args: { x: 1 } }]]);
    await logInAs("viewer");
    has("(primary)(disabled)[Run] [Cancel] Your role");
    await click("Start batch");
    lacks("[Run]");
    await show(Commands, { device: device("a") });
    expect(all("fieldset")).toEqual([]);
  });

  test("show their progress, and how they have ended", async () => {
    await show(PastCommands, { id: "a" });
    shows("");
    const states = [
      { state: "sent", percent: 40 },
      { state: "sent" },
      { state: "failed", percent: 70, code: "JAM" },
      { state: "acked", percent: 100, result: 3 },
    ];
    await given({
      commands: new Map([
        ["a", states.map((one, id) => ({ id, name: "water", sentMs: NOW_MS - 5000, ...one }))],
      ]),
    });
    shows(
      "water running 40 % 5 s ago water sent 5 s ago water failed at 70 % JAM 5 s ago water acked 3 5 s ago",
      "li",
    );
    expect(attributes("progress", "max")).toEqual(["100"]);
    await show(Commands, { device: pump });
    shows("[Water] [Start batch] Water: running 40 %");
  });

  test("for a whole tag count the answers while they come, and list the failures", async () => {
    const route = "POST api/tags/t/commands";
    const rest = Promise.withResolvers<string>();
    async function* chunks() {
      yield '{"devices":2,"outcomes":[\n{"dev';
      yield 'ice":"a","outcome":"ok"},\n';
      yield await rest.promise;
    }
    serve({ [route]: new Answer({}, chunks()) });
    await show(Group, { tag: "t", devices: [pump, device("b")] });
    shows("{start-batch} {} [Run on all 2]");
    await fill({ "Command for all of t": "water", "Arguments for all, as name=value": "s=1" });
    await click("Run on all 2");
    has("water: 1 of 2 have answered …");
    rest.resolve('{"device":"b","outcome":"TIMEOUT","message":"Silent."}\n]}');
    await pass();
    has("1 of 2 devices answered water. b<#/device/b> TIMEOUT Silent.");
    expect(writes()).toEqual([[route, { name: "water", args: { s: 1 } }]]);
    const answer = hold(route);
    await click("Run on all 2");
    shows("water: waiting for 2 devices …", ".status, ul");
    await answer(unreachable());
    has("The gateway does not answer");
    await fill({ "Arguments for all, as name=value": "s" });
    await click("Run on all 2");
    await logInAs("viewer");
    has(
      '(disabled){water} (disabled){s} (disabled)[Run on all 2] Your role, viewer, is read-only. Changing this needs the operator role. "s" is not',
    );
    await show(Group, { tag: "t", devices: [device("b")] });
    shows("");
  });
});

test("an operator decides about a replaced board's values with one press", async () => {
  const inherited = [
    { name: "probe", kind: "calibration", isAsked: true },
    { name: "fill", kind: "setting", value: 3, unit: "cm", problem: "It is <b>gone</b>." },
    { name: "hours", kind: "total", value: 540 },
  ];
  serve({ "POST api/devices/a/replacement": {} });
  await show(Replacement, { device: device("a", { inherited }) });
  shows(`The old board's calibration probe waits for your decision. It suits only the same sensor.
    [Take over the old probe] [Keep the new probe]
    The old board's setting fill (3 cm) was not restored. It is <b>gone</b>. [Keep the new fill]`);
  await click("Take over the old probe");
  expect(writes()).toEqual([["POST api/devices/a/replacement", { use: "old", names: ["probe"] }]]);
  browser.agrees = false;
  await click("Keep the new probe");
  expect(writes()).toEqual([]);
  browser.agrees = true;
  await click("Keep the new probe");
  expect(writes()).toEqual([["POST api/devices/a/replacement", { use: "new", names: ["probe"] }]]);
});

test("an operator can reset a switch that has tripped", async () => {
  const states = [
    { name: "auger", label: "Feeder", kind: "state", switch: { isTripped: true } },
    { name: "pump", kind: "state", switch: { isTripped: false } },
  ];
  serve({ "POST api/devices/a/outputs/reset": {} });
  await show(Trips, { device: device("a", { states }) });
  shows("Feeder was on for too long, and stays off. [Reset Feeder]");
  await click("Reset Feeder");
  expect(writes()).toEqual([["POST api/devices/a/outputs/reset", { states: ["auger"] }]]);
  await logInAs("viewer");
  lacks("Reset");
});
