/** Builds the core, the page and the command line once, before any test file is loaded. */
import { join } from "node:path";
import { buildUi } from "../../scripts/build-ui.ts";
import { buildWasm } from "../../scripts/build-wasm.ts";
import { buildPrograms } from "../../scripts/bundle.ts";
import { mutated } from "./mutated.ts";

export default async function setup(): Promise<void> {
  // Tests expect English messages and number formats. Workers and their programs inherit this environment.
  for (const name of Object.keys(process.env)) if (/^(LANGUAGE$|LC_)/.test(name)) delete process.env[name];
  process.env.LANG = "C.UTF-8";
  // scripts/mutants.ts has built.
  if (mutated !== undefined) return;
  await buildWasm();
  const build = join(import.meta.dirname, "../../build");
  await buildUi(join(build, "ui"), { isCounted: process.env.NODE_V8_COVERAGE !== undefined });
  await buildPrograms(join(build, "programs"));
}
