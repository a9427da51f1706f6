// @module-tag slow
// @module-tag release
/** An app gets at least as far before it runs out of stack or heap as it did with each released compiler. */
import { expect, test } from "vitest";
import { buildFirmware } from "../../host/exports/testing.ts";
import { appWriter } from "../support/boards/written-app.ts";
import { byTier, IS_HUNT } from "../support/tier.ts";
import { CAPACITY_APPS, capacityApp } from "./capacity-apps.ts";

type Name = keyof typeof CAPACITY_APPS;

/** These are the most that any released version held on its virtual board, in the classic layout with the default heap. */
const CAPACITIES: Readonly<Record<Name, number>> = {
  "nested calls of a sum": 71,
  "brackets in a recursive parser": 15,
  "sorted numbers in a recursive quicksort": 18,
  "sorted numbers in a quicksort that filters": 18,
  "links in a recursive copy of a list": 69,
  "levels of a search tree": 65,
  "cells of a flood fill": 34,
  "parsed records with 4 fields": 156,
  "parsed records with 9 fields": 89,
  "parsed records with 30 fields": 27,
  "object literals": 1018,
  strings: 814,
  closures: 1358,
  "small maps": 267,
  "empty sets": 673,
  "entries of a Map": 1536,
  "keys of a record": 889,
  "waiting promises": 813,
};
const SHORT_TIER: readonly Name[] = ["brackets in a recursive parser"];

const write = appWriter();
const LONG = { timeout: 240_000 };

async function start(code: string, board: "virtual" | "pico" | "pico2", more = {}) {
  const path = write([capacityApp(code)], {
    language: "typescript",
    capabilities: ["commands", "log"],
    ...more,
  });
  return (await buildFirmware(path, { board })).start({ allowTraps: true });
}

async function expectCapacity(name: Name, board: "virtual" | "pico" | "pico2"): Promise<void> {
  const { gateway } = await start(CAPACITY_APPS[name], board);
  const pinned = CAPACITIES[name];
  let steps = 0;
  while (steps < pinned && (await gateway.command("step").catch(() => 0)) === steps + 1) steps += 1;
  expect(steps).toBe(pinned);
}

test.each(IS_HUNT ? (Object.keys(CAPACITIES) as Name[]) : SHORT_TIER)(
  "the virtual board holds as many %s as before",
  LONG,
  (name) => expectCapacity(name, "virtual"),
);

test.each((["pico", "pico2"] as const).slice(0, byTier({ short: 1, hunt: 2 })))(
  "a %s holds as many brackets as before",
  LONG,
  (board) => expectCapacity("brackets in a recursive parser", board),
);

test("a Pico reports a recursion that outgrows its spare stack, and starts the app again", LONG, async () => {
  const { gateway, clock } = await start(
    `const sum = (n: number): number => (n > 0 ? n + sum(n - 1) : (console.log("bottom"), 0));
    function step(n: number) { return sum(150 * n * n); }`,
    "pico",
  );
  expect(await gateway.command("step")).toBe(1);
  await expect(gateway.command("step")).rejects.toThrow();
  await clock.advance("61s");
  expect(await gateway.command("step")).toBe(1);
  await clock.advance(200);
  expect([gateway.errors(), gateway.logs()]).toEqual([["APP_TRAP"], ["bottom", "bottom"]]);
});

test("maps find their keys while a full heap takes their indexes, and after that", LONG, async () => {
  // With their indexes, the maps and the array would not fit together.
  const { gateway } = await start(
    `const maps = Array.from({ length: 10 }, () => new Map<number, number>());
    const match = /b/.exec("ab");
    let ballast: unknown;
    function step(n: number) {
      ballast = undefined;
      for (const map of maps) {
        for (let key = 0; key < 25; key++) map.set(key + n, key);
        map.delete(n - 1);
      }
      if (n % 2 === 0) ballast = new Uint8Array(5600);
      for (const map of maps) if (map.get(n + 7) !== 7 || map.has(n - 1) || match?.index !== 1) count = -9;
    }`,
    "virtual",
    { heapBytes: 12_000 },
  );
  for (let step = 1; step <= 6; step += 1) expect(await gateway.command("step")).toBe(step);
});
