import { expect, onTestFinished, test } from "vitest";
import { SimulatedCrash } from "../../host/simulation/machine/disk.ts";
import { ignoring, OUTAGES, reportUnexpectedTo } from "../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../protocols/error.ts";

test("only the expected codes are dropped in silence, and any other is reported once with its place", () => {
  const reports: string[] = [];
  onTestFinished(reportUnexpectedTo((text) => reports.push(text)));
  const drop = ignoring(OUTAGES, "ENOENT", "AbortError");
  drop(new TardigradeError("TIMED_OUT", "It is late."));
  drop(Object.assign(new Error("no file"), { code: "ENOENT" }));
  drop(new DOMException("stopped", "AbortError"));
  drop(new SimulatedCrash("It was killed."));
  expect(reports).toEqual([]);
  for (let tick = 0; tick < 3; tick += 1) drop(new TypeError("x is not a function"));
  drop(new TardigradeError("STATE_CORRUPT", "A page is damaged."));
  drop(undefined);
  expect(reports).toEqual([
    expect.stringMatching(/with TypeError: x is not a function at .*dropped-errors\.test\.ts/),
    expect.stringContaining("with STATE_CORRUPT: A page is damaged."),
    expect.stringContaining("undefined"),
  ]);
});
