/** Judges whether memory or disks keep growing. */
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { SimulatedDisk } from "../../../host/world/disk.ts";
import type { Life } from "./life.ts";
import type { Installation } from "./run.ts";
import { DAY } from "./time.ts";

/** A metric's hourly summaries are kept for five years, so they may add this much a day. */
const SUMMARY_BYTES = 24 * 40;
/** The simulated state database is on the heap, with this much for each key. */
const KEY_BYTES = 400;
/**
 * A feature's store is compacted at about five segments of 1 MB. Two more are partly used, and one is spare.
 */
const FEATURE_MB = 8;
const MB = 2 ** 20;

export async function measureSizes(life: Life, { sites, office }: Installation) {
  const sizes = {
    timeMs: life.nowMs,
    timers: life.clock.pendingAlarms,
    keys: 0,
    stateBytes: 0,
    fileBytes: 0,
    metrics: 0,
    heapBytes: 0,
    rows: (await office?.rows()) ?? 0,
  };
  for (const site of sites)
    for (const { state, disk } of site.nodes) {
      for (const [key, value] of state.mount().range({ from: "", to: "\uffff" })) {
        sizes.keys += 1;
        sizes.stateBytes += key.length + value.length;
      }
      sizes.metrics += site.gateway.devices().flatMap(({ metrics }) => metrics).length;
      sizes.fileBytes += disk.usedBytes;
      const { retentionMb, segmentMb } = site.config.store;
      for (const name of await disk.list("")) {
        const bytes = await bytesOf(disk, name);
        if (bytes > (name === "log" ? retentionMb + 3 * segmentMb : FEATURE_MB) * MB)
          life.ledger.fail(`Growth: "${name}" of ${site.name} takes ${bytes} bytes.`);
      }
    }
  await life.pass(1);
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  for (const { space_name, space_used_size } of getHeapSpaceStatistics())
    if (!/code|trusted/.test(space_name)) sizes.heapBytes += space_used_size;
  life.log(`sizes: ${JSON.stringify(sizes)}`);
  return sizes;
}

/** Returns the size of a file or a folder. */
async function bytesOf(disk: SimulatedDisk, path: string): Promise<number> {
  const file = await disk.open(path).catch(() => undefined);
  let bytes = file?.sizeBytes() ?? 0;
  await file?.close();
  for (const name of await disk.list(path)) bytes += await bytesOf(disk, `${path}/${name}`);
  return bytes;
}

export type Sizes = Awaited<ReturnType<typeof measureSizes>>;

/** Compares two moments between which no gateway has restarted, and before which all retentions were full. */
export function judgeGrowth({ ledger }: Life, before: Sizes, after: Sizes): void {
  const days = Math.round((after.timeMs - before.timeMs) / DAY);
  const allowed = {
    timers: 50,
    heapBytes: 2 * MB + KEY_BYTES * Math.max(after.keys - before.keys, 0),
    stateBytes: SUMMARY_BYTES * after.metrics * days,
    rows: before.rows / 20,
  };
  for (const key of Object.keys(allowed) as (keyof typeof allowed)[])
    if (after[key] - before[key] > allowed[key])
      ledger.fail(`Growth: ${key} went from ${before[key]} to ${after[key]} in ${days} days.`);
}
