/** A boiler announces a target of 30 to 75. The tests watch what it is sent. */
import { expect, test } from "vitest";
import { loadLayers } from "../../../../../host/config/load.ts";
import type { Overrides } from "../../../../../host/config/overrides.ts";
import { effective } from "../../../../../host/config/versions.ts";
import { AutomatedSite, report } from "../../../../support/automations/site.ts";

const device = "ha-boiler";
const TARGET = { name: "rule", device, state: "target", while: 'device("room").wet' };
const steps = (...all: object[]) => ({
  automations: [{ name: "a", device: "room", when: "wet", steps: all }],
});
const timed = (after: number) =>
  steps(
    { device, set: { target: 60 } },
    { waitSeconds: 20 },
    { device, set: { target: after }, always: true },
  );

async function rig(settings: Overrides = {}) {
  const site = new AutomatedSite({
    "plain.families": ["homeassistant"],
    "alerts.ignore": [{ code: "HAZARD_UNWATCHED" }],
    ...settings,
  });
  const room = site.board("room");
  room.reported.wet = false;
  const sent: number[] = [];
  const boiler = site.addMqttDevice("boiler", {
    subscribe: "boiler/set",
    onMessage: (_topic, payload) => sent.push(Number(payload)) && boiler.publish("boiler/is", payload),
  });
  await site.open();
  const config = { name: "target", dev: { ids: "boiler" }, stat_t: "boiler/is", cmd_t: "boiler/set" };
  boiler.publish("homeassistant/number/boiler/config", { ...config, min: 30, max: 75 });
  await site.pass(5);
  boiler.publish("boiler/is", "55");
  await site.pass(5);
  return { site, room, sent };
}

test("each kind of request is refused with the remedy", async () => {
  const { site, sent } = await rig();
  const { gateway } = site;
  const requests = [
    () => gateway.setDesired(device, { target: 550 }),
    () => gateway.setDesired(device, { target: "5.5e2" }),
    () => gateway.setDesired(device, { target: 550 }, { yieldToAutomations: true }),
    () => gateway.overrideOutputs(device, { target: 550 }, { forSeconds: 60 }),
    () => gateway.command(device, { name: "set", args: { target: 550 } }),
  ];
  for (const request of requests)
    await expect(site.settle<unknown>(request())).rejects.toThrow(/at most 75, not 550.* meanings/);
  await site.settle(gateway.setDesired(device, { target: 75 }));
  expect(sent).toEqual([75]);
});

test.each<[string, Overrides, number[], string[]]>([
  [
    "a template",
    steps({ device, set: { target: `{{ device("${device}").target * 10 }}` } }),
    [],
    ["AUTOMATION_FAILED"],
  ],
  ["a step's command", steps({ device, command: "set", args: { target: 600 } }), [], ["AUTOMATION_FAILED"]],
  [
    "a step that could not be set back",
    timed(0),
    [],
    ["AUTOMATION_FAILED", "OUTPUT_DIFFERS", "RULE_MISMATCH"],
  ],
  ["a range that is widened", { ...timed(0), meanings: [{ state: "target", min: 0 }] }, [60, 0], []],
  [
    "a condition",
    { outputs: [{ ...TARGET, value: 600, otherwise: 40 }] },
    [40],
    ["OUTPUT_DIFFERS", "RULE_MISMATCH"],
  ],
  [
    "a condition that could not end",
    { outputs: [{ ...TARGET, value: 60, otherwise: 0 }] },
    [],
    ["OUTPUT_DIFFERS", "RULE_MISMATCH"],
  ],
  [
    "an interlock",
    { interlocks: [{ ...TARGET, value: 600 }] },
    [],
    ["OUTPUT_DIFFERS", "OUTPUT_OVERRULED", "RULE_MISMATCH"],
  ],
  ["an interlock's 0", { interlocks: [{ ...TARGET, value: 0 }] }, [0], ["OUTPUT_OVERRULED", "RULE_MISMATCH"]],
])("%s", async (_, settings, expected, alerts) => {
  const { site, room, sent } = await rig(settings);
  report(room, { wet: true });
  await site.pass(90);
  const codes = new Set(site.openAlerts().map((line) => line.split(" ")[0]));
  expect([sent, [...codes].sort()]).toEqual([expected, alerts]);
});

test("a condition whose ifUnknown is out of range takes its otherwise", async () => {
  const entry = { ...TARGET, while: 'device("room").heat < 19', value: 60, otherwise: 40, ifUnknown: 0 };
  const { site, sent } = await rig({ outputs: [entry] });
  await site.pass(45);
  expect(sent).toEqual([40]);
});

test("stored settings with plain.enforceRanges open, and a file with it is told the remedy", () => {
  const site = { number: 1, overrides: { plain: { enforceRanges: true, families: ["homie"] } } };
  const overrides = effective({ site, overrides: { "plain.enforceRanges": false } });
  expect(loadLayers("", "tardigrade.yaml", { overrides }).config.plain.families).toEqual(["homie"]);
  expect(() => loadLayers("plain: { enforceRanges: true }", "tardigrade.yaml", {})).toThrow(
    /removed. Delete the line/,
  );
});
