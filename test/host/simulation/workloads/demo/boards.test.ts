/** What the demo tells its gateway and its boards, and how it judges changes of their settings. */

import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { parse } from "yaml";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { ApplyRuns } from "../../../../../host/simulation/workloads/demo/apply-runs.ts";
import {
  boardsArguments,
  boardsConfig,
  type StartBoards,
  tuningConfig,
} from "../../../../../host/simulation/workloads/demo/boards.ts";
import { askToEnd, endChild, usageOf } from "../../../../../host/simulation/workloads/demo/child.ts";
import type { StartOptions } from "../../../../../host/simulation/workloads/demo/options.ts";
import { seriesFile } from "../../../../../host/simulation/workloads/demo/series-file.ts";
import { standIn } from "../../../../support/stand-in.ts";

const OPTIONS = standIn<StartOptions>({
  app: "apps/greenhouse/app.ts",
  virtual: 3,
  csv: "w.csv",
  site: "s",
  columns: [{ column: "t", low: 1, high: 2 }],
});
const VIRTUAL = standIn<StartBoards>({ image: "img", picoPorts: [] });
const ALL = { ...VIRTUAL, weatherImage: "wx", picoPorts: [71], uno: { port: 72, hex: "f.hex" } };

test("the gateway is configured with the ports of the emulated boards", () => {
  expect(boardsConfig(VIRTUAL)).toEqual([]);
  expect(parse(boardsConfig(ALL).join("\n"))).toMatchObject({
    serial: [{ port: "tcp://127.0.0.1:71", device: "pico-01" }],
    firmata: [{ port: "tcp://127.0.0.1:72", device: "uno-01" }],
  });
});

test("the boards' process is told of each kind of board", () => {
  const usual =
    "boards run --url U --site s --count 3 --image img --csv w.csv --row-ms 1000 --prefix greenhouse";
  expect(boardsArguments(OPTIONS, VIRTUAL, "U").join(" ")).toBe(`${usual} --column t:1:2`);
  expect(boardsArguments(OPTIONS, ALL, "U").join(" ")).toBe(
    `${usual} --weather-image wx --column t:1:2 --pico-image ${join("img", "flash.bin")} --pico-port 71 --uno-hex f.hex --uno-port 72`,
  );
});

test("the last greenhouse's pump is tuned, unless the run changes its settings itself", () => {
  expect(parse(tuningConfig(OPTIONS).join())).toEqual({
    tuning: [
      {
        device: "greenhouse-03",
        setting: "pumpOnPercent",
        min: 10,
        max: 40,
        metric: "soilMoisture",
        better: "more",
      },
    ],
  });
  for (const other of [{ virtual: 0 }, { apply: 1 }, { rollout: true }, { app: "blink.ts" }])
    expect(tuningConfig({ ...OPTIONS, ...other })).toEqual([]);
});

test("the series comes from the given file, or from the sample data", () => {
  expect([seriesFile(import.meta.filename), seriesFile(undefined)]).toEqual([
    import.meta.filename,
    expect.stringMatching(/weather\.csv$/),
  ]);
  expect(() => seriesFile("no-such.csv")).toThrow("There is no file no-such.csv");
});

test("each change of a setting is counted by its outcome, once the boards show that outcome", async () => {
  const outcomes = ["aborted", "committed", "aborted"];
  const asked: number[] = [];
  let values = { fanOnC: 30 };
  const request = async (verb: string, { desired }: { desired: typeof values }) => {
    if (verb === "shadow/get") return { desired: values, reported: values };
    const state = outcomes[asked.push(desired.fanOnC) - 1];
    if (state === "committed") values = desired;
    return { state };
  };
  const runs = new ApplyRuns(standIn({ request }), ["a", "b"]);
  await runs.run(3);
  await runs.run(3);
  expect([runs.count, runs.isOver, asked]).toEqual([
    { committed: 1, aborted: 2, half: 0 },
    true,
    [30.0625, 30.125, 30.1875],
  ]);
});

test.each([
  [19_999, 0],
  [20_000, 1],
])("a child that ends after %d ms is killed %d times", async (ms, kills) => {
  const clock = new SimulatedClock();
  const process = { kill: vi.fn(), stdin: { end: vi.fn() } };
  const { promise: exited, resolve } = Promise.withResolvers<number>();
  askToEnd(standIn({ process }));
  const ending = endChild(standIn({ process, exited }), clock);
  await clock.advance(ms);
  resolve(0);
  await ending;
  expect([process.stdin.end.mock.calls.length, process.kill.mock.calls.length, clock.pendingAlarms]).toEqual([
    1,
    kills,
    0,
  ]);
});

test.runIf(process.platform === "linux")("the usage of a process agrees with what it says of itself", () => {
  const cpuS = () => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  const [before, usage, after] = [cpuS(), usageOf(process.pid), cpuS()];
  expect(usage?.cpuS).toBeGreaterThan(before - 0.05);
  expect(usage?.cpuS).toBeLessThan(after + 0.05);
  expect(usage?.rssBytes).toBeGreaterThan(1e6);
  expect(usageOf(undefined)).toBeUndefined();
});
