// @module-tag slow
// @module-tag own-process
/** The fields and forms of rules: conditions, steps and triggers, and the sentences that describe a rule. */
import "../../support/page/window.ts";
import { h } from "preact";
import { useState } from "preact/hooks";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { ConditionField } from "../../../host/ui/pages/setup/rules/condition-field.tsx";
import { devicesOf } from "../../../host/ui/pages/setup/rules/known-values.ts";
import { RuleField } from "../../../host/ui/pages/setup/rules/rule-field.tsx";
import {
  AutomationForm,
  HolderForm,
  RuleForm,
  TagRuleForm,
} from "../../../host/ui/pages/setup/rules/rule-forms.tsx";
import {
  automationSentence,
  holderSentence,
  nameFor,
  ruleSentence,
} from "../../../host/ui/pages/setup/rules/sentences.ts";
import { all, click, control, fill, find, focused, has, offered, shows } from "../../support/page/screen.ts";
import { device, given, hide, inFleet, metric, show } from "../../support/page/view.ts";
import { hold, NOW_MS, serve, writes } from "../../support/page/window.ts";

const states = [
  { name: "door", class: "door", isReadOnly: true },
  { name: "mode", accepts: { choices: ["eco", "max"] } },
  { name: "goal", unit: "Cel" },
];
const reported = { door: true, mode: "eco", goal: 4, fan: false };
const TANK = device("tank", {
  label: "Cool tank",
  tags: ["cold"],
  place: "barn",
  metrics: [metric("air-temp", 5, "Cel"), metric("fan", 900)],
  states,
  reported,
  commands: ["stir"],
  events: [{ name: "ring" }],
});
const PUMP = device("pump", {
  tags: ["cold", "wet"],
  metrics: [metric("air-temp", 8, "Cel")],
  reported: { text: "hi" },
});
const fieldsOf = (names: string, type?: string) =>
  Object.fromEntries(names.split(" ").map((name) => [name, { type }]));

beforeEach(() => given({ devices: [TANK, PUMP] }));

describe("a rule as a sentence", () => {
  test.each([
    [
      { device: "tank", metric: "air_temp", above: 8, below: 2, forSeconds: 300, severity: "critical" },
      "For Cool tank: when air temp is above 8 °C or is below 2 °C for 5 min, raise an alert (critical).",
    ],
    [
      { tag: "cold", place: "barn", state: "door", equals: true },
      "For each device with the tag cold at barn: when door is open, raise an alert.",
    ],
    [
      { device: "tank", app: "x", state: "fan", notEquals: true },
      "For Cool tank, but only with the app x: when fan is not on, raise an alert.",
    ],
    [
      { event: "ring", count: 3, withinSeconds: 60 },
      "When the event ring comes 3 times in 60 s, raise an alert.",
    ],
    [{ event: "ring", count: 3 }, "When the event ring comes, raise an alert."],
    [
      { metric: "x", risesPerMinute: 1, staleSeconds: 90, objective: 99 },
      "When x rises by more than 1 a minute or is older than 90 s too often for an objective of 99 %, raise an alert.",
    ],
    [
      { when: 'device("tank").air_temp > 3 and hour() >= 22:00', unless: "site.x == 1 or door" },
      "When air temp of Cool tank is above 3 °C and the time is at or after 22:00, unless x is 1 or door is open, raise an alert.",
    ],
    [{ when: "a + b > 1" }, "When a + b > 1, raise an alert."],
  ])("of an alert: %j", (rule, sentence) => expect(ruleSentence(rule)).toBe(sentence));

  test.each([
    [
      {
        device: "tank",
        when: "door",
        onlyIf: "goal < 5",
        steps: [{ set: { fan: true } }, { waitUntil: "!door" }],
      },
      "For Cool tank: when door is open, only if goal is below 5 °C, set fan to on on that device, then wait until door is closed.",
    ],
    [
      {
        triggers: [{ event: "ring", device: ["tank", "pump"] }, { at: ["06:00"] }],
        steps: [{ command: "stir" }, { if: "goal > 1", set: { goal: 2 }, device: "tank" }],
      },
      "On the event ring on Cool tank and pump, or at 06:00, send stir to the site, then if goal is above 1 °C, set goal to 2 °C on Cool tank.",
    ],
  ])("of an automation: %j", (rule, sentence) => expect(automationSentence(rule)).toBe(sentence));

  test("of an output and of an interlock", () => {
    const rule = { state: "fan", while: "goal > 1" };
    expect(holderSentence(rule, true)).toBe("While goal is above 1 °C, force fan to off.");
    expect(holderSentence({ ...rule, until: "door", otherwise: false }, false)).toBe(
      "When goal is above 1 °C, set fan to on until door is open, and otherwise to off.",
    );
  });

  test.each([
    [{ device: "tank", metric: "Größe é" }, [], "cool-tank-gro-e-e"],
    [{ tag: "cold" }, ["cold-rule"], "cold-rule-2"],
    [{ steps: [{ device: "pump", set: { fan: true } }] }, ["pump-fan", "pump-fan-2"], "pump-fan-3"],
    [{ state: "abcdefghijklmnopqrstuvwxyz0" }, [], "abcdefghijklmnopqrstuvwxyz"],
  ])("and its name: %j", (rule, taken, name) => expect(nameFor(rule, taken)).toBe(name));
});

describe("a rule's field", () => {
  let typed = "";
  async function field(View: typeof RuleField, name: string, values: object, initial = "", problem?: string) {
    await hide();
    await show(() => {
      const [text, onChange] = useState(initial);
      typed = text;
      return h(View, { name, schema: {}, text, values: { ...values }, problem, suggestions: [], onChange });
    });
  }

  test.each([
    [{}, "tank pump"],
    [{ tag: "all" }, "tank pump"],
    [{ tag: "wet" }, "pump"],
    [{ tag: "cold", place: "barn" }, "tank"],
    [{ device: "pump, gone" }, "pump"],
  ])("of %j knows the devices %s", (scope, ids) => {
    expect(
      devicesOf(scope)
        .map(({ id }) => id)
        .join(" "),
    ).toBe(ids);
  });

  test.each([
    ["device", {}, ["Cool tank (tank)", "pump"]],
    ["tag", {}, ["cold", "wet"]],
    ["place", {}, ["barn"]],
    ["command", {}, ["stir"]],
    ["event", {}, ["ring"]],
    ["metric", {}, ["air temp", "fan"]],
    ["state", { device: "tank" }, ["door", "mode", "goal", "fan"]],
    ["change", { tag: "wet" }, ["air temp", "text"]],
    ["equals", { state: "fan" }, ["on", "off"]],
    ["set", { place: "barn" }, ["mode to eco", "mode to max", "goal to …", "fan to on", "fan to off"]],
    ["set", { device: "pump" }, ["text to …"]],
  ])("%s with %j offers %j", async (name, values, options) => {
    await field(RuleField, name, values);
    expect(find("select").childNodes.map(({ textContent }) => textContent)).toEqual([
      "",
      ...options,
      "Type it …",
    ]);
  });

  test.each([
    ["metric", {}, "air-temp", "Metric {air temp} It is 5 °C on Cool tank now."],
    ["metric", { device: "tank" }, "fan", "Metric {fan} It is 900 now."],
    ["state", { device: "tank" }, "fan", "State {fan} It is off now."],
    ["set", { device: "tank" }, "fan=true", "Set {fan to on} It is off now."],
    ["set", { device: "tank" }, "fan=true goal=1", "Set {fan=true goal=1}"],
    ["tag", {}, "cold", "Tag {cold}"],
    ["tag", { device: "tank" }, "", "Tag {}"],
    [
      "tag",
      { device: "tank" },
      "cold",
      "Tag (invalid){cold} With both, the rule applies only to that device, and only if it has this tag.",
    ],
  ])("%s with %j explains %s", async (name, values, text, shown) => {
    await field(RuleField, name, values, text);
    shows(shown);
  });

  test("turns from a list into a text field where something must be typed", async () => {
    const kindAfter = async (initial: string, value: string) => {
      await field(RuleField, "set", { device: "tank" }, initial);
      await fill({ Set: value });
      return [control("Set").localName, typed];
    };
    expect(await kindAfter("", "fan to on")).toEqual(["select", "fan=true"]);
    expect(await kindAfter("", "goal to …")).toEqual(["input", "goal="]);
    expect(await kindAfter("", "Type it …")).toEqual(["input", ""]);
    expect(await kindAfter("x=1", "fan=true")).toEqual(["input", "fan=true"]);
    await inFleet(true);
    await field(RuleField, "device", {});
    expect(control("Device").localName).toBe("input");
  });

  test("builds a condition from comparisons that are picked", async () => {
    await field(RuleField, "when", { device: "tank" }, "", "Invalid.");
    await click("Add a comparison");
    shows(`When Device {this device} Value {choose a value} Comparison {is below} Compared with {} [Remove]
      Complete each comparison, or remove it. [Add a comparison] [Type an expression]`);
    await fill({ Value: "air temp (°C)", Comparison: "is above", "Compared with": "1 or 2" });
    has("It is 5 °C now. [Remove] Compare with one number");
    await fill({ "Compared with": "8" });
    has("[Remove] Invalid.");
    await click("Add a comparison");
    has("Complete each");
    await fill({ Value: "door" }, 1);
    expect([typed, offered("Comparison", 1)]).toEqual(['air_temp > 8 and door == "open"', ["is", "is not"]]);
    await fill({ "Compared with": "closed" }, 1);
    await fill({ "Joined by": "or", Device: "the time of day" });
    await fill({ "Compared with": "06:30" });
    has("When Device {the time of day} Comparison {is before} Compared with {06:30} [Remove] Joined by {or}");
    expect(typed).toBe('hour() < 06:30 or door == "closed"');
    await click("Remove");
    expect(typed).toBe('door == "closed"');
  });

  test("starts the end of a condition on the other side of its start", async () => {
    for (const [name, start, expected] of [
      ["until", "goal <= 3", "goal > ?"],
      ["until", "goal > 3", "goal < ?"],
      ["until", "door", "? < ?"],
      ["unless", "goal > 3", "? < ?"],
    ] as const) {
      await field(ConditionField, name, { while: start });
      await click("Add a comparison");
      expect(typed).toBe(expected);
      has("Device {choose a device}");
      expect(all(".failure")).toEqual([]);
    }
  });

  test.each([
    [{ device: "tank" }, "goal + nope > 1", 'Cool tank has not reported a value "nope".'],
    [{ tag: "cold" }, "goal + nope > 1", 'These devices have not reported a value "nope".'],
    [{}, 'device("pump").goal + 1 > 1', 'pump has not reported a value "goal".'],
    [{}, "nope + 1 > 1", ""],
    [{ tag: "none" }, "nope + 1 > 1", ""],
    [{ device: "tank" }, "goal + hour() > 1 and door == open", ""],
  ])("checks a typed expression for %j: %s", async (scope, text, problem) => {
    await field(ConditionField, "when", scope, text);
    shows(`${problem} (disabled)[Pick values]`, '[role="alert"], button');
  });

  test("changes between an expression and comparisons", async () => {
    await field(ConditionField, "when", { device: "tank" }, "door");
    has("Compared with {open} It is open now.");
    await click("Type an expression");
    await fill({ When: "goal >" });
    has("This is not a valid expression");
    await fill({ When: "goal > 2" });
    await click("Pick values");
    has("Value {goal (°C)} Comparison {is above} Compared with {2}");
  });
});

describe("the form of", () => {
  const schema = {
    properties: {
      ...fieldsOf(
        "name device tag metric state event when unless severity advice equals notEquals",
        "string",
      ),
      ...fieldsOf("above below count withinSeconds forSeconds", "number"),
    },
    required: ["name"],
  };

  test.each([
    [{}, "Metric State Event Or this condition holds"],
    [{ metric: "x" }, "Metric Above Below"],
    [{ state: "x" }, "State Equals Not equals"],
    [{ event: "x" }, "Event Equals Count Within seconds"],
    [{ when: "x" }, "Or this condition holds"],
  ])("a rule with %j asks for %s", async (initial, labels) => {
    await show(RuleForm, { schema, initial, actions: {} });
    const names = find(".part").querySelectorAll(".field label, .condition legend");
    expect(names.map(({ textContent }) => textContent).join(" ")).toBe(`${labels} For seconds`);
  });

  test("a rule previews it without a name, until the next input", async () => {
    const newest = [{ device: "tank", sinceMs: NOW_MS, summary: "Hot." }];
    await show(RuleForm, { schema, initial: { metric: "fan", advice: "x" }, actions: {} });
    for (const [devices, checked, shown] of [
      [0, 0, "(warned) No device that the rule applies to has this metric or state."],
      [
        2,
        2,
        "The rule would have fired 1 time. This covers 2 devices, with all readings since 1970-01-01 00:00:00. 2026-03-01 12:00:00 tank Hot.",
      ],
      [2, 1, "This covers 1 of 2 devices"],
    ] as const) {
      const answer = hold("POST api/rules/preview");
      await click("Preview");
      shows("", '[role="status"]');
      await answer({ devices, checked, fromMs: 0, count: 1, newest });
      has(shown);
    }
    expect(writes()[0]).toEqual(["POST api/rules/preview", { metric: "fan" }]);
    await fill({ Above: "1" });
    shows("", '[role="status"]');
  });

  test("a fleet's rule offers its tag's metrics, and that of an interlock has no minimum times", async () => {
    await show(TagRuleForm, { tag: "wet", schema, actions: {} });
    expect(offered("Metric")).toEqual(["", "air temp", "Type it …"]);
    await show(HolderForm, {
      schema: { properties: fieldsOf("while until state value", "string") },
      actions: {},
    });
    shows("State Value", "label");
  });

  describe("an automation", () => {
    const step = {
      properties: {
        ...fieldsOf("command publish if", "string"),
        ...fieldsOf("set args device payload always"),
        ...fieldsOf("waitSeconds", "number"),
      },
    };
    const trigger = {
      properties: {
        ...fieldsOf("when change event", "string"),
        ...fieldsOf("from to device"),
        ...fieldsOf("forSeconds", "number"),
      },
    };
    const whole = {
      properties: {
        ...trigger.properties,
        ...fieldsOf("name device onlyIf", "string"),
        steps: { items: step },
        triggers: { items: trigger },
      },
    };
    const Save = vi.fn(async (_values: unknown) => {});
    const form = (initial: object) =>
      show(AutomationForm, { schema: whole, initial, actions: { Save: Save.mockReset() } });
    const saved = async () => {
      await click("Save");
      return Save.mock.lastCall?.[0];
    };

    test.each([
      {
        event: "ring",
        steps: [
          { set: { a: "x y" }, device: "tank" },
          { publish: "t", payload: [1] },
        ],
      },
      {
        triggers: [{ change: "fan", to: [1, 2] }],
        steps: [{ command: "stir", args: { n: 1 }, device: ["tank", "pump"], always: true }],
      },
    ])("saves %j as it was", async (initial) => {
      await form(initial);
      expect(await saved()).toEqual(initial);
    });

    test("shows a step's usual fields, and folds the others away", async () => {
      await form({
        change: "fan",
        steps: [
          { command: "stir", always: true },
          { publish: "t", payload: [1] },
        ],
      });
      const labelsOf = (selector: string) =>
        all(".step").map((one) =>
          one
            .querySelectorAll(selector)
            .map(({ textContent }) => textContent)
            .join(),
        );
      expect(labelsOf(".field label")).toEqual([
        "Kind,Change,To,For seconds,From,Device",
        "Action,Command,Args,Device,Always",
        "Action,Publish,Payload,Always",
      ]);
      expect(labelsOf("details .field label")).toEqual(["From,Device", "", "Always"]);
      has("Payload {[1]}");
      await fill({ To: "1, 2", From: "0", Payload: "[2]", Args: "n=2" });
      await fill({ Device: "Cool tank (tank)" }, 2);
      expect(await saved()).toEqual({
        change: "fan",
        from: [0],
        to: [1, 2],
        steps: [
          { command: "stir", args: { n: 2 }, device: "tank", always: true },
          { publish: "t", payload: [2] },
        ],
      });
    });

    test("adds, moves and removes steps, and lists several triggers", async () => {
      await form({ event: "ring", steps: [{ waitSeconds: 1 }, { waitSeconds: 2 }] });
      await click("Add a step below");
      await fill({ Action: "Wait", "Wait seconds": "3" }, 1);
      await click("Move up", 1);
      const buttons = all(".step button").map(({ textContent }) => textContent);
      expect(
        ["Move up", "Remove this step", "Remove this trigger"].map(
          (text) => buttons.filter((one) => one === text).length,
        ),
      ).toEqual([2, 3, 0]);
      expect(await saved()).toEqual({
        event: "ring",
        steps: [1, 2, 3].map((waitSeconds) => ({ waitSeconds })),
      });
      await click("Remove this step", 1);
      await click("Add a trigger below");
      await fill({ Kind: "An event", Event: "ring" }, 1);
      expect(await saved()).toEqual({
        triggers: [{ event: "ring" }, { event: "ring" }],
        steps: [{ waitSeconds: 1 }, { waitSeconds: 3 }],
      });
      has("Step 1 Action {Wait}");
    });

    test.each([
      ["", "Fill in this field."],
      ["goal=18,5", "Write a number with a point"],
      ["goal", "Write goal as name=value"],
    ])("refuses to set %j", async (text, problem) => {
      await form({ event: "ring" });
      await fill({ Set: text });
      expect(await saved()).toBeUndefined();
      has(`Set (invalid){${text}} ${problem}`);
      has("Correct the marked step.");
    });

    test.each([
      [".steps[1].waitSeconds is too long", ["Wait seconds"], "{2} It is too long."],
      [".event is unknown", ["Event"], "{ring} It is unknown."],
      [".name is taken", ["Name"], "{} It is taken."],
    ])("puts the gateway's refusal %s at its field", async (message, labels, shown) => {
      await form({ event: "ring", steps: [{ waitSeconds: 1 }, { waitSeconds: 2 }] });
      Save.mockRejectedValue(new Error(`automations[0]${message}`));
      await click("Save");
      expect([focused(), all('[aria-invalid="true"]').length]).toEqual([...labels, 1]);
      has(`(invalid)${shown}`);
    });

    test("previews the trigger alone", async () => {
      serve({ "POST api/automation-preview": { devices: 0 } });
      await form({ name: "x", event: "ring" });
      await click("Preview");
      has("No device that the rule applies to");
      expect(writes()).toEqual([["POST api/automation-preview", { event: "ring" }]]);
    });
  });
});
