// @module-tag slow
/** `tardi test --profile`. Its format is compared with a profile that V8 writes. */
import { readFileSync, writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { appWriter } from "../../support/boards/written-app.ts";
import { runInProcess } from "../../support/command-line.ts";
import { byTier } from "../../support/tier.ts";

/** `long` does three times the work of `short`. */
const APP = appWriter()(
  [
    'import { after } from "tardigrade/firmware";',
    "function short(sum: number) {",
    "  for (let i = 0; i < 10_000; i++) sum = (sum * 31 + i) & 0xffff;",
    "  return sum;",
    "}",
    "function long(sum: number) {",
    "  for (let i = 0; i < 30_000; i++) sum = (sum * 31 + i) & 0xffff;",
    "  return sum;",
    "}",
    "export function setup() {",
    "  after(500, () => console.log(long(short(1))));",
    "}",
  ],
  { language: "typescript" },
);

async function profileOfV8(): Promise<Profiler.Profile> {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.start");
  await sleep(20);
  const { profile } = await session.post("Profiler.stop");
  session.disconnect();
  return profile;
}

/** Returns the names and types of a profile's fields, and checks that its nodes form a tree. */
function formatOf(profile: Profiler.Profile): unknown {
  const { nodes, samples = [], timeDeltas = [] } = profile;
  const [root, ...others] = nodes.map(({ id }) => id);
  expect(nodes.flatMap(({ children = [] }) => children).sort()).toEqual(others.sort());
  expect([root, ...others]).toEqual(expect.arrayContaining(samples));
  expect(timeDeltas.filter(Number.isInteger)).toHaveLength(samples.length);
  const typesOf = (object = {}) =>
    Object.fromEntries(Object.entries(object).map(([key, value]) => [key, typeof value]));
  return [typesOf(profile), typesOf(nodes[0]), nodes[0]?.callFrame];
}

test.each(byTier({ short: ["pico"], hunt: ["pico", "pico2"] }))(
  "on a %s, a scenario's profile has each function's line, caller and cycles",
  { timeout: 120_000 },
  async (board) => {
    const folder = dirname(APP);
    writeFileSync(join(folder, `${board}.test.yaml`), "steps: [delay: 1s]");
    const { code, stdout, stderr } = await runInProcess(
      ["test", `${board}.test.yaml`, "--profile", "--board", board],
      folder,
    );
    expect([code, stdout + stderr]).toEqual([0, expect.stringContaining(`${board}.cpuprofile`)]);
    const profile: Profiler.Profile = JSON.parse(readFileSync(join(folder, `${board}.cpuprofile`), "utf8"));
    expect(formatOf(profile)).toEqual(formatOf(await profileOfV8()));

    const { nodes, samples = [], timeDeltas = [] } = profile;
    const [short, long] = ["short", "long"].map((name) =>
      nodes.find(({ callFrame }) => callFrame.functionName === name),
    );
    const url = pathToFileURL(APP).href;
    expect([short?.callFrame, long?.callFrame]).toMatchObject([
      { url, lineNumber: 1 },
      { url, lineNumber: 5 },
    ]);
    expect(nodes.find(({ children }) => children?.includes(long?.id ?? 0))).toMatchObject({
      callFrame: { functionName: "(anonymous)", url, lineNumber: 10 },
      children: expect.arrayContaining([short?.id]),
    });
    const cyclesOf = (node?: Profiler.ProfileNode): number =>
      timeDeltas.reduce((sum, delta, at) => sum + (samples[at] === node?.id ? delta : 0), 0);
    expect(cyclesOf(long) / cyclesOf(short)).toBeCloseTo(3, 1);
    expect(nodes.map(cyclesOf)).toEqual(nodes.map(({ hitCount }) => hitCount));
  },
);

test.each(["--board virtual", "--soak 1d"])("--profile is refused with %s", async (option) => {
  const { code, stderr } = await runInProcess(["test", "--profile", ...option.split(" ")]);
  expect(code).not.toBe(0);
  expect(stderr).toContain(`Leave out ${option.replace(" 1d", "")}.`);
});
