import { expect, test } from "vitest";
import { DiskWear } from "../../../host/io/machine/disk-wear.ts";

/** The second partition of a card of 32 GB. */
function card(more: Record<string, string> = {}, isCard = true) {
  const files: Record<string, string> = { "p2/partition": "2\n", "p2/../size": "62500000\n", ...more };
  const wear = new DiskWear("p2", isCard, (path) => files[path] ?? "");
  return (hours: number, gigabytes: number) => {
    files["p2/../stat"] =
      `    9531     6003   713054    31235     4022     5106   ${(gigabytes * 1e9) / 512}   1 0\n`;
    return wear.sample(hours * 3600);
  };
}

test("the rate is that of the last day, and gives the life of a card", () => {
  const after = card();
  expect(after(0.1, 1)).toEqual({});
  expect(after(12, 8)).toEqual({ diskWrittenPerDayBytes: 16e9, cardLifeLeftYears: 1.1 });
  for (let hour = 1; hour < 48; hour += 1) after(12 + hour, 8 + hour / 8);
  expect(after(60, 14)).toEqual({ diskWrittenPerDayBytes: 3e9, cardLifeLeftYears: 5.8 });
  // The kernel's counter has wrapped.
  expect([after(61, 0), after(73, 1).diskWrittenPerDayBytes]).toEqual([{}, 2e9]);
});

test("an eMMC's own estimate counts, another disk gets no forecast, and an unknown one no figure", () => {
  expect(card({ "p2/../device/life_time": "0x01 0x05\n" })(24, 16)).toMatchObject({
    cardWornShare: 0.5,
    cardLifeLeftYears: 0.55,
  });
  expect(card({}, false)(24, 16)).toEqual({ diskWrittenPerDayBytes: 16e9 });
  expect(new DiskWear("none", true, () => "").sample(86_400)).toEqual({});
});
