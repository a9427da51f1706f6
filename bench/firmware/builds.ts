/** The CPU time of the commands that build an app, each with an empty cache, beside the last release. */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { hex, median, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { COMMAND_MS_MAX, cpuMsOf } from "./develop.ts";
import { writeLargeApp } from "./large-app.ts";

interface Command {
  readonly args: readonly string[];
  /** The command has done its work if it prints this. */
  readonly text: string;
}

interface Measurement extends Command {
  readonly claim: string;
  readonly goalMs: number;
  readonly write: (project: string) => void;
  /** This runs first, and is not measured. */
  readonly before?: Command;
}

const IMAGE: Command = { args: ["build", "app.ts", "--board", "pico"], text: "flash:" };

/** The cheapest comes first, because `--scale` takes a share of them. */
const MEASUREMENTS: readonly Measurement[] = [
  { ...IMAGE, claim: "a wrong pin is reported", goalMs: 2000, text: "pin 4", write: writeWrongPin },
  {
    claim: "an edit, until its test has run",
    goalMs: 3000,
    args: ["test"],
    text: "1 passed",
    write: writeTank,
  },
  { ...IMAGE, claim: "the tank's Pico image", goalMs: 6000, write: writeTank },
  {
    claim: "the tank's release",
    goalMs: 6000,
    before: { args: ["key", "new"], text: "release.pub" },
    args: ["release", "app.ts"],
    text: "tank-1.0.0.wasm",
    write: writeTank,
  },
  { ...IMAGE, claim: "a Pico image of 2,000 lines", goalMs: 15_000, write: writeLargeApp },
];

export async function buildsSuite({ folder, rounds, scale, say }: SuiteOptions): Promise<BenchRow[]> {
  if (!existsSync(join(ROOT, "dist/cli.js")))
    throw new Error("This suite measures dist/: npm run build first.");
  const released = lastRelease(say);
  const project = join(folder, "app");
  const cpuMs = (root: string, measurement: Measurement): number => {
    rmSync(project, { recursive: true, force: true });
    measurement.write(project);
    if (measurement.before) run(root, project, measurement.before);
    return run(root, project, measurement);
  };
  return MEASUREMENTS.slice(0, Math.ceil(scale * MEASUREMENTS.length)).map((measurement) => {
    const { claim, goalMs } = measurement;
    say(claim);
    // The versions take turns, so that other work on the machine slows both alike.
    const pairs = Array.from({ length: rounds }, () => ({
      ours: cpuMs(ROOT, measurement),
      peer: cpuMs(released, measurement),
    }));
    const peerMs = median(pairs.map(({ peer }) => peer));
    return benchRow({
      claim: `${claim} (goal: ${goalMs / 1000} s)`,
      unit: "CPU ms",
      better: "less",
      ours: median(pairs.map(({ ours }) => ours)),
      peer: { ...LAST_RELEASE, value: peerMs },
      goal: Number((peerMs / goalMs).toPrecision(3)),
      checksum: hex(0),
      note: "",
    });
  });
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

function writeTank(project: string): void {
  cpSync(join(ROOT, "firmware/apps/tank"), project, { recursive: true });
  writeFileSync(join(project, "starts.test.yaml"), "steps:\n  - delay: 1s\n");
}

/** A Pico's link has pin 4. */
function writeWrongPin(project: string): void {
  writeTank(project);
  const path = join(project, "app.ts");
  writeFileSync(path, readFileSync(path, "utf8").replace("new Relay(3,", "new Relay(4,"));
}
