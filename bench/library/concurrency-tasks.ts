/** What the threads of bench/library/concurrency.ts run: ours, piscina's and bare ones alike. */
import { parentPort, workerData } from "node:worker_threads";
import { History } from "../../host/store/history/history.ts";
import { DAY_MS } from "../../host/store/history/streams.ts";
import { openLmdbState } from "../../host/store/lmdb-state.ts";
import type { StateStore } from "../../host/store/state-store.ts";

export const YEAR = { fromMs: 20_000 * DAY_MS, toMs: 20_365 * DAY_MS };
let state: Promise<StateStore> | undefined;

export const empty = (value: number) => value;

export function adder() {
  let sum = 0;
  return {
    add(value: number) {
      sum = (sum + value) | 0;
    },
    sum: () => sum,
  };
}

/** A device's year by the hour, as the gateway reads it from the database at `shared`. */
export async function year(device: string, { shared: path }: { readonly shared: string }): Promise<number> {
  state ??= openLmdbState({ path });
  const { points } = new History().newest(await state, {
    ...YEAR,
    device,
    metric: "celsius",
    resolution: "hour",
    limit: 10_000,
  });
  return points.reduce((total, { sum }) => total + sum, 0);
}

if (workerData?.isBare)
  parentPort?.on("message", async (devices: string[]) => {
    let total = 0;
    for (const device of devices) total += await year(device, workerData);
    parentPort?.postMessage(total);
  });
