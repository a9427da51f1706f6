// @module-tag slow
// @needs gcc
/** Pulse counts hold however long the app does not take its edges. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { cached, cacheFolder } from "../../../boards/toolchain/cache/cache.ts";
import { firmwareFile, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { keyOf } from "../../support/component/programs.ts";
import { seedOr, seedsByTier } from "../../support/tier.ts";

const HEADER = `#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#define HAS_EDGES 1
#define TARDI_EDGES_MAX ${LIMITS.EDGES_MAX}
#define TARDI_APP_USES_EDGES 1
#define TARDI_TALLIES_EDGES 1
#define RUNS_FROM_RAM
`;
const MAIN = `
static bool take(void) {
  double edge = component_edge_take();
  return edge != 0 && fwrite(&edge, sizeof edge, 1, stdout);
}
int main(void) {
  for (double order; fread(&order, sizeof order, 1, stdin);) {
    int64_t edge = order;
    if (edge > 0) component_edge_put(edge >> 1 & 63, edge & 1, edge >> 8);
    else if (edge == 0) take();
    else component_edges_clear();
  }
  while (take()) continue;
}
`;
const TAKE = 0;
const CLEAR = -1;

let program: string;
beforeAll(async () => {
  const files = new Map([
    ["component.h", HEADER],
    ["table.generated.h", firmwareFile("ports/bare/common/table.generated.h")],
    ["main.c", firmwareFile("component/edge-queue.c") + MAIN],
  ]);
  const key = keyOf(files, "edge queue");
  await cached(key, [], async (folder) => {
    await writeComponent(folder, files);
    await run("gcc", ["-O1", "main.c", "-o", "program"], folder);
  });
  program = join(cacheFolder(), key, "program");
});

/** Queues edges and follows the orders between them. Returns all that the app gets. */
function played(orders: readonly number[]): number[] {
  const output = execFileSync(program, {
    input: Buffer.from(Float64Array.from(orders).buffer),
    maxBuffer: 1e8,
  });
  return [...new Float64Array(new Uint8Array(output).buffer)];
}
const usOf = (edge = 0): number => Math.floor(edge / 256);
const isLost = (edge: number): boolean => (edge & 128) !== 0;
const onPin = (edges: number[], pin: number) => edges.filter((edge) => ((edge >> 1) & 63) === pin);
const ascending = (numbers: number[]) => numbers.toSorted((one, other) => one - other);

function signal(pin: number, count: number, levelUs: (index: number) => number): number[] {
  let us = 0;
  return Array.from({ length: count }, (_, index) => {
    us += levelUs(index);
    return us * 256 + pin * 2 + (index % 2);
  });
}

/** Counts as PulseMeter does. */
function pulsesOf(edges: number[], bounceUs: number): number {
  const steady = edges.filter((edge, at) => usOf(edge) - usOf(edges[at - 1]) >= bounceUs);
  return steady.filter((edge, at) => edge % 2 === 1 && Number(steady[at - 1]) % 2 === 0).length;
}

test("the first 512 edges keep their times", () => {
  const edges = signal(63, LIMITS.EDGES_MAX, (index) => 1 + index ** 2);
  expect(played(edges)).toEqual(edges);
});

test("ten minutes of a flow meter at 225 Hz arrive unchanged", () => {
  const edges = signal(5, 600 * 450, (index) => (index % 2 ? 1500 : 2944));
  const got = played(edges);
  expect(edges.findIndex((edge, at) => edge !== got[at])).toBe(-1);
});

test("every debouncer counts a bouncing contact exactly, whenever the app takes the edges", () => {
  for (const seed of seedsByTier({ short: 15, hunt: 400 })) {
    const random = seededRandom(seed);
    const edges = signal(63, 4000, () =>
      random.chance(0.2) ? 15_000 + random.below(30_000) : random.below(2 ** (5 + random.below(7))) + 1,
    );
    const got = played(
      edges.flatMap((edge) => [edge, ...Array(random.chance(0.002) ? random.below(700) : 0).fill(TAKE)]),
    );
    for (const bounceUs of [0, 100, 1000, 3000, 5000, 10_000, 20_000])
      expect(pulsesOf(got, bounceUs), `seed ${seed}, ${bounceUs} µs`).toBe(pulsesOf(edges, bounceUs));
    expect([got.length, got.at(-1), got.some(isLost)]).toEqual([edges.length, edges.at(-1), false]);
  }
});

test("eight pins keep their counts, time never goes back, and the loss of their order is reported", () => {
  const pins = [0, 1, 2, 3, 4, 5, 6, 7];
  const got = played(ascending(pins.flatMap((pin) => signal(pin, 2000, (index) => 300 * pin + 200 + index))));
  expect(pins.map((pin) => pulsesOf(onPin(got, pin), 100))).toEqual(pins.map(() => 1000));
  expect(got.map(usOf)).toEqual(ascending(got.map(usOf)));
  expect(got.some(isLost)).toBe(true);
});

test.each([
  [1, false],
  [2, true],
  [9, true],
])("noise on %i pins loses edges, and reports that: %s", (pins, loses) => {
  const random = seededRandom(seedOr(1));
  const noise = () => [10, 200, 2000, 6000, 30_000][random.below(5)] as number;
  const edges = ascending(Array.from({ length: pins }, (_, pin) => signal(pin, 9000, noise)).flat());
  const got = played(edges);
  expect([got.length < edges.length, got.some(isLost)]).toEqual([loses, loses]);
});

test("a signal that is always too fast for the app does not delay it more and more", () => {
  const got = played(signal(5, 100_000, () => 10).flatMap((edge, at) => (at % 2 ? [edge, TAKE] : edge)));
  expect(got.length - 50_000).toBeLessThan(6000);
  expect(got.some(isLost)).toBe(true);
});

test("a restarted app gets none of the earlier edges", () => {
  const edges = signal(5, 2000, () => 500);
  expect(played([...edges.slice(0, 1000), CLEAR, ...edges.slice(1000)])).toEqual(edges.slice(1000));
});
