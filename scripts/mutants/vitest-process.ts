/**
 * Keeps Vitest loaded in a copy of the repository, and runs one test file for each message. Every file gets a
 * new worker, which loads the sources as they are at that moment.
 *
 * This process leads a process group and runs no mutated code. So it can always end the tests' processes, also
 * when its parent has been killed.
 */
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { resolve } from "node:path";

export interface Request {
  readonly test: string;
  /** The sources that may have changed since the last request. */
  readonly changed: readonly string[];
}

/** The first reply says that Vitest is ready. */
export interface Reply {
  readonly failure?: string;
}

const [scratch = ""] = process.argv.slice(2);
/** No program of the tests handles this signal, so it ends them all, and this process can ignore it. */
const SWEEP = "SIGALRM";

function end(): void {
  try {
    process.kill(0, SWEEP);
    rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
  } finally {
    process.kill(0, "SIGKILL");
  }
}

process.on(SWEEP, () => {});
process.on("disconnect", end).on("exit", end);
if (!process.connected) end();

const { createVitest } = await import("vitest/node");
const vitest = await createVitest({
  watch: false,
  bail: 1,
  cache: false,
  reporters: [{}],
  configLoader: "native",
});
await vitest.standalone();
const specifications = await vitest.globTestSpecifications();

async function failureOf({ test, changed }: Request): Promise<string | undefined> {
  for (const path of changed) vitest.invalidateFile(resolve(path));
  const isWanted = ({ moduleId }: { readonly moduleId: string }) => moduleId === resolve(test);
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications(
    specifications.filter(isWanted),
  );
  const module = testModules.find(isWanted);
  const [failed] = module?.children.allTests("failed") ?? [];
  if (failed !== undefined) return failed.fullName;
  const [error] = [...(module?.errors() ?? []), ...unhandledErrors];
  if (error !== undefined) return String(Object(error).message).split("\n")[0];
  return module?.ok() ? undefined : "A hook failed, or the file did not run.";
}

/** Vitest stops its workers after it has reported. What is left after them was started by a test. */
async function endLeftovers(): Promise<void> {
  for (const child of children.splice(0))
    if (child.connected && child.spawnargs.at(-1)?.endsWith("forks.js")) await once(child, "exit");
  process.kill(0, SWEEP);
}

const children: ChildProcess[] = [];
subscribe("child_process", (started) => children.push((started as { process: ChildProcess }).process));

process.on("message", async (request: Request) => {
  const failure = await failureOf(request);
  if (failure !== undefined) await endLeftovers();
  process.send?.({ failure });
});
process.send?.({});
