/** Test files that start together often need the same build. One of them makes it, and the others wait. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { cached } from "../../boards/toolchain/cache/cache.ts";
import { type KernelLock, takeKernelLock } from "../../host/io/machine/kernel-lock.ts";

const LOCKS = join(import.meta.dirname, "../../build/test-locks");
const RETRY_MS = 200;

/** Runs `work` while no other caller with this name does. The kernel frees the lock of a killed process. */
export async function exclusively<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  mkdirSync(LOCKS, { recursive: true });
  const lock = await takeLock(join(LOCKS, name));
  try {
    return await work();
  } finally {
    lock?.release();
  }
}

/** Uses the compile cache, but waits for a build of the same key that has already begun. */
export const cachedOnce: typeof cached = (key, names, make) =>
  exclusively(key, () => cached(key, names, make));

/** The test's time limit ends the wait. */
async function takeLock(path: string): Promise<KernelLock | undefined> {
  for (;;) {
    const lock = await takeKernelLock(path);
    if (lock !== "held") return lock;
    await sleep(RETRY_MS);
  }
}
