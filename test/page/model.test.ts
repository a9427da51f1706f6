/** The page's logic without a browser. */

import { describe, expect, test } from "vitest";
import { type FleetQuery, fleetQueryOf, select, talliesOf } from "../../host/ui/fleet-query.ts";
import {
  agoText,
  bytesText,
  numberText,
  parseArguments,
  parseDesired,
  parseValue,
  valueText,
} from "../../host/ui/format.ts";
import { apply, newModel, tick } from "../../host/ui/model.ts";
import { device } from "../support/gateway/fake-service.ts";

describe("what people read", () => {
  test.each([
    [21.5321, "Cel", "21.53 °C"],
    [0.00421, "kW.h", "0.00421 kWh"],
    [1013.2, "hPa", "1,013 hPa"],
    [0, "1", "0"],
    [900, "[ppm]", "900 ppm"],
    [68, "[degF]", "68 °F"],
    [12, "ug/m3", "12 µg/m³"],
    [2, "[gal_us]/min", "2 gal/min"],
    [760, "mm[Hg]", "760 mmHg"],
    [1.05, "1", "1.050"],
    [1.0487, "SG", "1.0487 SG"],
    [1, "SG", "1.000 SG"],
    [1, "1", "1"],
    [1.05, "V", "1.05 V"],
    [undefined, "V", "–"],
    [Number.NaN, "V", "– V"],
  ])("%s %s is %s", (value, unit, text) => expect(valueText(value, unit)).toBe(text));

  test.each([
    [0, "now"],
    [12_000, "12 s ago"],
    [240_000, "4 min ago"],
    [4 * 3_600_000, "4 h ago"],
    [9 * 86_400_000, "9 d ago"],
    [-5, "now"],
    [Number.NaN, "never"],
  ])("%s ms is %s", (age, text) => expect(agoText(age)).toBe(text));

  test("sizes and numbers", () => {
    expect([999, 1500, 104e6, 3e9].map(bytesText)).toEqual(["999 B", "1.5 kB", "104 MB", "3 GB"]);
    expect(numberText(Number.POSITIVE_INFINITY)).toBe("–");
  });

  test("what is typed becomes a value", () => {
    expect(["true", "27.5", " auto ", ""].map(parseValue)).toEqual([true, 27.5, "auto", undefined]);
    expect(parseArguments("seconds=5  zone=north")).toEqual({ args: { seconds: 5, zone: "north" } });
    expect(parseArguments('a=#ff8000 b="007" c="x y"')).toEqual({
      args: { a: "#ff8000", b: "007", c: "x y" },
    });
    expect(["007", '"007"', " "].map((text) => parseDesired(text, "Garden"))).toEqual([
      "007",
      "007",
      undefined,
    ]);
    expect(parseDesired("007", 5)).toBe(7);
    expect(parseArguments("seconds")).toEqual({ wrong: "seconds" });
    expect(parseArguments("=5")).toEqual({ wrong: "=5" });
  });
});

describe("the model", () => {
  const readings = (value: number, timeMs: number) =>
    ({
      type: "readings",
      offset: 1,
      device: "gh-1",
      total: 102,
      readings: [{ metric: "temperature", timeMs, value }],
    }) as const;

  test("follows readings, and never goes back in time", () => {
    const model = newModel();
    apply(model, readings(1, 1));
    expect(model.devices.size).toBe(0);
    apply(model, { type: "device", offset: 1, device: device("gh-1") });
    apply(model, readings(22, 1_900_000_000_000));
    apply(model, readings(19, 1_000));
    expect(model.devices.get("gh-1")).toMatchObject({
      lastSeenMs: 1_900_000_000_000,
      counts: { readings: 102 },
    });
    expect(model.devices.get("gh-1")?.metrics[0]).toMatchObject({ value: 22 });
    tick(model, 1000);
    expect(model.rates.get("gh-1")).toBe(2);
    tick(model, 1000);
    expect(model.rates.get("gh-1")).toBe(1);
    // Replayed from the log.
    model.countFrom = 2;
    apply(model, readings(20, 1_900_000_000_001));
    tick(model, 1000);
    expect(model.rates.get("gh-1")).toBeCloseTo(2 / 3);
  });

  test("does not count readings again that a device's summary includes", () => {
    const model = newModel();
    const counts = { ...device("gh-1").counts, readings: 102 };
    apply(model, { type: "device", offset: 0, device: device("gh-1", { counts }) });
    apply(model, readings(22, 1));
    apply(model, { ...readings(21, 0), total: 101 });
    expect(model.devices.get("gh-1")?.counts.readings).toBe(102);
  });

  test("keeps commands by id", () => {
    const model = newModel();
    const command = { device: "a", id: 7, name: "water", sentMs: 1 } as const;
    apply(model, { type: "command", offset: 1, command: { ...command, state: "sent" } });
    apply(model, { type: "command", offset: 2, command: { ...command, state: "acked" } });
    expect(model.commands.get("a")).toMatchObject([{ state: "acked" }]);
  });

  test("searches, filters and sorts", () => {
    const model = newModel();
    const errors = (count: number) => ({ ...device("x").counts, errors: count });
    for (const one of [
      device("b-2", { counts: errors(5), tags: ["valves"], place: "barn" }),
      device("a-1", { state: "offline", board: "pico" }),
      device("c-3", { app: "blink" }),
    ])
      model.devices.set(one.id, one);
    const all = fleetQueryOf(new URLSearchParams("sort=id"));
    const ids = (query: Partial<FleetQuery>) => select(model, { ...all, ...query }).map(({ id }) => id);
    expect(ids({})).toEqual(["a-1", "b-2", "c-3"]);
    expect(ids({ descending: true })).toEqual(["c-3", "b-2", "a-1"]);
    expect(ids({ sort: "errors", descending: true })).toEqual(["b-2", "a-1", "c-3"]);
    expect(ids({ search: "PICO green" })).toEqual(["a-1"]);
    expect(ids({ state: "offline" })).toEqual(["a-1"]);
    expect(talliesOf(model, "group").map(({ name }) => name)).toEqual([
      "blink on virtual",
      "greenhouse on pico",
      "greenhouse on virtual",
    ]);
    expect(ids({ group: "greenhouse on virtual" })).toEqual(["b-2"]);
    expect(talliesOf(model, "tag")).toEqual([{ name: "valves", count: 1, troubled: 0 }]);
    expect(ids({ place: "barn" })).toEqual(["b-2"]);
    expect([ids({ tag: "valves" }), ids({ search: "BARN valves" })]).toEqual([["b-2"], ["b-2"]]);
  });

  test("a device that another gateway serves is not among those that are gone", () => {
    const model = newModel();
    for (const one of [
      device("here", { state: "offline" }),
      device("there", { state: "unknown", servedBy: "barn" }),
    ])
      model.devices.set(one.id, one);
    const query = fleetQueryOf(new URLSearchParams("state=offline&sort=constructor"));
    expect(select(model, query).map(({ id }) => id)).toEqual(["here"]);
    expect(select(model, { ...query, state: "" })).toHaveLength(2);
  });
});
