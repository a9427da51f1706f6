/** What the tools make of an app's cycles and of its heap. */

import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import type { Call } from "../../../../../boards/simulators/pico/call-tree.ts";
import {
  cpuProfileOf,
  type ProfiledFunction,
} from "../../../../../host/simulation/tools/firmware/cpu-profile.ts";
import { heapCensus } from "../../../../../host/simulation/tools/firmware/heap-census.ts";
import {
  largestHolders,
  leaksIn,
  quartersOf,
} from "../../../../../host/simulation/tools/firmware/heap-trend.ts";
import { standIn } from "../../../../support/stand-in.ts";

const call = (name: string | undefined, file: string, cycles: number, ...callees: Call<ProfiledFunction>[]) =>
  standIn<Call<ProfiledFunction>>({
    range: name && { name, declared: { file, first: 10 } },
    cycles,
    callees: new Map(callees.entries()),
  });

test("a profile has each chain of calls once, the most expensive first, with links only to the app's files", () => {
  const loop = call("app/loop", "app.ts", 1, call("app/loop~anonymous|0", "app.ts", 20));
  const root = call(undefined, "", 0, call(undefined, "", 5), loop, call("start:~lib/a", "~lib/a.ts", 9));
  const { nodes, ...times } = cpuProfileOf(root);
  const own = { scriptId: "1", url: pathToFileURL("app.ts").href, lineNumber: 9, columnNumber: 0 };
  const other = { scriptId: "0", url: "", lineNumber: -1, columnNumber: -1 };
  expect(nodes).toEqual([
    { id: 1, hitCount: 0, children: [2, 4, 5], callFrame: { functionName: "(root)", ...other } },
    { id: 2, hitCount: 1, children: [3], callFrame: { functionName: "loop", ...own } },
    { id: 3, hitCount: 20, children: [], callFrame: { functionName: "(anonymous)", ...own } },
    { id: 4, hitCount: 9, children: [], callFrame: { functionName: "(top level)", ...other } },
    { id: 5, hitCount: 5, children: [], callFrame: { functionName: "(system)", ...other } },
  ]);
  expect(times).toEqual({
    startTime: 0,
    endTime: 35,
    samples: [2, 2, 3, 3, 4, 4, 5, 5],
    timeDeltas: [0, 1, 0, 20, 0, 9, 0, 5],
  });
});

test("a census adds up the objects of each line, with their headers and padding", () => {
  const memory = new DataView(new ArrayBuffer(128));
  for (const [at, site, bytes] of [
    [8, 3, 9],
    [32, 3, 0],
    [40, 4, 8],
    [56, 0, 0],
    [64, 9, 0],
  ] as const) {
    memory.setUint16(at + 2, site, true);
    memory.setUint32(at + 4, bytes, true);
  }
  const app = {
    memory,
    heap_start: { value: 8 },
    heap_collect: () => 72,
    heap_limit: { value: 100 },
    heap_end: { value: 128 },
  };
  expect(
    heapCensus(
      standIn({
        siteFiles: [
          ["a.ts", 3],
          ["b.ts", 5],
        ],
      }),
      standIn(app),
    ),
  ).toEqual({ liveBytes: 92, lines: { "a.ts:3": 32, "b.ts:1": 16, "an unknown line": 16 } });
  expect(
    [undefined, { ...app, heap_collect: undefined }].map((one) =>
      heapCensus(standIn({}), standIn(one as object)),
    ),
  ).toEqual([undefined, undefined]);
});

test.each([
  [[0, 0, 0, 0, 1, 1, 64, 64], 64],
  [[0, 0, 0, 0, 0, 0, 64, 64], 64],
  [[0, 0, 0, 0, 1, 1, 63, 63], 0],
  [[0, 0, 9, 9, 8, 8, 99, 99], 0],
  [[0, 0, 0, 0, 99, 99, 99, 100], 0],
  [[0, 0, 0, 0, 1, 99, 99, 99], 0],
  [[0, 0, 0, 99, 1, 1, 99, 99], 0],
])("a line that holds %j leaks %d bytes", (series, bytes) => {
  expect(leaksIn(series.map((held) => ({ liveBytes: 0, lines: { a: held } })))).toEqual(
    bytes ? [{ line: "a", bytes }] : [],
  );
});

test("no quarter of a short series is empty, and the three largest holders are named", () => {
  expect(quartersOf([1, 2]).map(({ low, high }) => [low, high])).toEqual([
    [1, 1],
    [1, 1],
    [2, 2],
    [2, 2],
  ]);
  expect(
    largestHolders({ liveBytes: 0, lines: { a: 70, b: 90, c: 64, d: 80 } }).map(({ line }) => line),
  ).toEqual(["b", "d", "a"]);
});
