/**
 * Loaded into every process of a coverage run. Node writes its counters when a process exits, but tests kill
 * many processes, so the counters are also written at intervals. Each write holds only what is new.
 */
import { takeCoverage } from "node:v8";

const EVERY_MS = 3000;
/** A write takes long in a process that has loaded a compiler. This bounds its share of the time. */
const PAUSE_PER_WRITE = 40;

function write() {
  const startMs = performance.now();
  takeCoverage();
  setTimeout(write, Math.max(EVERY_MS, PAUSE_PER_WRITE * (performance.now() - startMs))).unref();
}

// Vitest's workers write after each file (flush-coverage.ts), and npm runs nothing of ours.
if (!/vitest|\/np[mx]\b/.test(process.argv[1] ?? "")) setTimeout(write, EVERY_MS).unref();
