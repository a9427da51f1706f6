/** Finds the readings of one series that are not in its chunks yet (recent.ts). */
import type { StateReader } from "../state-store.ts";
import { batchPrefix, readBatches, UNSAVED_PREFIX } from "./batches.ts";
import { type BlockSeries, isBlockIntact, seriesOfBlocks } from "./block.ts";
import type { Corrections } from "./clocks.ts";
import { historyDamaged } from "./damage.ts";
import { DAY_MS, HOUR_MS, type Span } from "./streams.ts";

/** Readings within a span of true time, which are decoded when they are needed. */
export interface Points extends Span {
  /** Returns them in the order of time. */
  read(): BlockSeries["points"];
}

/** Returns the lists that may have readings of the series, in the order of their arrival. */
export function recentPoints(
  reader: StateReader,
  series: string,
  corrections: Corrections,
  onlyClock?: number,
): Points[] {
  const slash = series.lastIndexOf("/");
  const [device, metric] = [series.slice(0, slash), series.slice(slash + 1)];
  const read = (key: string): BlockSeries["points"] => {
    const block = reader.get(key);
    if (block === undefined) return [];
    if (!isBlockIntact(block)) throw historyDamaged(`recent readings of ${device} fail their checksum`);
    return seriesOfBlocks([block], metric)
      .flatMap(({ clock, points }) => {
        if (clock !== (onlyClock ?? clock)) return [];
        const offMs = corrections.of(clock);
        return offMs === 0 ? points : points.map(({ timeMs, value }) => ({ timeMs: timeMs + offMs, value }));
      })
      .sort((a, b) => a.timeMs - b.timeMs);
  };
  const found: Points[] = [];
  for (const { number, parts } of readBatches(reader)) {
    const fromMs = Math.min(...parts.map((part) => part.fromMs + corrections.of(part.clock)));
    const toMs = Math.max(...parts.map((part) => part.toMs + corrections.of(part.clock)));
    let points: BlockSeries["points"] | undefined;
    const readOnce = (): BlockSeries["points"] => {
      points ??= read(batchPrefix(number) + device);
      return points;
    };
    // One device with a backlog or a wrong clock makes a batch's span useless for all the others.
    if (toMs - fromMs > HOUR_MS) found.push(...byDay(readOnce()));
    else found.push({ fromMs, toMs, read: readOnce });
  }
  return [...found, ...byDay(read(UNSAVED_PREFIX + device))];
}

function byDay(all: BlockSeries["points"]): Points[] {
  return [...Map.groupBy(all, ({ timeMs }) => Math.floor(timeMs / DAY_MS)).values()].map((points) => ({
    fromMs: points[0]?.timeMs ?? 0,
    toMs: (points.at(-1)?.timeMs ?? 0) + 1,
    read: () => points,
  }));
}
