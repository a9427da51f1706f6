/** Random programs as an app, and what a board makes of them. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { ERRORS, TRAP_KINDS } from "../../../protocols/table.ts";
import { randomPrograms } from "../compiler/random-programs.ts";
import { StreamRig } from "./stream-rig.ts";
import type { TargetBoard, TargetOptions } from "./target.ts";

const ROOT = join(import.meta.dirname, "../../..");
export const PROGRAMS_A_MODULE = 30;
const SEEDS_A_PROGRAM = 3;
/** Errors of one kind that a board tells one by one; then it counts. */
const TOLD_MAX = 8;

export type Open = (options: TargetOptions) => Promise<TargetBoard>;

export function writePrograms(folder: string, seed: number): string {
  const at = join(folder, `${seed}`);
  mkdirSync(at);
  writeFileSync(join(at, "app.ts"), randomPrograms(seededRandom(seed), PROGRAMS_A_MODULE));
  writeFileSync(
    join(at, "app.json"),
    JSON.stringify({
      name: "programs",
      version: "1.0.0",
      language: "assemblyscript",
      capabilities: ["commands"],
    }),
  );
  return relative(ROOT, join(at, "app.ts"));
}

/** A line for each program and seed: its hash, or how it trapped. */
export async function results(open: Open, app: string): Promise<readonly string[]> {
  const board = await open({ app });
  try {
    const rig = new StreamRig(board);
    await board.powerOn();
    await rig.open();
    const lines: string[] = [];
    const traps = () =>
      rig.accepted.flatMap((message) =>
        message.kind === "error" && message.code === ERRORS.APP_TRAP.number ? [message] : [],
      );
    for (let program = 0; program < PROGRAMS_A_MODULE; program += 1) {
      for (let seed = 1; seed <= SEEDS_A_PROGRAM; seed += 1) {
        const before = traps().length;
        const { code, result } = await rig.command("run", { program, seed: seed * 7919 });
        if (code === ERRORS.APP_TRAP.number) {
          const isTold = before < TOLD_MAX;
          if (isTold) await rig.until(5000, () => traps().length > before);
          const kind = TRAP_KINDS[Math.floor((traps().at(-1)?.detail ?? 0) / 2 ** 32)];
          lines.push(`program ${program} seed ${seed}: trap ${isTold ? kind : ""}`);
          // After a few traps within a minute it would be left stopped.
          await rig.command("restart-app");
        } else {
          if (code !== 0) throw new Error(`program ${program} of ${app} was answered with code ${code}`);
          lines.push(`program ${program} seed ${seed}: ${result}`);
        }
      }
    }
    return lines;
  } finally {
    await board.close();
  }
}
