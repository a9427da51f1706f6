/** What `tardi doctor` says about a row that version 0.7.0 has stored. */
import { expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { type DeviceRow, newRow } from "../../../host/gateway/data/state/device-row.ts";
import { DeviceValues } from "../../../host/gateway/devices/plain/device-values.ts";
import { findGuesses } from "../../../host/server/doctor/guesses.ts";
import { fake } from "../../support/small-fakes.ts";

const [OLD, NEW] = ["00000000000A", "00000000000D"];
const field = "DS18B20.Temperature";
const metrics = [
  { name: "room", field, unit: "Cel", sensor: OLD, standIn: NEW },
  { name: "spare", field: `${NEW}.Temperature`, unit: "Cel", sensor: NEW, mayReplace: [OLD] },
];
const row = fake<DeviceRow>({
  ...newRow("store"),
  model: { metrics, states: [{ name: "target", kind: "state", accepts: { min: 30, max: 75 } }] },
  values: { room: { value: 4 } },
  desired: { entries: { target: 0, other: 600 } },
});
const found = (yaml: string) => findGuesses(loadConfig(yaml, "t.yaml"), [row]).map(({ advice }) => advice);

test("a probe that stands in and a desired value out of range are listed, until their remedies are applied", () => {
  expect(found("")).toEqual([
    expect.stringContaining(`{ address: "${NEW}", metric: room }`),
    expect.stringContaining("target must be at least 30, not 0."),
  ]);
  const sensors = `plain: { sensors: [{ address: "${NEW}", metric: room }] }`;
  expect(found(`${sensors}\nmeanings: [{ state: target, min: 0 }]`)).toEqual([]);
});

test("the probe of such a row stands in no longer", () => {
  const reading = { metric: "room", field, unit: "Cel", value: -18, sensor: NEW };
  const values = new DeviceValues(fake({ model: row.model }));
  expect(values.bySensors("store", fake({ readings: [reading] }))).toMatchObject({
    readings: [{ metric: "spare" }],
    failed: ["room"],
  });
});
