// @module-tag slow
// @module-tag release
/** What `tardi inspect` says, of each kind of file, and of two versions. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { decode } from "../../../boards/toolchain/back-end/decode.ts";
import { inspect } from "../../../boards/toolchain/inspect/inspect.ts";
import { pictureOf } from "../../../boards/toolchain/inspect/picture.ts";
import { reachOf } from "../../../boards/toolchain/inspect/reach.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { inspectCommand } from "../../../host/cli/inspect/inspect-command.ts";
import { writeImage } from "../../../host/simulation/tools/firmware/image-folder.ts";
import { rolloutText } from "../../../host/terminal/rollout-text.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { flipped, KEY } from "../../support/updates/releases.ts";
import { RolloutFleet } from "../../support/updates/rollout-fleet.ts";

const SOURCE = "test/fixtures/apps/inspected/app.ts";
const BLINK = "firmware/apps/blink/app.ts";
const app = await builtApp(SOURCE);
const inspection = await inspect(app);
const release = await makeRelease(app, { key: KEY, sequence: 2, boards: ["virtual"] });
const folder = mkdtempSync(join(tmpdir(), "inspect-"));
afterAll(() => rmSync(folder, { recursive: true }));

const entry = (name: string) => inspection.entries.find((one) => one.name === name);
const touches = (name: string) => entry(name)?.touches.map(({ verb, what }) => `${verb} ${what}`);

function fileOf(name: string, bytes: Uint8Array): string {
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}

async function printed(...given: Parameters<typeof inspectCommand>): Promise<string> {
  using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  await inspectCommand(...given);
  return write.mock.calls.map(([text]) => text).join("");
}

test("each callback has its own pins: both that a jumper chooses from, and all of an array", () => {
  expect(touches("every 100 ms")).toEqual(["drives pin 7", "drives pin 8", "reads ADC 0", "reads ADC 1"]);
  expect(touches("every 200 ms")).toEqual(["drives pin 6", "drives pin 15"]);
  expect(entry("command any")?.touches).toEqual([{ verb: "drives", what: "some pin", isExact: false }]);
  expect(inspection.doubts).toEqual([]);
});

test("an input acts on an output by value, and by a test in another callback", () => {
  expect(inspection.flows).toEqual([
    { from: ["ADC 1", "pin 14"], to: "pin 6" },
    { from: ["ADC 0"], to: "pin 7" },
    { from: ["ADC 0"], to: "pin 8" },
    { from: ["ADC 1", "pin 14"], to: "pin 15" },
    { from: ["command arguments"], to: "some pin" },
  ]);
});

test("a counted loop has a bound; recursion and a search leave none, and are named", () => {
  expect(entry("every 100 ms")?.cycles.most).toBeGreaterThan(20 * 10);
  expect(entry("command deep")?.stackBytes).toEqual({ most: null, because: ["fibonacci calls itself"] });
  expect(entry("command any")?.cycles).toMatchObject({ most: null });
  expect(entry("command any")?.stackBytes.most).toBeGreaterThan(0);
});

test("source, image and release give the same answer", async () => {
  await writeImage(folder, app);
  for (const path of [SOURCE, join(folder, "app.wasm"), fileOf("release.wasm", release)])
    expect(JSON.parse(await printed({ app: path }, { json: true }))).toEqual(inspection);
  const svg = join(folder, "app.svg");
  const text = await printed({ app: SOURCE }, { calls: true, svg });
  expect(text).toContain("stack   no bound found: fibonacci calls itself");
  expect(text).toContain("fibonacci -> fibonacci");
  expect(text).toContain("pin 7 <- ADC 0");
  expect(readFileSync(svg, "utf8")).toContain(">some pin</text>");
  await expect(printed({ app: SOURCE }, { svg: join(folder, "no/app.svg") })).rejects.toThrow("no folder");
  expect(pictureOf({ ...inspection, name: "<script>" })).not.toContain("<script>");
});

test.each([
  ["text", Buffer.from("hello"), /not WebAssembly/],
  ["another module", Buffer.from("0061736d01000000", "hex"), /not an app/],
  ["a changed release", flipped(release, release.length - 1), /changed after it was signed/],
])("%s is refused", async (_, bytes, message) => {
  await expect(inspectCommand({ app: fileOf("bad.wasm", bytes) }, {})).rejects.toThrow(message);
});

test.runIf(IS_HUNT)(
  "an app whose setup() may collect garbage stays within the limit of steps",
  {
    timeout: 300_000,
  },
  async () => {
    const { entries } = await inspect(await builtApp("test/fixtures/apps/freezer/app.ts"));
    expect(entries[0]?.touches).toContainEqual({ verb: "drives", what: "pin 7", isExact: true });
    expect(entries.map(({ name }) => name)).toContain("command target");
  },
);

test.runIf(IS_HUNT)(
  "pins and names stay known after a saved string, and on their way through the heap",
  {
    timeout: 120_000,
  },
  async () => {
    const { entries } = await inspect(await builtApp("test/fixtures/apps/inspected-heap/app.ts"));
    const used = entries.slice(1, 6).map(({ touches }) =>
      touches
        .map(({ what }) => what)
        .filter((what) => /pin|metric/.test(what))
        .join(),
    );
    expect(used).toEqual(["pin 2,pin 3", "pin 6,pin 7", "pin 8", "pin 9", "metric count"]);
  },
);

test("when its steps run out, it says so, and leaves out nothing that a callback can do", () => {
  const { entries, flows, doubts } = reachOf(decode(app.wasm), app.names, { steps: 50, inexactSteps: 50 });
  expect(doubts).toEqual([expect.stringContaining("are unknown")]);
  expect(entries.map(({ name }) => name)).toEqual(inspection.entries.map(({ name }) => name));
  for (const [at, { name, touches, calls }] of inspection.entries.entries()) {
    const wide = entries[at]?.touches.map(({ verb, what }) =>
      `${verb} ${what}`.replace(/ value$| channel$/, ""),
    );
    for (const { verb, what } of touches)
      expect(
        [`${verb} ${what}`, `${verb} some ${what.split(" ")[0]}`].some((one) => wide?.includes(one)),
        `${name} ${verb} ${what}`,
      ).toBe(true);
    expect(entries[at]?.trace.calls.size).toBeGreaterThanOrEqual(calls.length);
  }
  expect(flows.map(({ to }) => to)).toContain("some pin");
  expect(flows.filter(({ isUnknown }) => !isUnknown)).toEqual([]);
});

test.runIf(IS_HUNT)(
  "it gives up soon after it has lost a pin in the heap",
  { timeout: 300_000 },
  async () => {
    const { entries, doubts } = await inspect(await builtApp("test/fixtures/apps/farm-tank/app.ts"));
    expect(entries[0]?.touches).toContainEqual({ verb: "drives", what: "pin 6", isExact: true });
    const isExact = entries.every(({ touches }) => touches.every(({ what }) => what !== "some pin"));
    expect(doubts).toEqual(isExact ? [] : [expect.stringContaining("are unknown")]);
  },
);

test("of two versions it tells what is new and what is gone", async () => {
  const text = await printed({ app: BLINK, newer: SOURCE }, {});
  expect(text).toContain("  now drives pin 7\n");
  expect(text).toContain("  no longer drives pin 25, or the analysis has only lost track of that\n");
  expect(text).toContain("  no longer sends log lines\n");
  expect(text).toContain("needs stack without a bound");
  expect(await printed({ app: BLINK, newer: BLINK }, {})).toContain("uses the same pins and resources");
});

test("it does not say that two versions use the same pins if it does not know a pin", async () => {
  const text = await printed({ app: SOURCE, newer: SOURCE }, {});
  expect(text).toContain("  may differ in pins, addresses or names");
  expect(text).not.toContain("the same pins");
});

test("a rollout tells it too, where the gateway keeps the release that its devices run", async () => {
  const fleet = await RolloutFleet.of(1);
  expect((await fleet.start()).comparison).toBeUndefined();
  await fleet.until("done");
  const { id } = await fleet.settle(fleet.gateway.addRelease(release));
  await fleet.start({ release: id, force: true });
  expect(rolloutText(await fleet.newest())).toMatch(
    /Compared with \S+ 1\.1\.0, inspected 1\.3\.0\n( {2}- .*\n)* {2}- now drives pin 7\n/,
  );
});
