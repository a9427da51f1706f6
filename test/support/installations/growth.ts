/** Judges whether memory or disks keep growing. */
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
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
/** The broker's log is compacted at four segments of 5 MB, and the replicated store has segments of 16 MB. */
const OTHER_MB: Record<string, number> = { broker: 7 * 5 + 1, member: 3 * 16 + 1 };
/** Counts the rows of the fleet's tables that follow `retention.rawDays`. */
const ROWS = `select ${["readings", "events", "message_ids", "message_ranges", "records", "rejected"]
  .map((table) => `(select count(*) from fleet.${table})`)
  .join(" + ")} as rows`;
const MB = 2 ** 20;

export async function measureSizes(life: Life, { sites, office }: Installation) {
  const sizes = {
    timeMs: life.nowMs,
    timers: 0,
    keys: 0,
    stateBytes: 0,
    fileBytes: 0,
    metrics: 0,
    heapBytes: 0,
    rows: Number((await office?.query(ROWS))?.[0]?.rows ?? 0),
  };
  for (const site of sites)
    for (const node of site.nodes) {
      const { stateKeys, stateBytes, fileBytes, timers } = await node.measure();
      sizes.keys += stateKeys;
      sizes.stateBytes += stateBytes;
      sizes.timers += timers;
      sizes.metrics += site.simulated.gateway.devices().flatMap(({ metrics }) => metrics).length;
      const { retentionMb = 1024, segmentMb = 1 } = site.config.store;
      for (const [name, bytes] of Object.entries(fileBytes)) {
        sizes.fileBytes += bytes;
        if (bytes > (name === "log" ? retentionMb + 3 * segmentMb : (OTHER_MB[name] ?? FEATURE_MB)) * MB)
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
