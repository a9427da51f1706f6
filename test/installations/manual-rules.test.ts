// @module-tag slow
// @module-tag release
/**
 * Each rule of the manual and its examples that switches a load runs as it is written, through a dead sensor, an outage
 * of the network and a crash of the gateway. The judge sees only the outputs at their devices. The short
 * run gives each rule one of its faults, and the rules take them in turn.
 */
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import type { Value } from "../../protocols/messages.generated.ts";
import { ExampleSite, type Values } from "../support/automations/example-site.ts";
import { blocks, documents, read } from "../support/documents.ts";
import { repositoryFiles } from "../support/repository-files.ts";
import { IS_HUNT } from "../support/tier.ts";

interface Example {
  /** The loads, each as its device and its state. */
  readonly loads: Readonly<Record<string, string>>;
  /** With these values the loads may run, and with `stop` they may not. */
  readonly go?: Values;
  readonly stop?: Values;
  /** The values before the start, if they are not those of `go`. */
  readonly first?: Values;
  readonly tag?: string;
  /** A person switches the loads on. */
  readonly isByHand?: boolean;
  /** The time of day at which the loads start, and for how many minutes they run. */
  readonly at?: string;
  readonly minutes?: number;
  /** What the loads do when their sensors die, if they do not stop. */
  readonly blind?: "run on, as the entry says" | "keep a person's decision";
  /** The values of a load that is no switch, while it runs and after it has stopped. */
  readonly levels?: readonly [Value, Value];
}

const FLOOR = (id: string) => ({ go: { [id]: { water_leak: false } }, stop: { [id]: { water_leak: true } } });
const GLYCOL: Example = {
  loads: { chiller: "pump" },
  go: { "tank-1": { cooling: true } },
  stop: { "tank-1": { cooling: false } },
  tag: "tank",
  blind: "run on, as the entry says",
};
const bed = (number: number, at: string): Example => ({
  loads: { [`valve-${number}`]: "open", pump: "running" },
  go: { [`soil-${number}`]: { moisture: 20 } },
  at,
  minutes: 20,
});
const CUT_OFF = { isByHand: true, blind: "keep a person's decision" } as const;

const EXAMPLES: Readonly<Record<string, Example>> = {
  "guides/rules.md outputs glycol": GLYCOL,
  "guides/rules.md interlocks leak": {
    loads: { "tasmota-water": "power" },
    ...FLOOR("zigbee2mqtt-floor"),
    isByHand: true,
  },
  "guides/rules.md outputs heating": {
    loads: { heater: "power" },
    go: { room: { temperature: 17 } },
    stop: { room: { temperature: 23 } },
  },
  "guides/automations.md automations rinse": {
    loads: { "tasmota-water": "power" },
    at: "06:00",
    minutes: 20,
  },
  "guides/automations.md automations heating": {
    loads: { radiator: "setpoint" },
    go: { window: { open: false } },
    stop: { window: { open: true } },
    levels: [21, 7],
    ...CUT_OFF,
  },
  "guides/simulate-a-site.md automations fill": {
    loads: { "tasmota-pump": "power" },
    first: { "zigbee2mqtt-tank": { level: 50 } },
    go: { "zigbee2mqtt-tank": { level: 20 } },
    minutes: 30,
  },
  "reference/rule-limits.md automations water": {
    loads: { pump: "running" },
    go: { bed: { moisture: 20 } },
    at: "06:00",
    minutes: 20,
  },
  "reference/outputs.md automations water": { loads: { pump: "running" }, at: "06:00", minutes: 40 },
  "examples/automations automations leak": { loads: { plug: "power" }, ...FLOOR("floor"), ...CUT_OFF },
  "examples/automations automations water": {
    loads: { pump: "running" },
    go: { bed: { moisture: 20 } },
    at: "06:00",
    minutes: 40,
  },
  "examples/brewery outputs glycol-pump": GLYCOL,
  "examples/cold-chain automations leak": {
    loads: { "tasmota-ice-maker": "power" },
    ...FLOOR("zigbee2mqtt-floor"),
    ...CUT_OFF,
  },
  "examples/energy automations solar-boiler": {
    loads: { "tasmota-boiler": "power" },
    go: { inverter: { power: 3000 } },
    at: "12:00",
    minutes: 120,
  },
  "examples/irrigation automations water-bed-1": bed(1, "05:00"),
  "examples/irrigation automations water-bed-2": bed(2, "06:00"),
};

const SECTIONS = ["outputs", "interlocks", "automations"];
/** The sensors have reported for this long before the loads start. */
const LEAD_MINUTES = 40;
/** A sensor without a last will is missed after ten of its pauses. */
const MISSED_MINUTES = 15;
const SETTLE_MINUTES = 3;

/** Returns the settings of each entry that sets a state, by its page, its section and its name. */
function findShown(): Map<string, Record<string, unknown>> {
  const files = [
    ...documents,
    ...repositoryFiles().filter((path) => /^docs\/examples\/.*\/tardigrade.yaml$/.test(path)),
  ];
  const shown = new Map<string, Record<string, unknown>>();
  for (const path of files)
    for (const text of path.endsWith(".md") ? blocks(path, "yaml") : [read(path)]) {
      const all = parse(text);
      const kept = [...SECTIONS, "variables", "computed", "modbus"].filter((key) => key in all);
      const place = path.replace(/^docs\/|\/tardigrade.yaml$/g, "");
      for (const section of SECTIONS)
        for (const { name, steps } of all[section] ?? [])
          if (steps === undefined || steps.some((step: object) => "set" in step))
            shown.set(`${place} ${section} ${name}`, Object.fromEntries(kept.map((key) => [key, all[key]])));
    }
  return shown;
}

const SHOWN = findShown();

test("each entry that the manual shows has a story here", () => {
  expect([...SHOWN.keys()].sort()).toEqual(Object.keys(EXAMPLES).sort());
});

describe.each(Object.entries(EXAMPLES).map((entry, number) => [...entry, number] as const))(
  "%s",
  (key, example, number) => {
    const { loads, go = {}, stop = {}, at, minutes, blind, levels: [on, off] = [true, false] } = example;

    const faults = [
      "crash",
      "network outage",
      ...(example.go && at ? ["early dead sensor"] : []),
      ...(example.go ? ["dead sensor"] : []),
    ];
    const plays = (fault: string): boolean => IS_HUNT || fault === faults[number % faults.length];

    async function open() {
      const dueMs = Date.parse(`2026-01-05T${at ?? "09:00"}Z`);
      const startsAt = new Date(dueMs - 60_000 * LEAD_MINUTES).toISOString().slice(11, 16);
      const made = new ExampleSite(SHOWN.get(key) ?? {}, startsAt);
      const { site } = made;
      for (const [id, values] of Object.entries(example.first ?? go)) made.addSensor(id, values);
      for (const [id, state] of Object.entries(loads)) made.addLoad(id, state, off);
      await site.open();
      await site.pass(90);
      for (const device of example.tag ? Object.keys(go) : [])
        await site.request("device/note", { device, addTags: [example.tag] });
      for (const [device, state] of example.isByHand ? Object.entries(loads) : [])
        await site.request("shadow/set", { device, desired: { [state]: on } });
      const outputs = () => [
        ...new Set(Object.entries(loads).map(([id, state]) => made.outputOf(id, state))),
      ];
      const passUntil = (minute: number) => site.world.pass(dueMs + 60_000 * minute - site.world.nowMs);
      /** Returns every value that a load has during these minutes. */
      const watch = async (length: number) => {
        const seen = new Set(outputs());
        for (let left = 6 * length; left > 0; left -= 1) {
          await site.pass(10);
          for (const value of outputs()) seen.add(value);
        }
        return [...seen];
      };
      const start = async () => {
        await passUntil(0);
        made.sense(go);
        await passUntil(2);
        expect(outputs()).toEqual([on]);
      };
      const killSensors = () => Object.keys(go).map((id) => site.inject("power cut", { at: id }));
      return { site, made, watch, start, passUntil, killSensors };
    }

    if (example.go && plays("dead sensor"))
      test("a sensor dies while the load runs", async () => {
        const { site, watch, start, killSensors } = await open();
        await start();
        killSensors();
        await site.pass(60 * (minutes ?? MISSED_MINUTES));
        expect(await watch(10)).toEqual([blind === undefined ? off : on]);
        expect(site.phoneLines().join()).toMatch(/is silent|not answer/);
      });

    if (example.go && at && plays("early dead sensor"))
      test("a dead sensor's last reading starts nothing", async () => {
        const { watch, passUntil, killSensors } = await open();
        await passUntil(-MISSED_MINUTES - 1);
        killSensors();
        expect(await watch(MISSED_MINUTES + 10)).toEqual([off]);
      });

    test.runIf(IS_HUNT).each((["network outage", "crash"] as const).filter(plays))(
      "the load's time ends during a %s",
      async (fault) => {
        const { site, made, watch, start } = await open();
        await start();
        const targets = fault === "crash" ? site.nodes : site.devices;
        const ends = targets.map((target) => site.inject(fault, { at: target }));
        await site.pass(60);
        made.sense(stop);
        await site.pass(60 * ((minutes ?? 0) + 10));
        for (const end of ends) end();
        await site.pass(60 * SETTLE_MINUTES);
        expect(await watch(10)).toEqual([off]);
      },
    );
  },
);
