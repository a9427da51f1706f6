/** What the tests of the four concurrency models share. */

import { execFile } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished } from "vitest";
import {
  checkLinearizability,
  type Model,
  type Operation,
} from "../../../host/simulation/workloads/linearizability/checker.ts";
import { byTier } from "../tier.ts";
import { timeoutFor } from "../timeout.ts";

export const KILLS = byTier({ short: 2, hunt: 200 });
export const KILLS_MS = timeoutFor(KILLS, 3000);

export const code = (name: string) => expect.objectContaining({ code: name });
export const sharedWords = (count: number) => new Int32Array(new SharedArrayBuffer(4 * count));

/** A job of jobs.ts in a thread, once that is about to begin it. */
export async function startJob<Result>(job: string, ...args: unknown[]) {
  const worker = new Worker(new URL("./jobs.ts", import.meta.url), { workerData: { job, args } });
  onTestFinished(async () => void (await worker.terminate()));
  const result = new Promise<Result>((resolve, reject) =>
    worker.on("message", (message) => message !== "ready" && resolve(message)).on("error", reject),
  );
  await once(worker, "message");
  return { worker, result };
}

export function expectLinearizable<State, Input, Output>(
  history: readonly Operation<Input, Output>[],
  model: Model<State, Input, Output>,
): void {
  const { verdict, stuck } = checkLinearizability(history, model);
  expect({ verdict, stuck }).toEqual({ verdict: "linearizable", stuck: [] });
}

/** What the example of a page prints; it has to end by itself. */
export async function runExample(name: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
  const file = join(import.meta.dirname, `../../../docs/examples/concurrency/${name}.ts`);
  return (
    await promisify(execFile)(process.execPath, ["--conditions=tardigrade-source", file], {
      timeout: 100_000,
      env: { ...process.env, ...env },
    })
  ).stdout;
}
