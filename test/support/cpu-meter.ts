/** Records the CPU time of each test file and each test, for run-summary.ts. A file's time includes its imports. */
import { afterAll, beforeEach } from "vitest";
import { cpuSeconds } from "../../scripts/testing/cpu-time.ts";

const atFileStart = cpuSeconds();

beforeEach(({ task }) => {
  const atStart = cpuSeconds();
  return () => Object.assign(task.meta, { cpuSeconds: cpuSeconds() - atStart });
});

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the names of fixtures from this pattern.
afterAll(({}, file) => {
  Object.assign(file.meta, { cpuSeconds: cpuSeconds() - atFileStart });
});
