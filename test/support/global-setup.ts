/** Builds the core, the page and the command line once, before any test file is loaded. */
import { join } from "node:path";

export default async function setup(): Promise<void> {
  // Tests expect English messages and number formats. Workers and their programs inherit this environment.
  for (const name of Object.keys(process.env)) if (/^(LANGUAGE$|LC_)/.test(name)) delete process.env[name];
  process.env.LANG = "C.UTF-8";
  // `npm run mutants` builds for itself. The builders are loaded late, since they import what it may have mutated.
  if (process.env.TARDIGRADE_TESTS_BUILT !== undefined) return;
  const { buildWasm } = await import("../../scripts/build-wasm.ts");
  const { buildUi } = await import("../../scripts/build-ui.ts");
  const { buildPrograms } = await import("../../scripts/packaging/bundle.ts");
  await buildWasm();
  const build = join(import.meta.dirname, "../../build");
  await buildUi(join(build, "ui"), { isCounted: process.env.NODE_V8_COVERAGE !== undefined });
  await buildPrograms(join(build, "programs"));
}
