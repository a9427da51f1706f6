// @module-tag slow
// @module-tag release
/** `tardi test --watch` as a process, in projects whose files change. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { buildUnderTest, COMPILER_SOCKET } from "../../../host/simulation/tools/firmware/test-builds.ts";
import { folderWith } from "../../support/folder-with.ts";
import { ROOT } from "../../support/processes.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";
import { V8_FLAGS } from "../../support/v8-flags.ts";
import { watchedCommand } from "../../support/watched-command.ts";

const NODE = JSON.stringify(process.execPath);
const FOOTER = /(?<=(?:Passed|Failed) after .*\n)/;

const APP = `import { word } from "../shared/word.ts";
export function setup() {
  console.log(word());
}`;
const word = (text: string): string => `export function word() {\n  return ${text};\n}\n`;
const scenario = (text: string): string => `steps:\n  - wait-serial: ${text}\n`;
const OWN_TEST = `import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { buildFirmware, buildRelease } from "tardigrade/testing";
test("own", async () => {
  await (await buildFirmware("app.ts")).start();
  const { gateway } = await (await buildRelease("app.ts")).start();
  console.log("own test saw", JSON.stringify(gateway.logs()));
  assert.ok(!Object.keys(createRequire(import.meta.url).cache).some((path) => path.endsWith("typescript.js")));
});`;
/** The process seems to be large while the file `large` exists. */
const PROBE = `import { existsSync } from "node:fs";
process.memoryUsage.rss = () => (existsSync("large") ? 2 ** 31 : 0);
process.on("worker", (thread) => thread.on("exit", () => console.log("a thread has ended")));`;

function watching(folder: string, args: readonly string[], flags: readonly string[] = V8_FLAGS) {
  const command = watchedCommand(["test", "--watch", ...args], folder, flags);
  let count = 0;
  return {
    ...command,
    /** Resolves with all that the next run prints. */
    nextRun: async (): Promise<string> => {
      count += 1;
      const runs = () =>
        command
          .said()
          .split(FOOTER)
          .filter((run) => /(Passed|Failed) after .*\n/.test(run));
      await until(`run ${count}`, () => runs().length >= count, { limitMs: 90_000 });
      return runs()[count - 1] as string;
    },
  };
}

/** A rename makes the save one step, so no run sees half of it. */
function save(path: string, text: string): void {
  const draft = join(dirname(path), ".draft");
  writeFileSync(draft, text);
  renameSync(draft, path);
}

test.runIf(IS_HUNT)(
  "each save reaches scenarios and the user's own tests, which load no compiler",
  async () => {
    const root = folderWith({
      "shared/word.ts": word('"one"'),
      "project/app.ts": APP,
      "project/app.json":
        '{ "name": "a", "version": "1.0.0", "language": "typescript", "capabilities": ["log"] }',
      "project/say.test.yaml": scenario("one"),
      "project/own.test.mjs": OWN_TEST,
      "probe.mjs": PROBE,
    });
    const folder = join(root, "project");
    mkdirSync(join(folder, "node_modules"));
    symlinkSync(ROOT, join(folder, "node_modules/tardigrade"), "junction");
    const own = `${NODE} --conditions=tardigrade-source --test own.test.mjs`;
    writeFileSync(join(folder, "own.mjs"), "");
    // The user's test takes seconds from source, so it runs only while this file exists.
    const run = `${NODE} -e "process.exit(+fs.existsSync('own.mjs'))" || ${own}`;
    const watch = watching(folder, ["--run", run], [...V8_FLAGS, "--require", join(root, "probe.mjs")]);
    expect(await watch.nextRun()).toMatch(/1 passed.*own test saw [^\n]*"one".*Passed after/s);

    save(join(root, "shared/word.ts"), word('"two"'));
    expect(await watch.nextRun()).toMatch(
      /word.ts has changed.*1 failed.*own test saw [^\n]*"two".*Failed.*incremental/s,
    );
    rmSync(join(folder, "own.mjs"));
    expect(await watch.nextRun()).toContain("own.mjs has changed");
    save(join(folder, "say.test.yaml"), scenario("two"));
    expect(await watch.nextRun()).toMatch(/Passed.*incremental/);
    watch.type("");
    expect(await watch.nextRun()).toMatch(/Passed.*Enter to run again/);

    save(join(root, "shared/word.ts"), word("three"));
    expect(await watch.nextRun()).toMatch(/word.ts:2:10 +Cannot find name 'three'.*Failed/s);
    expect(watch.said()).not.toContain("a thread has ended");

    writeFileSync(join(folder, "large"), "");
    save(join(root, "shared/word.ts"), word('"two"'));
    expect(await watch.nextRun()).toMatch(/(a thread has ended.*){2}Passed/s);
    await watch.says("had grown to 2048 MB");
    rmSync(join(folder, "large"));
    save(join(root, "shared/word.ts"), word('"four"'));
    expect(await watch.nextRun()).toMatch(/four.*Failed/s);
    expect(await watch.interrupt()).toBe(0);
  },
  180_000,
);

test("a change in a module that a simulated part imports counts", async () => {
  const folder = folderWith({
    "app.ts": "export function setup(): void {}",
    "app.json": '{ "name": "a", "version": "1.0.0", "language": "assemblyscript", "capabilities": ["log"] }',
    "wiring.yaml": "parts: { one: { type: ./part.mjs, pin: 7 } }",
    "part.mjs": `import { fault } from "./fault.mjs";
      export default ({ Lead }) => ({ needs: { pin: "pin" }, Class: class {
        constructor({ pin }) { if (fault) throw new Error(fault); this.leads = { out: new Lead(pin) }; } } });`,
    "fault.mjs": 'export const fault = "no such chip";',
    "say.test.yaml": "steps:\n  - delay: 1s\n",
  });
  const watch = watching(folder, []);
  expect(await watch.nextRun()).toMatch(/no such chip.*Failed/s);
  save(join(folder, "fault.mjs"), 'export const fault = "";');
  expect(await watch.nextRun()).toContain("Passed");
  expect(await watch.interrupt()).toBe(0);
}, 120_000);

test("what the tests write does not start them again, but a file in a new folder does", async () => {
  const folder = folderWith({
    "made.ts": "same",
    "own.cjs": `const fs = require("node:fs");
      fs.writeFileSync("made.ts", "same");
      fs.writeFileSync("report.json", String(Math.random()));
      process.exitCode = fs.existsSync("new/more.ts") ? 0 : 3;`,
  });
  const watch = watching(folder, ["--run", `${NODE} own.cjs`]);
  expect(await watch.nextRun()).toMatch(/^Failed/);
  mkdirSync(join(folder, "new"));
  save(join(folder, "new/more.ts"), "");
  expect(await watch.nextRun()).toMatch(/^\nnew.more.ts has changed.\nPassed/);
  expect(await watch.interrupt()).toBe(0);
});

test("Ctrl-C ends the user's command with all its processes, and removes the socket", async () => {
  const folder = folderWith({
    "own.cjs": `if (process.argv[2]) {
        require("node:fs").writeFileSync("socket", process.env.${COMPILER_SOCKET});
        console.log("waits");
        setTimeout(() => {}, 600_000);
      } else require("node:child_process").fork(__filename, ["child"]);`,
  });
  const watch = watching(folder, ["--run", `${NODE} own.cjs`]);
  await watch.says("waits");
  const socket = readFileSync(join(folder, "socket"), "utf8");
  expect(existsSync(socket)).toBe(true);
  // This resolves only when each process that has inherited the output has ended.
  expect(await watch.interrupt()).toBe(0);
  expect(existsSync(dirname(socket))).toBe(false);

  vi.stubEnv(COMPILER_SOCKET, socket);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(buildUnderTest({ path: "app.ts", board: "virtual" })).rejects.toThrow(
    `unset ${COMPILER_SOCKET}`,
  );
});
