/** The CPU time from `npm start` until the demo's boards have connected, in a fresh copy of the sources. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { freePorts } from "../../host/io/free-ports.ts";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { hex, median, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { COMMAND_MS_MAX, cpuMsOf } from "./develop.ts";

const STARTS = [
  { claim: "the first time", goalMs: 20_000 },
  { claim: "the second time", goalMs: 8000 },
];
const NOT_SOURCES = new Set([".git", "build", "dist", "node_modules"]);

export async function startSuite({ folder, rounds, say }: SuiteOptions): Promise<BenchRow[]> {
  const released = lastRelease(say);
  const pairs: Record<"ours" | "peer", readonly number[]>[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    say(`round ${round} of ${rounds}`);
    pairs.push({ ours: await startsOf(ROOT, folder), peer: await startsOf(released, folder) });
  }
  return STARTS.map(({ claim, goalMs }, at) => {
    const medianOf = (side: "ours" | "peer"): number => median(pairs.map((pair) => pair[side][at] as number));
    return benchRow({
      claim: `npm start until the boards connect, ${claim} (goal: ${goalMs / 1000} s)`,
      unit: "CPU ms",
      better: "less",
      ours: medianOf("ours"),
      peer: { ...LAST_RELEASE, value: medianOf("peer") },
      goal: Number((medianOf("peer") / goalMs).toPrecision(3)),
      checksum: hex(0),
      note: "",
    });
  });
}

async function startsOf(root: string, folder: string): Promise<readonly number[]> {
  const clone = join(folder, "clone");
  mkdirSync(clone);
  for (const name of readdirSync(root).filter((one) => !NOT_SOURCES.has(one)))
    cpSync(join(root, name), join(clone, name), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(clone, "node_modules"));
  const times = [await cpuMsToConnect(clone), await cpuMsToConnect(clone)];
  rmSync(clone, { recursive: true });
  return times;
}

/** Runs the script without npm, whose `prestart` would install the copy's dependencies over ours. */
async function cpuMsToConnect(clone: string): Promise<number> {
  const { scripts } = JSON.parse(readFileSync(join(clone, "package.json"), "utf8"));
  const [port, httpPort] = await freePorts(2);
  const child = spawn(`${scripts.start} --for 1 --port ${port} --http-port ${httpPort}`, {
    cwd: clone,
    shell: true,
    env: { PATH: dirname(process.execPath), TARDIGRADE_CACHE: join(clone, "cache") },
    stdio: ["ignore", "ignore", "pipe"],
    timeout: COMMAND_MS_MAX,
  });
  const closed = once(child, "close");
  const lines: string[] = [];
  let cpuMs: number | undefined;
  for await (const line of createInterface({ input: child.stderr })) {
    lines.push(line);
    if (line.endsWith(": 12 connected")) cpuMs = cpuMsOfTree(child.pid as number);
  }
  await closed;
  if (cpuMs === undefined) throw new Error(`The demo's boards did not connect:\n${lines.join("\n")}`);
  return cpuMs;
}

function cpuMsOfTree(pid: number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  return children.reduce(
    (sum, one) => sum + cpuMsOfTree(Number(one)),
    cpuMsOf(pid, "own") + cpuMsOf(pid, "children"),
  );
}
