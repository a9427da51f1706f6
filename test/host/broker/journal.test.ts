import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Journal, type JournalEntry, readJournal } from "../../../host/broker/journal.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import type { SegmentLog } from "../../../host/store/segment-log.ts";
import { quietLogger } from "../../support/quiet.ts";
import { world } from "../store/log-world.ts";

const open = (log: SegmentLog): Journal =>
  new Journal({
    ...{ log, logger: quietLogger, compactBytes: Number.POSITIVE_INFINITY, liveBytes: () => 0 },
    ...{
      live: () => [],
      onDurable: () => undefined,
      clock: new SimulatedClock(),
      random: seededRandom(1),
      carried: [],
    },
  });

/** Writes the entries, a turn each, and reads them from the same disk as the next process does. */
async function restarted(entries: readonly JournalEntry[]): Promise<readonly JournalEntry[]> {
  const { open: openLog } = world();
  const journal = open(await openLog());
  for (const entry of entries) {
    journal.add(entry);
    await Promise.resolve();
  }
  await journal.close();
  const found: JournalEntry[] = [];
  expect((await readJournal(await openLog(), (entry) => found.push(entry))).lost).toBe(0);
  return found;
}

test("plain data comes back as it was", async () => {
  const { value } = fc.letrec<{ value: unknown }>((tie) => ({
    value: fc.oneof(
      { depthSize: "small" },
      fc.constant(null),
      fc.boolean(),
      fc.maxSafeInteger(),
      // cbor-x writes -0 as the integer 0.
      fc.double({ noNaN: true }).map((number) => (number === 0 ? 0 : number)),
      fc.string({ unit: "binary", maxLength: 50 }),
      fc.array(tie("value"), { maxLength: 5 }),
      fc.dictionary(
        fc.string({ minLength: 1, maxLength: 8 }).filter((key) => key !== "__proto__"),
        tie("value"),
        { maxKeys: 5, noNullPrototype: true },
      ),
    ),
  }));
  const entries = fc.array(value, { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.asyncProperty(entries, async (values) => {
      const written = values.map((one): JournalEntry => ["any", one]);
      expect(await restarted(written)).toEqual(written);
    }),
  );
});

test("bytes come back as bytes, and a record is no view of the next one's buffer", async () => {
  const bytes = new Uint8Array([1, 2, 3]);
  const [first, ...others] = await restarted([
    ["bytes", bytes],
    ...Array.from({ length: 100 }, (): JournalEntry => ["text", "x".repeat(30)]),
  ]);
  expect(Uint8Array.from(first?.[1] as Uint8Array)).toEqual(bytes);
  expect(others).toEqual(Array.from({ length: 100 }, () => ["text", "x".repeat(30)]));
});

test("records that cannot be read are counted, and the others are there", async () => {
  const { open: openLog } = world();
  const log = await openLog();
  for (const broken of [
    [0xbf, 0x61],
    [0x9b, 0xff, 0xff],
  ])
    log.append(new Uint8Array(broken));
  const journal = open(log);
  journal.add(["whole"]);
  await journal.close();
  const found: JournalEntry[] = [];
  expect((await readJournal(await openLog(), (entry) => found.push(entry))).lost).toBe(2);
  expect(found).toEqual([["whole"]]);
});
