/** Gives a gateway's data folder the size that it has after a day, without waiting for a day. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { encodeRecord } from "../../host/gateway/data/ingest/record.ts";
import { systemClock } from "../../host/io/clock.ts";
import { nodeDisk } from "../../host/io/disk.ts";
import { batchPrefix, deviceOfBlock, readBatches, writeBatches } from "../../host/store/history/batches.ts";
import { BlockBuilder, seriesOfBlocks } from "../../host/store/history/block.ts";
import { endOf, MINUTE_MS } from "../../host/store/history/streams.ts";
import { openLmdbState } from "../../host/store/lmdb-state.ts";
import { openSegmentLog } from "../../host/store/segment-log.ts";

/** A record of a later version, which a gateway skips. It is as long as the messages of one sync. */
const FILLER = { type: "unknown", number: 200, bytes: new Uint8Array(32 * 1024).fill(1) } as const;
const BATCH_MS = 5 * MINUTE_MS;

/** Fills the log of a folder in which no gateway has run yet. */
export async function fillLog(data: string, bytes: number): Promise<void> {
  mkdirSync(data, { recursive: true });
  const clock = systemClock();
  const log = await openSegmentLog({ disk: nodeDisk(data), folder: "log", clock });
  const record = encodeRecord({ device: "", stamp: 0n, wallMs: clock.wallMs(), body: FILLER });
  while (log.end < bytes) {
    const offset = log.append(record);
    if (log.pendingBytes > log.pendingBytesMax / 2) await log.durable(offset);
  }
  await log.close();
}

/**
 * Adds a batch for each five minutes before the largest one, until there are `count`. All devices get the
 * readings that the first has in that batch.
 */
export async function repeatBatch(data: string, count: number): Promise<void> {
  const store = await openLmdbState({ path: join(data, "state") });
  const real = readBatches(store);
  const [largest] = real.toSorted((a, b) => b.bytes - a.bytes);
  if (largest === undefined) return store.close();
  const prefix = batchPrefix(largest.number);
  const blocks = [...store.range({ from: prefix, to: endOf(prefix) })];
  const series = seriesOfBlocks(blocks.slice(0, 1).map(([, block]) => block));
  for (let added = 1; added <= count - real.length; added += 1)
    await store.transaction((transaction) => {
      const batches = readBatches(transaction);
      const number = (batches.at(-1)?.number ?? 0) + 1;
      const agoMs = added * BATCH_MS;
      const parts = largest.parts.map((part) => ({
        ...part,
        fromMs: part.fromMs - agoMs,
        toMs: part.toMs - agoMs,
      }));
      const builder = new BlockBuilder();
      for (const { metric, clock, points } of series)
        for (const { timeMs, value } of points) builder.add(metric, clock, timeMs - agoMs, value);
      const block = builder.packed();
      for (const [key] of blocks) transaction.put(batchPrefix(number) + deviceOfBlock(key), block);
      writeBatches(transaction, [...batches, { ...largest, number, parts }]);
    });
  await store.close();
}
