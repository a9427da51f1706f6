/** The developer's first minute, with the built command, an empty cache and no program on the PATH. */
import { spawn } from "node:child_process";
import { on, once } from "node:events";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT } from "./child.ts";
import { hex, type SuiteOptions } from "./measure.ts";
import { type BenchRow, benchRow } from "./rows.ts";

const CLI = join(ROOT, "dist/cli.js");
const BLINK = ["run", "node_modules/tardigrade/firmware/apps/blink/app.ts", "--board", "pico", "--emulated"];
const COMMAND_MS_MAX = 60_000;

export async function developSuite({ folder, rounds }: SuiteOptions): Promise<BenchRow[]> {
  if (!existsSync(CLI)) throw new Error("This suite measures dist/: npm run build first.");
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

function row(claim: string, ours: number, goalMs: number): BenchRow {
  const peer = { name: "goal", version: "", value: goalMs };
  return benchRow({ claim, unit: "ms", better: "less", ours, peer, goal: 1, checksum: hex(0), note: "" });
}

function start(cwd: string, args: readonly string[]) {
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
