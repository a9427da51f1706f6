/**
 * `npm run differences -- --for 1h [--seed N]`: searches for a program on which V8, gcc's route and our own
 * compiler differ. Half the time goes to AssemblyScript apps on all three, half to raw WebAssembly, which is
 * no app, on V8 and each of our back ends. Ends with 1 at the first difference, and leaves its source in
 * build/differences.
 */
import { randomInt } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { PROCESSOR_NAMES } from "../boards/toolchain/back-end/processor-names.ts";
import { duration, integer } from "../host/cli/arguments.ts";
import { gccPicoTarget, picoTarget } from "../test/support/boards/pico-target.ts";
import { PROGRAMS_A_MODULE, results, writePrograms } from "../test/support/boards/program-runs.ts";
import { virtualTarget } from "../test/support/boards/virtual-target.ts";
import { loadModule } from "../test/support/compiler/cortex-m0plus.ts";
import type { LoadModule } from "../test/support/compiler/loaded.ts";
import { qemuProcessor } from "../test/support/compiler/qemu-processor.ts";
import { compareRandomModule } from "../test/support/compiler/random-modules.ts";
import { ROOT } from "./run-steps.ts";

const SEED_MAX = 2 ** 31;
const options = new Command("differences")
  .option("--for <time>", "how long: 90s, 5m, 1h", duration, 60)
  .option("--seed <n>", "the first seed", integer(0, SEED_MAX), randomInt(SEED_MAX))
  .parse()
  .opts<{ for: number; seed: number }>();
const folder = join(ROOT, "build/differences", `${options.seed}`);

async function compareApp(seed: number): Promise<string | undefined> {
  const app = writePrograms(folder, seed);
  const wanted = await results(virtualTarget, app);
  for (const [name, open] of Object.entries({ ours: picoTarget, gcc: gccPicoTarget })) {
    const got = await results(open, app);
    const at = wanted.findIndex((line, index) => line !== got[index]);
    if (at >= 0) return `seed ${seed}: V8 says "${wanted[at]}", ${name} "${got[at]}"`;
  }
  return undefined;
}

function compareModule(seed: number): string | undefined {
  for (const [name, load] of loaders) {
    const found = compareRandomModule(load, seed).difference;
    if (found !== undefined) return `${name}, ${found}`;
  }
  return undefined;
}

rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
// Programs that run once would push all else out of the user's cache.
process.env.TARDIGRADE_CACHE = join(folder, "cache");
console.log(`From seed ${options.seed}, for ${options.for} s.`);
const apps = { count: 0, ms: 0, compare: compareApp };
using processors = new DisposableStack();
const loaders = new Map<string, LoadModule>([["cortex-m0plus", loadModule]]);
for (const name of PROCESSOR_NAMES)
  loaders.set(name, processors.use(await qemuProcessor(name, Math.ceil(options.for) + 60)).load);
const modules = { count: 0, ms: 0, compare: compareModule };
let difference: string | undefined;
while (difference === undefined && apps.ms + modules.ms < options.for * 1000) {
  const side = apps.ms <= modules.ms ? apps : modules;
  const [seed, beganMs] = [options.seed + side.count, performance.now()];
  try {
    difference = await side.compare(seed);
  } catch (error) {
    difference = `seed ${seed}: ${(error as Error).stack}`;
  }
  side.count += 1;
  side.ms += performance.now() - beganMs;
}
console.log(
  `${apps.count * PROGRAMS_A_MODULE} programs on V8, gcc and ours; ${modules.count} modules on V8 and ours.`,
);
if (difference === undefined) {
  console.log("No difference.");
  rmSync(folder, { recursive: true });
} else {
  writeFileSync(join(folder, "difference.txt"), difference);
  console.log(`${difference.split("\n", 1)}\nSee ${folder}; --seed finds it again.`);
  process.exitCode = 1;
}
