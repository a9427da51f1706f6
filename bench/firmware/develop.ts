/** How long a developer waits, with the built command, an empty cache and no program on the PATH. */
import { spawn } from "node:child_process";
import { on, once } from "node:events";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT } from "../support/child.ts";
import { hex, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { writeLargeApp } from "./large-app.ts";

/** Set TARDIGRADE_BENCH_CLI to the dist/cli.js of another version, to measure that one. */
const CLI = process.env.TARDIGRADE_BENCH_CLI ?? join(ROOT, "dist/cli.js");
const BLINK = ["run", "node_modules/tardigrade/firmware/apps/blink/app.ts", "--board", "pico", "--emulated"];
export const COMMAND_MS_MAX = 600_000;
/** Linux counts CPU time in these steps. */
const TICK_MS = 10;

export async function developSuite(options: SuiteOptions): Promise<BenchRow[]> {
  if (!existsSync(CLI)) throw new Error("This suite measures dist/: npm run build first.");
  return [...(await newProjectRows(options)), ...(await largeAppRows(options))];
}

async function newProjectRows({ folder, rounds }: SuiteOptions): Promise<BenchRow[]> {
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(ROOT, join(folder, "node_modules/tardigrade"), "junction");
  const timed = async (args: readonly string[], text: string) => {
    const command = start(folder, args);
    return command.msUntil(text).finally(command.stop);
  };
  const rows = [
    row("run blink on an emulated Pico, to its first line", await timed(BLINK, "blink on pin"), 15_000),
    row("the same again", await timed(BLINK, "blink on pin"), 3000),
  ];
  const setUpMs = (await timed(["init"], "tardi dev")) + (await timed(["test"], "1 passed"));
  const dev = start(folder, ["dev"]);
  try {
    rows.push(
      row("init, test and dev, to the board's first line", setUpMs + (await dev.msUntil("ready")), 60_000),
    );
    const source = readFileSync(join(folder, "app.ts"), "utf8");
    const edits: number[] = [];
    for (let edit = 0; edit < rounds; edit += 1) {
      writeFileSync(join(folder, "app.ts"), source.replace("ready", `edit ${edit}`));
      edits.push(await dev.msUntil(`edit ${edit}`));
    }
    edits.sort((a, b) => a - b);
    return [
      ...rows,
      row("from a save to the changed line, median", edits[rounds >> 1] as number, 1000),
      row(`the slowest of ${rounds}`, edits.at(-1) as number, 1000),
    ];
  } finally {
    await dev.stop();
  }
}

/** This counts the CPU time of all threads, which is more than the wait if several cores are idle. */
async function largeAppRows({ folder, rounds }: SuiteOptions): Promise<BenchRow[]> {
  const project = join(folder, "large");
  writeLargeApp(project);
  const dev = start(project, ["dev"]);
  const cpuMs = (): number => cpuMsOf(dev.pid as number, "own");
  const median = async (count: number, file: string, old: string, text: string): Promise<number> => {
    const times: number[] = [];
    for (let edit = 0; edit < count; edit += 1) {
      const beforeMs = cpuMs();
      const source = readFileSync(join(project, file), "utf8");
      writeFileSync(join(project, file), source.replace(old, text));
      await dev.msUntil("ready");
      times.push(cpuMs() - beforeMs);
    }
    return times.sort((a, b) => a - b)[count >> 1] as number;
  };
  const rows: BenchRow[] = [];
  try {
    await dev.msUntil("ready");
    const statement = '$&\nif (this.ticks > 99) console.log("tick", this.ticks);';
    rows.push(
      row(
        "in an app of 2,000 lines, CPU for a save that changes a string",
        await median(rounds, "app.ts", "ready", "$&!"),
        1000,
      ),
      row("that adds a statement", await median(rounds, "pump7.ts", "this.ticks += 1;", statement), 1000),
      row("that changes a shared function", await median(rounds, "core.ts", "low, value", "$& + 1"), 1000),
      row(
        "that adds a field, and so builds all",
        await median(1, "pump7.ts", "ticks = 0;", "$& runs = 0;"),
        1000,
      ),
    );
  } finally {
    await dev.stop();
  }
  return rows;
}

/** Children count once they have ended. */
export function cpuMsOf(pid: number, whose: "own" | "children"): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").replace(/.*\) /s, "").split(" ");
  const [user, system] = fields.slice(whose === "own" ? 11 : 13);
  return TICK_MS * (Number(user) + Number(system));
}

function row(claim: string, ours: number, goalMs: number): BenchRow {
  const peer = { name: "goal", version: "", value: goalMs };
  return benchRow({ claim, unit: "ms", better: "less", ours, peer, goal: 1, checksum: hex(0), note: "" });
}

export function start(cwd: string, args: readonly string[]) {
  const env = { PATH: cwd, TARDIGRADE_CACHE: join(cwd, "cache") };
  const child = spawn(process.execPath, [CLI, ...args], {
    cwd,
    env,
    stdio: ["ignore", "pipe", "inherit"],
    timeout: COMMAND_MS_MAX,
  });
  const closed = once(child, "close");
  const lines = createInterface({ input: child.stdout });
  return {
    pid: child.pid,
    msUntil: async (text: string): Promise<number> => {
      const beganMs = performance.now();
      for await (const [line] of on(lines, "line", { close: ["close"] }))
        if (line.includes(text)) return performance.now() - beganMs;
      throw new Error(`tardi ${args[0]} ended without "${text}"`);
    },
    stop: () => {
      child.kill();
      return closed;
    },
  };
}
