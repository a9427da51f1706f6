/**
 * `npm start`: builds what is out of date, and runs `tardi start` from the bundle that the tests use too. The
 * demo starts several processes, and each would otherwise strip the types of all its sources.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { progress } from "../host/terminal/output.ts";
import { buildUi } from "./build-ui.ts";
import { buildWasm } from "./build-wasm.ts";
import { buildPrograms } from "./packaging/bundle.ts";
import { ROOT } from "./run-steps.ts";

const PROGRAMS = join(ROOT, "build/programs");

const building = progress("Building Tardigrade");
// esbuild is a process of its own, so it builds the page meanwhile.
await Promise.all([buildUi(join(ROOT, "build/ui")), buildWasm((name) => building.update(`${name}.wasm`))]);
building.update("the bundle");
await buildPrograms(PROGRAMS);
building.done();

// In this process, the compiler that has just built the core is warm for the demo's firmware.
const cli = join(PROGRAMS, "cli.js");
process.argv.splice(1, 1, cli, "start");
await import(pathToFileURL(cli).href);
