/**
 * One process runs many test files (vitest.config.ts), in an order that differs from run to run. So a file
 * that leaves the process changed fails here, each time, and not another one after it now and then.
 */
import { afterAll, afterEach, expect } from "vitest";

/** What tests change or replace, by name. */
function processState(): Record<string, unknown> {
  const { env, stdin, stdout, stderr } = process;
  return {
    ...Object.fromEntries(Object.entries(env).map(([name, value]) => [`env.${name}`, value])),
    ...{ Date, setTimeout, setInterval, fetch, "Date.now": Date.now, "Math.random": Math.random },
    // A copy in its place does not reach the real environment, and vi.unstubAllEnvs() cannot clean it.
    env,
    ...{ cwd: process.cwd(), exit: process.exit, "stdout.write": stdout.write, "stderr.write": stderr.write },
    ...{ "stdin.isTTY": stdin.isTTY, "stdout.isTTY": stdout.isTTY, "stderr.isTTY": stderr.isTTY },
  };
}

const before = processState();

// Commands set it as their result.
afterEach(() => {
  process.exitCode = undefined;
});

afterAll(() => {
  const after = processState();
  // Names alone: the environment's values do not belong in a log.
  const changed = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
  expect(changed, "what this file leaves changed for the next one in its process").toEqual([]);
});
