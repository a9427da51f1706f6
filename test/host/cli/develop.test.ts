// @module-tag slow
/** `tardi init`, `run`, `dev` and `logs`; test/peers/pack.test.ts has them as installed. */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { readManifest } from "../../../boards/toolchain/manifest.ts";
import { devCommand } from "../../../host/cli/develop/dev-command.ts";
import { initCommand } from "../../../host/cli/develop/init-command.ts";
import { logsCommand } from "../../../host/cli/develop/logs-command.ts";
import { runCommand } from "../../../host/cli/develop/run-command.ts";
import type { LogEntry } from "../../../host/model/service/log-search.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { bridgeRig } from "../../support/gateway/bridge-rig.ts";
import { fakeService } from "../../support/gateway/fake-service.ts";
import { GatewayWorld } from "../../support/gateway/gateway-world.ts";
import { watchedCommand } from "../../support/watched-command.ts";

function project(files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), "Küche (2) "));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const quiet = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  try {
    initCommand(folder);
  } finally {
    quiet.mockRestore();
  }
  return folder;
}

test("init names the app after its folder, and keeps what is there", () => {
  const mine = { dependencies: { tardigrade: "git+file:///t" }, scripts: { test: "vitest" } };
  const folder = project({ "package.json": `\ufeff${JSON.stringify(mine)}`, ".gitignore": "secrets" });
  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  expect(readManifest(join(folder, "app.ts")).name).toMatch(/^kuche-2-/);
  expect(JSON.parse(read("package.json"))).toEqual({
    ...mine,
    scripts: { test: "vitest", dev: "tardi dev" },
  });
  expect(read(".gitignore")).toBe("secrets");
  expect(() => project({ "app.ts": "mine" })).toThrow("already contains app.ts");
  expect(() => project({ "package.json": "{" })).toThrow("is not valid JSON");
});

test("dev keeps the board through an error, and runs what is saved next, in an imported file too", async () => {
  const folder = project();
  const app = join(folder, "app.ts");
  const dev = watchedCommand(["dev"], folder);
  await dev.says("ready");
  // As editors save: beside it, then in its place.
  const edited = readFileSync(app, "utf8").replace(/"ready.*"/, "WORD");
  writeFileSync(`${app}~`, `import { WORD } from "./lib/word";\n${edited}`);
  renameSync(`${app}~`, app);
  await dev.says("BUILD_");
  dev.type("lamp on=0");
  await dev.says("lamp off");
  mkdirSync(join(folder, "lib"));
  writeFileSync(join(folder, "lib/word.ts"), 'export const WORD = "mended";');
  await dev.says("info      mended");
  expect(await dev.interrupt()).toBe(0);
});

test.each([[[]], [["--emulated"]]])(
  "run %s takes commands, and tells a trap by line and exit code",
  async (flags) => {
    const run = watchedCommand(["run", "test/fixtures/apps/ohm/app.ts", ...flags]);
    for (const line of ["tock", "tick milliamps=3", "tick milliamps=0"]) run.type(line);
    await run.says("The app has tick.");
    await run.says("tick: 1100");
    await run.says("APP_TRAP app.ts:7, division by zero, in ohm(), called by tick()");
    expect(await run.interrupt()).toBe(1);
  },
);

test("what does not go together is refused with what does", async () => {
  await expect(runCommand("blink", { board: "virtual", port: "COM3" })).rejects.toThrow("--board pico");
  await expect(devCommand("blink", { board: "pico" })).rejects.toThrow("--emulated");
  await expect(devCommand("blink", { board: "pico", emulated: true, inspect: true })).rejects.toThrow(
    "virtual board only",
  );
  await expect(runCommand("none.ts", { board: "virtual" })).rejects.toThrow("tardi init");
});

test("logs shows the last lines, then each new one once and in order, as text", async () => {
  const stored: LogEntry[] = [];
  const say = (text: string) =>
    stored.unshift({
      id: `${1000 + stored.length}`,
      timeMs: 0,
      device: "gh-1",
      type: "log",
      level: "info",
      name: "log",
      text,
    });
  await using rig = await bridgeRig({
    ...fakeService(),
    logs: ({ before = "~", limit }) => {
      const older = stored.filter(({ id }) => id < before);
      return {
        entries: older.slice(0, limit),
        ...(older.length > limit && { next: older[limit - 1]?.id as string }),
      };
    },
  });
  const texts = Array.from({ length: 200 }, (_, index) => `line-${index}`);
  texts.slice(0, 70).forEach(say);
  const logs = watchedCommand(["logs", "gh-1", "--lines", "2", "--url", rig.reach.url]);
  await logs.says("line-69");
  [...texts.slice(70), "\u001b[2Jgone"].forEach(say);
  await logs.says("\\x1b[2Jgone");
  expect(await logs.interrupt()).toBe(0);
  expect(logs.said().match(/line-\d+/g)).toEqual(texts.slice(68));
  await expect(logsCommand("gh-9", { ...rig.reach, lines: 1, follow: false })).rejects.toMatchObject({
    code: "DEVICE_UNKNOWN",
  });
});

test("logs --app shows the line of a virtual board's trap", async () => {
  const app = "test/fixtures/apps/ohm/app.ts";
  const { gateway, clock } = await (await buildFirmware(app, { board: "virtual" })).start({
    allowTraps: true,
  });
  await gateway.command("tick", { byte: 4 }).catch(() => undefined);
  await clock.advance("1s");
  const text = gateway.records.find(({ name }) => name === "APP_TRAP")?.text ?? "";
  const entry: LogEntry = {
    id: "1",
    timeMs: 0,
    device: "board",
    type: "error",
    level: "critical",
    name: "APP_TRAP",
    text,
  };
  await using rig = await bridgeRig({
    ...fakeService(),
    device: gateway.device,
    logs: () => ({ entries: [entry] }),
  });
  const logs = watchedCommand(["logs", "board", "--app", app, "--no-follow", "--url", rig.reach.url]);
  await logs.says(
    "APP_TRAP app.ts:26, a throw, a null or an index out of range, in read(), called by tick()",
  );
});

test("logs searches the whole site by words, level and time, and follows what fits", async () => {
  const world = new GatewayWorld();
  await world.open();
  const [pot, pump] = [await world.device("pot"), await world.device("pump")];
  const after = async (...steps: (() => unknown)[]): Promise<void> => {
    for (const step of steps) {
      step();
      await world.clock.advance(1000);
    }
  };
  await after(
    () => pot.connect(),
    () => pump.connect(),
    () => pot.log("valve stuck"),
  );
  const between = `${new Date(world.clock.wallMs()).toISOString().slice(0, 19)}Z`;
  await after(
    () => 0,
    () => pump.log("Valve open"),
    () => pump.log("idle"),
    () => pump.error(1),
  );
  await using rig = await bridgeRig({ ...fakeService(), logs: (query) => world.gateway.logs(query) });
  const logs = (...args: string[]) => watchedCommand(["logs", ...args, "--url", rig.reach.url]);
  const lines = (command: { said(): string }) => command.said().match(/(pot|pump) {2}.*/g);

  const valves = logs("--text", "valve");
  await valves.says("Valve open");
  await after(
    () => pot.log("dry"),
    () => pot.log("valve free"),
  );
  await valves.says("valve free");
  expect(await valves.interrupt()).toBe(0);
  expect(lines(valves)).toEqual(["pot  valve stuck", "pump  Valve open", "pot  valve free"]);

  const [early, grave] = [
    logs("--to", between),
    logs("--level", "warning", "--from", between, "--no-follow"),
  ];
  expect(await Promise.all([early.ended(), grave.ended()])).toEqual([0, 0]);
  expect([lines(early), lines(grave)]).toEqual([["pot  valve stuck"], ["pump  1 sensor in read: error 1"]]);
  const backwards = { ...rig.reach, lines: 1, follow: false, from: "2026-03-05", to: "2026-03-03" };
  await expect(logsCommand(undefined, backwards)).rejects.toThrow("--from is later");
  await world.settle(world.gateway.close());
});
