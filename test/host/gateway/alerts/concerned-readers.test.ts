/** Each engaged interlock asks at each tick which conditions are about its inputs, so that must be little work. */
import { expect, test } from "vitest";
import { Blindness } from "../../../../host/gateway/alerts/blindness.ts";
import { Findings } from "../../../../host/gateway/alerts/findings.ts";
import type { Sources } from "../../../../host/gateway/control/expressions/sources.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { Condition } from "../../../../host/model/alerts/records.ts";
import { type AlertSettings, DEFAULT_SETTINGS } from "../../../../host/model/alerts/settings.ts";
import { fake } from "../../../support/small-fakes.ts";

const TANKS = Array.from({ length: 20 }, (_, at) => `tank-${at}`);

/** Each tank breaks the rule "low", and has an interlock and an output rule that read its level. */
function openSite() {
  const evaluated = new Set<string>();
  const searched = new Set<string>();
  const entryOf = (rank: string, device: string) => ({
    name: device,
    device,
    state: "pump",
    get while() {
      evaluated.add(`${rank} ${device}`);
      return "level < 10";
    },
  });
  const settings: AlertSettings = {
    ...DEFAULT_SETTINGS,
    rules: [fake({ name: "low", device: "tank-3", metric: "level", below: 10 })],
    control: {
      computed: [fake({ metric: "litres", device: "tank-5", formula: "level * 10" })],
      interlocks: [
        ...TANKS.map((id) => entryOf("interlock", id)),
        { name: "empty", device: "tank-0", state: "valve", while: 'device("tank-5").litres < 100' },
        {
          name: "far",
          device: "tank-0",
          state: "tap",
          while: "level > 90",
          until: 'device("tank-9").level > 20',
        },
      ],
      outputs: TANKS.map((id) => entryOf("condition", id)),
    },
  };
  const rowOf = (id: string) => ({
    ...newRow(id),
    get values() {
      searched.add(id);
      return { level: { value: 5, unit: "%", timeMs: 0 }, litres: { value: 50, unit: "l", timeMs: 0 } };
    },
  });
  const rows = new Map(TANKS.map((id) => [id, rowOf(id)]));
  const breachOf = (device: string) =>
    fake<Condition>({ id: `low ${device} level`, group: "low", device, breach: fake({}) });
  const conditions = new Map(TANKS.map(breachOf).map((one) => [one.id, one]));
  const sources = fake<Sources>({
    host: { row: (id) => rows.get(id) },
    devicesOf: ({ device = "" }) => [device],
  });
  const blindness = new Blindness(sources, () => settings);
  const findings = new Findings(fake({}), fake({ all: () => conditions }), undefined, fake({ blindness }));
  return { findings, evaluated, searched };
}

test.each([
  ["interlock tank-7", ["low tank-7 level"], ["interlock tank-7"]],
  ["condition tank-7", ["low tank-7 level"], ["condition tank-7"]],
  ["interlock empty", ["low tank-5 level"], []],
  ["interlock far", ["low tank-0 level", "low tank-9 level"], []],
  ["low", ["low tank-3 level"], []],
  ["interlock unknown", [], []],
])("the conditions that concern %s are found without the other readers", (reader, keys, expressions) => {
  const { findings, evaluated } = openSite();
  expect(findings.keysConcerning(reader)).toEqual(keys);
  expect([...evaluated]).toEqual(expressions);
});

test("an interlock looks only at the devices that it or a computed value reads", () => {
  const { findings, searched } = openSite();
  findings.keysConcerning("interlock tank-7");
  expect([...searched]).toEqual(["tank-5", "tank-7"]);
});
