/** The names, units and meanings that a third-party device's fields get, and how they are explained. */
import { expect, test } from "vitest";
import type { DecodedReading, DecodedState } from "../../../../host/gateway/devices/plain/decoder.ts";
import { DeviceValues, shortNameOf } from "../../../../host/gateway/devices/plain/device-values.ts";
import { inspectedMessage, shownPayload } from "../../../../host/gateway/devices/plain/inspection.ts";
import { Said } from "../../../../host/gateway/devices/plain/said.ts";
import { bytesOf, fake, hex, range } from "../../../support/small-fakes.ts";

const reading = (more: Partial<DecodedReading> = {}): DecodedReading => ({
  metric: "t",
  value: 212,
  unit: "Cel",
  ...more,
});
const LONG = "local temperature calibration";

test.each([
  ["Вода", "voda"],
  ["°", "deg"],
  ["?", "value"],
  ["temperature of the attic", "temperature-of-the-attic"],
  [LONG, "local-temp-cal"],
])("%j is named %s", (wanted, name) => {
  expect(shortNameOf(wanted)).toBe(name);
});

test("two fields never share a name, and a long name that was stored cut stays so", () => {
  const values = new DeviceValues(undefined);
  const names = ["a", "b", "a"].map((field) => values.place(reading({ field }))?.metric.name);
  expect(names).toEqual(["t", expect.stringMatching(/^t-\w+$/), "t"]);
  expect(values.place(reading({ metric: LONG }))?.metric).toEqual({
    name: "local-temp-cal",
    field: LONG,
    label: LONG,
    unit: "Cel",
  });
  expect(
    new DeviceValues(fake({ metrics: ["local-temperature-calibr"] })).place(reading({ metric: LONG }))?.metric
      .name,
  ).toBe("local-temperature-calibr");
  expect(values.place(reading({ metric: "l", label: `a\n${"b".repeat(200)}` }))?.metric.label).toBe(
    `a ${"b".repeat(98)}`,
  );
});

test.each<[Partial<DecodedReading>, Partial<DecodedReading>, object, number, boolean]>([
  [{}, {}, { name: "t", unit: "Cel" }, 212, false],
  [{}, { unit: "" }, { name: "t", unit: "Cel" }, 212, false],
  [{}, { unit: "[degF]" }, { name: "t", unit: "Cel", sentUnit: "[degF]" }, 100, true],
  [{ unit: "[degF]" }, { isUnitAssumed: true }, { name: "t", unit: "Cel", sentUnit: "[degF]" }, 100, false],
  [{ unit: "[degF]" }, {}, { name: "t", unit: "Cel" }, 212, true],
  [{ unit: "" }, { unit: "[degF]" }, { name: "t", unit: "[degF]" }, 212, true],
  [{}, { unit: "%" }, { name: "t-pct", field: "t in %", unit: "%" }, 212, true],
  [
    { kind: "counter", label: "T" },
    { isUndeclared: true },
    { name: "t", unit: "Cel", kind: "counter", label: "T" },
    212,
    false,
  ],
  [{ kind: "counter" }, {}, { name: "t", unit: "Cel" }, 212, true],
  [{}, { class: "c" }, { name: "t", unit: "Cel", class: "c" }, 212, true],
  [{}, { wrapsAt: 9 }, { name: "t", unit: "Cel", wrapsAt: 9 }, 212, true],
  [{}, { label: "T" }, { name: "t", unit: "Cel", label: "T" }, 212, true],
])("after a reading with %j, one with %j is placed", (first, second, metric, value, isChanged) => {
  const values = new DeviceValues(undefined);
  values.place(reading(first));
  values.takeChanged();
  expect([values.place(reading(second)), values.takeChanged()]).toEqual([{ metric, value }, isChanged]);
});

test.each<[Partial<DecodedState>, object | undefined]>([
  [{}, undefined],
  [{ class: "door", isUndeclared: true }, undefined],
  [{ class: "door" }, { class: "door" }],
  [{ kind: "text" }, { kind: "text" }],
  [{ label: "S" }, { label: "S" }],
  [{ unit: "W" }, { unit: "W" }],
  [{ isInverted: true }, { isInverted: true }],
  [{ sentAs: ["a", "b"] }, { sentAs: ["a", "b"] }],
  [{ accepts: { min: 1 } }, { accepts: { min: 1 } }],
  [{ isSettable: false, accepts: { min: 1 } }, { isReadOnly: true }],
  [{ control: () => undefined }, { isReadOnly: false }],
])("a plain state that comes with %j changes its model by %j", (more, change) => {
  const values = new DeviceValues(undefined);
  values.state({ name: "s", value: 1 });
  values.takeChanged();
  expect([values.state({ name: "s", value: 1, ...more }), values.takeChanged()]).toEqual([
    { name: "s", kind: "state", ...change },
    change !== undefined,
  ]);
});

test("a setting that turns out to be a reading is dropped, and another node's model does not bring it back", () => {
  const model = () => ({
    metrics: [{ name: "m", unit: "", field: "x" }],
    states: [{ name: "t", kind: "state", isReadOnly: false }] as const,
    events: [{ name: "e" }],
  });
  const values = new DeviceValues(fake({ model: model() }));
  const [undeclared, declared] = [reading({ isUndeclared: true }), reading({ isUndeclared: false })];
  expect([
    values.isState(undeclared),
    values.isState(declared),
    values.dropSetting(undeclared),
    values.takeChanged(),
  ]).toEqual([true, false, undefined, false]);
  expect([values.dropSetting(declared), values.takeChanged()]).toEqual(["t", true]);
  values.absorb({
    ...model(),
    metrics: [
      { name: "m", unit: "W", field: "y" },
      { name: "n", unit: "W", field: "x" },
    ],
  });
  expect(values.model).toEqual({ ...model(), states: [] });
  expect(
    [{}, { class: "button" }, { class: "button", label: "E" }].map(
      (more) => values.event({ name: "e", ...more }) && values.takeChanged(),
    ),
  ).toEqual([false, true, true]);
});

test("a device has at most 512 metrics", () => {
  const values = new DeviceValues(undefined);
  expect(range(513).filter((at) => values.place(reading({ metric: `m${at}` })))).toHaveLength(512);
  expect(values.place(reading({ metric: "m0", class: "new" }))?.metric.class).toBe("new");
});

function inspect(isStored: boolean) {
  const said = new Said("f", "d");
  said.measure("t", 212, { unit: "F" });
  said.measure("n", 1);
  said.state("topic.s", 2, { unit: "W" });
  said.event("e", "x");
  said.ignore("i", "Odd.");
  said.use("u", "Used.");
  const payload = bytesOf(JSON.stringify({ in: { t: 212 }, n: 1, s: 2, e: "x", i: { a: 1 }, u: 1, rest: 7 }));
  const device = fake<Parameters<typeof inspectedMessage>[0]>({
    app: "f",
    decoder: {},
    values: new DeviceValues(undefined),
    sorted: (one) => one,
  });
  return inspectedMessage(device, fake({ payload, isStored, note: "Old." }), said.decoded()[0]).fields;
}

test("an inspection says what became of each field", () => {
  expect(inspect(true)).toEqual([
    {
      path: "t",
      became: "metric",
      name: "t",
      value: 100,
      unit: "Cel",
      note: "It was converted from [degF].",
    },
    { path: "n", became: "metric", name: "n", value: 1, unit: "", note: "The device declares no unit." },
    { path: "topic.s", became: "state", name: "topic-s", value: 2, unit: "W" },
    { path: "e", became: "event", name: "e", value: "x" },
    { path: "i", became: "ignored", note: "Odd." },
    { path: "u", became: "used", note: "Used." },
    { path: "rest", became: "unread", value: 7, note: "Nothing in f reads this field." },
  ]);
  expect(
    inspect(false)
      .filter(({ note }) => note === "Old.")
      .map(({ path, became }) => `${path} ${became}`),
  ).toEqual(["t ignored", "n ignored", "e ignored"]);
  expect([shownPayload(hex("ff01")), shownPayload(bytesOf(`${"a".repeat(16_383)}ä`)).length]).toEqual([
    "hex ff01",
    16_383,
  ]);
});

test("a unit that has got its own metric from an earlier version keeps it", () => {
  const metrics = [
    { name: "rain", unit: "mm" },
    { name: "rain-in", unit: "in", field: "rain in in" },
  ];
  const placed = [metrics, metrics.slice(0, 1)].map((known) =>
    new DeviceValues(fake({ metrics: [], model: { metrics: known } })).place(
      reading({ metric: "rain", unit: "in", value: 2 }),
    ),
  );
  expect(placed).toMatchObject([
    { metric: { name: "rain-in" }, value: 2 },
    { metric: { name: "rain" }, value: 50.8 },
  ]);
});
