/** The limits of the page's texts and time ranges, the order of a device's values, and what events change. */
import { describe, expect, test } from "vitest";
import type { GatewayEvent } from "../../host/model/service/service.ts";
import { ageText, bytesText, numberText, valueText, wordsOf } from "../../host/ui/format.ts";
import { apply, newModel, tick } from "../../host/ui/model.ts";
import { readParts, seriesKeysOf, seriesNamesOf } from "../../host/ui/series.ts";
import { durationMsOf, fixed, recentRangeFor } from "../../host/ui/time-range.ts";
import { mainValues, stateText } from "../../host/ui/values.ts";
import { device } from "../support/gateway/fake-service.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
/** The separators are the reader's. */
const digitsOf = (text: string): string => text.replace(/\D/g, "");

test.each([
  [1000.4, "1000"],
  [999.44, "9994"],
  [100.44, "1004"],
  [99.444, "9944"],
  [10.444, "1044"],
  [-9.4444, "9444"],
  [0.100_44, "01"],
  [0.099_444, "009944"],
])("%d is shown with the digits %s", (value, digits) => {
  expect(digitsOf(numberText(value))).toBe(digits);
});

test("only a bare number between 0.9 and 1.2 is shown in thousandths", () => {
  expect([0.9, 0.91, 1.19, 1.2].map((value) => digitsOf(valueText(value, "")))).toEqual([
    "09",
    "0910",
    "1190",
    "12",
  ]);
});

test("ages and sizes change their unit at round numbers", () => {
  const ages = [1999, 2000, 119_999, 120_000, 7_199_999, 7_200_000, 2 * DAY_MS - 1, 2 * DAY_MS].map(ageText);
  expect(ages).toEqual(["now", "2 s", "119 s", "2 min", "119 min", "2 h", "47 h", "2 d"]);
  expect([1000, 999_000, 1e6, 999e6, 1e9].map(bytesText)).toEqual([
    "1 kB",
    "999 kB",
    "1 MB",
    "999 MB",
    "1 GB",
  ]);
  expect(["startBatch", "fanOnC", "air_temp"].map(wordsOf)).toEqual(["Start batch", "Fan on C", "Air temp"]);
});

test("a range is half as long again as the age that it must show, and begins no earlier than 1970", () => {
  expect([599_999, 600_000, 9999 * DAY_MS].map(recentRangeFor)).toEqual(["15m", "1h", "2y"]);
  expect(["2d", "1y"].map(durationMsOf)).toEqual([172_800_000, 31_536_000_000]);
  expect(fixed({ fromMs: -5, toMs: -1 })).toEqual({ from: "0", to: "0" });
});

describe("a series", () => {
  async function asked(toMs: number, olderMs?: (toMs: number) => number): Promise<string> {
    const names: string[] = [];
    await readParts({ fromMs: 0, toMs }, async (resolution, span) => {
      names.push(resolution);
      return { points: [], ...(olderMs && { olderMs: olderMs(span.toMs) }) };
    });
    return names.join(" ");
  }

  test.each([
    [3 * HOUR_MS, "raw minute hour"],
    [3 * HOUR_MS + 1, "minute hour"],
    [4 * DAY_MS, "minute hour"],
    [4 * DAY_MS + 1, "hour"],
  ])("of %i ms is read as %s", async (spanMs, resolutions) => {
    expect(await asked(spanMs)).toBe(resolutions);
  });

  test("is read in at most ten pages of hours, and one of each finer resolution", async () => {
    expect(await asked(HOUR_MS, (toMs) => toMs - 1)).toBe(`raw minute${" hour".repeat(10)}`);
  });

  test("is one of at most eight in a chart", () => {
    const devices = [device("none", { metrics: [] }), ...[..."abcdefghi"].map((id) => device(id))];
    expect(seriesKeysOf(devices)).toEqual([..."abcdefgh"].map((id) => `${id}.temperature`));
    expect(seriesNamesOf([..."abcdefghi"].map((id) => `${id}.t`))).toHaveLength(8);
  });
});

describe("a device's values", () => {
  const metrics = [
    ["rssi", "dBm"],
    ["energy", "kW.h"],
    ["temp", "Cel"],
    ["load", "W"],
  ].map(([name = "", unit = ""]) => ({ name, unit, value: 1 }));
  const reported = { uptime: true, mode: "eco", lock: true, relay: true };
  const namesOf = (more: object, most: number) =>
    mainValues(device("a", more), most)
      .map((one) => (typeof one === "string" ? one : one.name))
      .join(" ");

  test("begin with its switch and its power, and end with what is about the device itself", () => {
    expect(namesOf({ metrics: [...metrics, { name: "unread", unit: "W" }], reported }, 9)).toBe(
      "relay load temp energy lock rssi mode uptime",
    );
  });

  test("leave room for one reading", () => {
    const switches = { reported: { relay1: true, relay2: true } };
    expect([namesOf(switches, 2), namesOf({ ...switches, metrics: [] }, 2)]).toEqual([
      "relay1 temperature",
      "relay1 relay2",
    ]);
  });

  test("tell a missing state from an unknown one", () => {
    expect([undefined, null].map((value) => stateText(device("a"), "x", value))).toEqual(["–", "unknown"]);
  });
});

describe("the model", () => {
  const modelAfter = (...events: object[]) => {
    const model = newModel();
    for (const event of [{ type: "device", device: device("a") }, ...events])
      apply(model, { offset: 0, ...event } as GatewayEvent);
    return model;
  };

  test("keeps a device's newest twenty commands, each in its place", () => {
    const command = (id: number) => ({ type: "command", command: { device: "a", id } });
    const ids = Array.from({ length: 21 }, (_, id) => id);
    expect(
      modelAfter(...[...ids, 20, 5].map(command))
        .commands.get("a")
        ?.map(({ id }) => id),
    ).toEqual(ids.slice(1).reverse());
  });

  test("takes a shadow's reported values into its device, and forgets a removed device", () => {
    const shadow = { device: "a", reported: { fan: true } };
    const model = modelAfter({ type: "shadow", shadow }, { type: "shadow", shadow: { device: "b" } });
    expect([model.shadows.get("a"), [...model.devices.values()].map(({ reported }) => reported)]).toEqual([
      shadow,
      [{ fan: true }],
    ]);
    expect(modelAfter({ type: "removed", device: "a" }).devices.size).toBe(0);
  });

  test("averages rates over one minute at most", () => {
    const model = modelAfter({ type: "readings", device: "a", readings: Array(120).fill({}) });
    const rates = [0, 120_000, 30_000].map((elapsedMs) => {
      tick(model, elapsedMs);
      return model.rates.get("a");
    });
    expect(rates).toEqual([undefined, 1, 0.5]);
  });
});
