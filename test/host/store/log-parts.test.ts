/** The parts of the segment log that decide without a disk: batches, syncs, zeros and room. */
import { expect, test, vi } from "vitest";
import { Batch } from "../../../host/store/batch.ts";
import { lackingBytes, reserveOf } from "../../../host/store/disk-space.ts";
import { FillAhead } from "../../../host/store/fill-ahead.ts";
import { keyBytes } from "../../../host/store/key-bytes.ts";
import { logIdOf } from "../../../host/store/log-id.ts";
import { PendingBatches } from "../../../host/store/pending-batches.ts";
import { SegmentWindow } from "../../../host/store/segment-window.ts";
import { SharedSyncs } from "../../../host/store/shared-syncs.ts";
import { SpareSegment } from "../../../host/store/spare-segment.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { outcomeOf } from "../../support/outcome.ts";
import { codeOf, FakeClock, range, textOf } from "../../support/small-fakes.ts";
import { standIn } from "../../support/stand-in.ts";

const MIB = 2 ** 20;

/** A segment has 256 bytes. Its header takes 32 of them, a batch's header 24, and a record's header 4. */
function pending(options: object = {}) {
  const batches = new PendingBatches(
    standIn({ segmentBytes: 256, ...options }),
    standIn({ base: 0, bytes: 256, end: 32 }),
  );
  return { batches, add: (bytes: number, subject?: string) => batches.add(new Uint8Array(bytes), subject) };
}

test.each([
  [{}, [100, 68], [56, 160], 232],
  [{}, [100, 69], [56, 312], 385],
  [{ batchBytesMax: 40 }, [4, 4, 0, 50], [56, 64, 96, 128], 182],
])(
  "with %j, records of %j bytes get the offsets %j, and leave room for a segment's last proof",
  (options, sizes, offsets, end) => {
    const { batches, add } = pending(options);
    expect([batches.end, sizes.map((bytes) => add(bytes)), batches.end]).toEqual([32, offsets, end]);
    batches.closeBatch();
    expect(batches.bytes).toBe(sizes.reduce((sum, bytes) => sum + bytes + 4, 0));
    batches.take(9);
    expect([batches.bytes, batches.filled, batches.end]).toEqual([0, [], Math.ceil(end / 8) * 8]);
  },
);

test("a record must fit into a segment, and all that wait into their limit", () => {
  expect([164, 165].map((bytes) => codeOf(() => pending().add(bytes)))).toEqual([
    undefined,
    "RECORD_OVERSIZE",
  ]);
  expect([16, 17].map((bytes) => codeOf(() => pending({ pendingBytesMax: 20 }).add(bytes)))).toEqual([
    undefined,
    "QUEUE_FULL",
  ]);
});

test("an introduction stays in the segment of its record, unless the two are too long together", () => {
  const introduce = (subject: string) => (subject === "known" ? undefined : new Uint8Array(10));
  const offsets = [
    [0, 150, "new"],
    [0, 151, "new"],
    [0, 5, "known"],
    [100, 55, "new"],
  ] as const;
  const results = offsets.map(([before, bytes, subject]) => {
    const { batches, add } = pending({ introduce });
    if (before > 0) add(before);
    return [add(bytes, subject), batches.bytes];
  });
  expect(results).toEqual([
    [70, 168],
    [56, 155],
    [56, 9],
    [326, 177],
  ]);
});

test("a proof gets the place behind the last batch only if that is free", () => {
  const { batches, add } = pending();
  const reserve = (base: number, end: number) => batches.reserveProof(standIn({ base, end, bytes: 256 }));
  expect([reserve(256, 32), reserve(0, 233), reserve(0, 232), batches.end]).toEqual([
    false,
    false,
    true,
    256,
  ]);
  add(1);
  expect(reserve(256, 32)).toBe(false);
});

test.each([
  [0, 0],
  [0xffff_ffff, 3 * 2 ** 32 + 512],
  [0x1234_5678, 4096],
])("the log id %i can be worked out from one batch at the base %i", (logId, base) => {
  const batch = new Batch({ base, position: 32, roomBytes: 70_000 }, new Uint8Array(70_000).fill(9));
  batch.append(new Uint8Array(0x01_0203));
  const bytes = batch.seal({ logId }, 0);
  expect([[...bytes.subarray(24, 28)], bytes.at(-1), batch.records]).toEqual([[3, 2, 1, 0], 0, 1]);
  expect([logIdOf(bytes, batch), logIdOf(new Uint8Array(64), batch)]).toEqual([logId, undefined]);
});

test("a quiet log has a hundred syncs saved up, then one in each delay, and one for a thousand records", async () => {
  const [clock, sync] = [new FakeClock(), vi.fn()];
  const syncs = new SharedSyncs(standIn(clock), 10, sync);
  const after = async (records: number, ms = 0) => {
    for (const _ of range(records)) syncs.soon();
    await clock.pass(ms);
    return sync.mock.calls.length;
  };
  expect([await after(105), await after(0, 9), await after(0, 1), await after(999), await after(1)]).toEqual([
    101, 101, 102, 102, 103,
  ]);
  expect([clock.waiting, await after(1), clock.waiting]).toEqual([[], 103, [10]]);
});

test("zeros are written 256 KiB ahead, within the segment, and only while syncs are small", () => {
  const fill = new FillAhead();
  const zeros = [fill.after(0, 1, MIB), fill.after(2 ** 18 - 1, 1, MIB), fill.after(2 ** 18, 1, 500)];
  expect(zeros).toEqual([2 ** 18, 0, 500]);
  expect([2 ** 17 - 1, 2 ** 17].map((bytes) => new FillAhead().after(0, bytes, 500))).toEqual([500, 0]);
});

test("the reserve is 512 MiB and twice the largest file, but a quarter of the disk at most", () => {
  const room = { totalBytes: 4000 * MIB, freeBytes: 100 * MIB, reusableBytes: 10 * MIB };
  expect([[], [44 * MIB, MIB], [400 * MIB]].map((sizes) => reserveOf(room, sizes) / MIB)).toEqual([
    512, 600, 1000,
  ]);
  expect([10, 999].map((free) => lackingBytes({ ...room, reusableBytes: free * MIB }, []) / MIB)).toEqual([
    402, 28,
  ]);
});

test("a window reads again only for bytes that it lacks, and never beyond its limit", async () => {
  const read = vi.fn(async (position: number, length: number) => Uint8Array.from(range(length, position)));
  const window = new SegmentWindow(standIn({ read }), { windowBytes: 10, limit: 40 });
  const firsts = [];
  for (const [position, bytes] of [
    [5, 1],
    [5, 10],
    [12, 4],
    [11, 20],
    [35, 9],
    [36, 9],
  ] as const)
    firsts.push((await window.at(position, bytes))[0]);
  expect([firsts, read.mock.calls.join(" ")]).toEqual([[5, 5, 12, 11, 35, 36], "5,10 12,10 11,20 35,5"]);
});

test("encoded keys stay whole while their pool is used up", () => {
  const keys = ["a", "€".repeat(5000), "€".repeat(500), "€".repeat(6000), "b"];
  expect(keys.map(keyBytes).map(textOf)).toEqual(keys);
});

test.each([
  [3 * MIB, [], "write 0+2097152, sync, write 2097152+1048576, sync"],
  [3 * MIB + 8, [], "write 0+32, write 3145735+1, sync"],
  [64, ["DISK_FULL"], "wait, write 0+64, sync"],
  [64, ["DISK_IO"], "close, failure"],
] as const)(
  "a spare segment of %i bytes on a disk that fails with %j is prepared once",
  async (bytes, codes, expected) => {
    const log: string[] = [];
    const write = vi.fn((at: number, { length }: Uint8Array) => log.push(`write ${at}+${length}`));
    for (const code of codes) write.mockRejectedValueOnce(new TardigradeError(code, ""));
    const file = { write, sync: () => log.push("sync"), close: () => log.push("close") };
    const spare = new SpareSegment({
      disk: standIn({ open: () => file }),
      room: standIn({ done: () => undefined, wait: () => log.push("wait") }),
      folder: "log",
      filledBytesMax: 3 * MIB,
      onFailure: () => log.push("failure"),
    });
    const header = { logId: 1, base: 0, bytes };
    spare.prepare(standIn(header));
    expect(await outcomeOf(spare.take(standIn(header)))).toBe(codes[0] === "DISK_IO" ? "DISK_IO" : file);
    await spare.close();
    expect(log.join(", ")).toBe(expected);
  },
);

test("an urgent sync leaves the shared one in place for the work that waits for it", async () => {
  const clock = new FakeClock();
  const done: string[] = [];
  const syncs = new SharedSyncs(standIn(clock), 10, () => done.push("sync"));
  for (const _ of range(101)) syncs.soon();
  done.length = 0;
  expect(syncs.before(() => done.push("write the readings"))).toBe(true);
  syncs.now();
  expect(done).toEqual(["sync"]);
  await clock.pass(10);
  expect(done).toEqual(["sync", "write the readings", "sync"]);
  expect([syncs.hasWork, clock.waiting]).toEqual([false, []]);
});
