/** The CPU time of the commands that build an app, each with an empty cache, beside the last release. */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { hex, median, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { COMMAND_MS_MAX, cpuMsOf, start } from "./develop.ts";
import { writeLargeApp } from "./large-app.ts";

interface Command {
  readonly args: readonly string[];
  /** The command has done its work if it prints this. */
  readonly text: string;
}

interface Measurement extends Command {
  readonly claim: string;
  readonly goalMs?: number;
  readonly write: (project: string) => void;
  /** This runs first, and is not measured. */
  readonly before?: (root: string, project: string) => void;
  /** Today's version runs `tardi test --watch` with these arguments instead. */
  readonly watch?: readonly string[];
}

const IMAGE: Command = { args: ["build", "app.ts", "--board", "pico"], text: "flash:" };
const TEST = { args: ["test"], text: "1 passed", write: writeTank };
const SCENARIO = "starts.test.yaml";

const NEW_KEY: Command = { args: ["key", "new"], text: "release.pub" };
const RELEASE = {
  before: (root: string, project: string): void => void run(root, project, NEW_KEY),
  text: "signed by",
  write: writeTank,
};
const OWN_TEST = `import { test } from "node:test";
import { buildFirmware } from "tardigrade/testing";
const app = await buildFirmware("app.ts");
test("starts", async () => (await app.start()).clock.advance("1s"));
`;
const SAVES = 5;

/** The cheapest comes first, because `--scale` takes a share of them. */
const MEASUREMENTS: readonly Measurement[] = [
  { ...IMAGE, claim: "a wrong pin is reported", goalMs: 2000, text: "pin 4", write: writeWrongPin },
  { ...TEST, claim: "a save, until its scenario has run" },
  { ...TEST, claim: "the same under --watch", goalMs: 1500, watch: [] },
  {
    ...TEST,
    claim: "the same, with node:test in place of the scenario",
    goalMs: 1500,
    watch: ["--run", `"${process.execPath}" --test`],
  },
  { ...IMAGE, claim: "the tank's Pico image", goalMs: 10_000, write: writeTank },
  {
    ...RELEASE,
    claim: "its release for a Pico",
    goalMs: 11_000,
    args: ["release", "app.ts", "--board", "pico"],
  },
  { ...RELEASE, claim: "its release for all targets", args: ["release", "app.ts"] },
  {
    claim: "a comparison of two releases of a small app",
    goalMs: 3000,
    args: ["inspect", "old.wasm", "new.wasm"],
    text: "now drives pin 16",
    write: (project) => cpSync(join(ROOT, "bench/apps/lamp"), project, { recursive: true }),
    before: releaseTwice,
  },
  { ...IMAGE, claim: "a Pico image of 2,000 lines", goalMs: 15_000, write: writeLargeApp },
  {
    ...RELEASE,
    claim: "a release of 2,000 lines for all targets",
    goalMs: 25_000,
    args: ["release", "app.ts"],
    write: writeLargeApp,
  },
];

export async function buildsSuite({ folder, rounds, scale, say }: SuiteOptions): Promise<BenchRow[]> {
  if (!existsSync(join(ROOT, "dist/cli.js")))
    throw new Error("This suite measures dist/: npm run build first.");
  const released = lastRelease(say);
  const project = join(folder, "app");
  const cpuMs = async (root: string, measurement: Measurement): Promise<number> => {
    rmSync(project, { recursive: true, force: true });
    measurement.write(project);
    measurement.before?.(root, project);
    return measurement.watch && root === ROOT
      ? cpuMsOfSave(project, measurement.watch)
      : run(root, project, measurement);
  };
  const rows: BenchRow[] = [];
  for (const measurement of MEASUREMENTS.slice(0, Math.ceil(scale * MEASUREMENTS.length))) {
    const { claim, goalMs } = measurement;
    say(claim);
    // The versions take turns, so that other work on the machine slows both alike.
    const pairs: Record<"ours" | "peer", number>[] = [];
    while (pairs.length < rounds)
      pairs.push({ ours: await cpuMs(ROOT, measurement), peer: await cpuMs(released, measurement) });
    const peerMs = median(pairs.map(({ peer }) => peer));
    rows.push(
      benchRow({
        claim: goalMs === undefined ? claim : `${claim} (goal: ${goalMs / 1000} s)`,
        unit: "CPU ms",
        better: "less",
        ours: median(pairs.map(({ ours }) => ours)),
        peer: { ...LAST_RELEASE, value: peerMs },
        ...(goalMs !== undefined && { goal: Number((peerMs / goalMs).toPrecision(3)) }),
        checksum: hex(0),
        note: measurement.watch ? `the median of ${SAVES} saves, beside the scenario without --watch` : "",
      }),
    );
  }
  return rows;
}

/** Counts the watching command and the processes that it starts. */
async function cpuMsOfSave(project: string, args: readonly string[]): Promise<number> {
  if (args.includes("--run")) {
    rmSync(join(project, SCENARIO));
    writeFileSync(join(project, "starts.test.mjs"), OWN_TEST);
    // Without this file, the test would lie inside our own package.
    writeFileSync(join(project, "package.json"), "{}");
    mkdirSync(join(project, "node_modules"));
    symlinkSync(ROOT, join(project, "node_modules/tardigrade"));
  }
  const watch = start(project, ["test", "--watch", ...args]);
  const cpuMs = (): number => cpuMsOf(watch.pid as number, "own") + cpuMsOf(watch.pid as number, "children");
  const path = join(project, "app.ts");
  const times: number[] = [];
  try {
    await watch.msUntil("Passed after");
    while (times.length < SAVES) {
      const beforeMs = cpuMs();
      writeFileSync(
        path,
        readFileSync(path, "utf8").replace("function show() {", `$&\n  screen.print(1, "${times.length}");`),
      );
      await watch.msUntil("Passed after");
      times.push(cpuMs() - beforeMs);
    }
    return median(times);
  } finally {
    await watch.stop();
  }
}

/** Returns the CPU time of all threads. */
function run(root: string, project: string, { args, text }: Command): number {
  const env = { PATH: project, TARDIGRADE_CACHE: join(project, "cache") };
  const beforeMs = cpuMsOf(process.pid, "children");
  const options = { cwd: project, env, encoding: "utf8", timeout: COMMAND_MS_MAX } as const;
  const { stdout, stderr } = spawnSync(process.execPath, [join(root, "dist/cli.js"), ...args], options);
  if (!(stdout + stderr).includes(text))
    throw new Error(`tardi ${args[0]} of ${root} ended without "${text}": ${stdout}${stderr}`);
  return cpuMsOf(process.pid, "children") - beforeMs;
}

/** Each version compares the releases that it has made. The second one has its lamp on another pin. */
function releaseTwice(root: string, project: string): void {
  const release = (out: string): number =>
    run(root, project, { args: ["release", "app.ts", "--board", "virtual", "--out", out], text: out });
  run(root, project, NEW_KEY);
  release("old.wasm");
  const path = join(project, "app.ts");
  writeFileSync(path, readFileSync(path, "utf8").replace("Output(15)", "Output(16)"));
  release("new.wasm");
}

function writeTank(project: string): void {
  cpSync(join(ROOT, "firmware/apps/tank"), project, { recursive: true });
  writeFileSync(join(project, SCENARIO), "steps:\n  - delay: 1s\n");
}

/** A Pico's link has pin 4. */
function writeWrongPin(project: string): void {
  writeTank(project);
  const path = join(project, "app.ts");
  writeFileSync(path, readFileSync(path, "utf8").replace('"cooling", 3,', '"cooling", 4,'));
}
