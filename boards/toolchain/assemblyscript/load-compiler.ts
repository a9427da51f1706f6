/**
 * Loads TypeScript or AssemblyScript. A build runs their 25 MB of code only briefly, so V8's usual effort of
 * optimizing it costs more than it saves. With these flags, a draft takes a third less CPU time.
 */
import { setFlagsFromString } from "node:v8";
import { withDirectCalls } from "./direct-calls.ts";

const FLAGS = [
  // With --no-wasm-inlining, a module that has run before would crash the process in its next instance.
  "--wasm-inlining-max-size=0",
  "--no-wasm-loop-unrolling",
  "--no-wasm-loop-peeling",
  "--wasm-tiering-budget=300000000",
  "--invocation-count-for-turbofan=30000",
  // Inference makes much garbage that dies young.
  "--semi-space-growth-factor=16",
];

/** Node.js 26 has this version of V8. Another may lack a flag, and would print an error. */
const KNOWN_V8 = "14.";

/** Whoever tunes V8 themselves keeps that. */
let isTuned =
  !process.versions.v8.startsWith(KNOWN_V8) || process.execArgv.some((flag) => flag.startsWith("--wasm-"));

export function loadCompiler<Loaded>(load: () => Promise<Loaded>): Promise<Loaded> {
  if (!isTuned) setFlagsFromString(FLAGS.join(" "));
  isTuned = true;
  return load();
}

let assemblyScript: ReturnType<typeof withDirectCalls<unknown>> | undefined;

/** Call this before anything else imports AssemblyScript, because its optimizer is slower otherwise. */
export function loadAssemblyScript(): NonNullable<typeof assemblyScript> {
  assemblyScript ??= loadCompiler(() => withDirectCalls(() => import("assemblyscript/asc")));
  return assemblyScript;
}
