/** Batches of a large fleet are compressed. log-crash.test.ts crashes such a log at each disk operation. */
import { inflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { segmentName } from "../../../host/store/segment.ts";
import { bytesOf, contents, world } from "./log-world.ts";

const SEGMENT_BYTES = 64 * 1024;
const SECOND = `log/${segmentName(SEGMENT_BYTES)}`;
const OPTIONS = {
  segmentBytes: SEGMENT_BYTES,
  segmentBytesMax: 4 * SEGMENT_BYTES,
  introduce: () => bytesOf(30_000),
};

/** Leaves only a grown segment, with a batch of 200 records for each function, and returns its bytes. */
async function grownLog(compresses: boolean, ...payloads: ((at: number) => Uint8Array)[]) {
  const { open, disk } = world();
  const log = await open({ ...OPTIONS, compresses });
  await log.durable(log.append(bytesOf(35_380), "subject"));
  const appended = [];
  for (const payloadOf of payloads) {
    const batch = Array.from({ length: 200 }, (_, at) => payloadOf(at));
    appended.push(...batch.map((payload) => ({ offset: log.append(payload), payload })));
    await log.durable(log.end - 1);
  }
  await log.removeBefore(SEGMENT_BYTES);
  expect(await contents(log)).toEqual(appended);
  await log.close();
  const file = await disk.open(SECOND);
  return { open, file, appended, bytes: await file.read(0, file.sizeBytes()) };
}

const reading = (at: number) => new TextEncoder().encode(`sensor${at} has 21.${at % 7} degrees`.padEnd(96));
const writtenOf = (bytes: Uint8Array) => bytes.filter((byte) => byte !== 0).length;

test("records keep their offsets, and zlib finds the plain batch's body in the compressed one", async () => {
  const [plain, compressed] = [
    await grownLog(false, reading, reading),
    await grownLog(true, reading, reading),
  ];
  expect(compressed.appended).toEqual(plain.appended);
  expect(writtenOf(compressed.bytes)).toBeLessThan(writtenOf(plain.bytes) / 5);
  expect(new Uint8Array(inflateRawSync(compressed.bytes.subarray(60)))).toEqual(
    plain.bytes.subarray(56, 20_056),
  );
  const log = await compressed.open();
  expect([log.openReport.damage, log.openReport.tornBytes]).toEqual([[], 0]);
  expect(await contents(log)).toEqual(plain.appended);
  for (const record of plain.appended) expect((await log.read(record.offset, 1)).records).toEqual([record]);
});

test("a batch that would not save a page stays as it is", async () => {
  const noise = (at: number) =>
    Uint8Array.from({ length: 96 }, (_, byte) => seededRandom(at * 96 + byte).below(256));
  expect((await grownLog(true, noise)).bytes).toEqual((await grownLog(false, noise)).bytes);
});

test.each([
  ["the mark of compression", 47, 200],
  ["the length", 56, 200],
  ["the compressed bytes", 100, 200],
  ["the room that was not written", 19_000, 0],
  ["the header of the only segment", 9, 0],
])("damage to %s costs at most its own batch", async (_, position, lost) => {
  const { open, file, appended, bytes } = await grownLog(true, reading, reading);
  file.write(position, Uint8Array.of((bytes[position] as number) ^ 0x80));
  await file.sync();
  const log = await open({ onDamage: "skip" });
  expect(await contents(log)).toEqual(appended.slice(lost));
  expect(log.openReport.damage.length).toBe(position === 19_000 ? 0 : 1);
});
