/** Waits for a condition of a measurement. */
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 20;
const WAIT_MS = 180_000;

export async function until(what: string, isSo: () => Promise<boolean> | boolean): Promise<void> {
  const endMs = performance.now() + WAIT_MS;
  while (!(await isSo())) {
    if (performance.now() > endMs) throw new Error(`The benchmark waited in vain until ${what}.`);
    await sleep(POLL_MS);
  }
}
