// @module-tag slow
/** What a start makes of a folder: whatever is whole is there, damage is named, torn tails are cut. */
import { describe, expect, test } from "vitest";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { openSegmentLog } from "../../../host/store/segment-log.ts";
import { byTier, seedOr } from "../../support/tier.ts";
import { bytesOf, contents, FIRST, type World, world } from "./log-world.ts";

describe("starting", () => {
  test("two at once in a folder are refused", async () => {
    const { open } = world();
    const log = await open();
    await expect(open()).rejects.toMatchObject({ code: "LOG_LOCKED" });
    await log.close();
    await (await open()).close();
  });

  test("a start that fails lets the folder go", async () => {
    const { open, disk } = world();
    await (await open()).close();
    disk.failReads();
    await expect(open()).rejects.toMatchObject({ code: "DISK_IO" });
    await (await open()).close();
  });

  test("segments of another size go on with the new one", async () => {
    const { open } = world();
    const first = await open();
    first.append(bytesOf(3000, 1));
    await first.close();
    const second = await open({ segmentBytes: 8192 });
    for (let number = 0; number < 5; number += 1) second.append(bytesOf(3000, 2));
    await second.close();
    const third = await open({ segmentBytes: 1024 });
    third.append(bytesOf(900, 3));
    await third.close();
    expect((await contents(await open())).map((record) => record.payload[0])).toEqual([1, 2, 2, 2, 2, 2, 3]);
  });

  /** One record a segment of 4,096 bytes: 0, 1, 2 and 3. */
  async function fourSegments(): Promise<World> {
    const made = world();
    const log = await made.open();
    for (let number = 0; number < 4; number += 1) await log.durable(log.append(bytesOf(3000, number)));
    await log.close();
    return made;
  }
  const fills = async (log: Awaited<ReturnType<World["open"]>>) =>
    (await contents(log)).map(({ payload }) => payload[0]);

  test("a segment that is missing, cut off or of another log is named, and all others are read", async () => {
    const missing = await fourSegments();
    await missing.disk.remove("log/0000000000004096.segment");
    const withHole = await missing.open({ onDamage: "skip" });
    expect(await fills(withHole)).toEqual([0, 2, 3]);
    expect(withHole.openReport.damage).toEqual([
      { segment: "0000000000004096.segment", position: 0, bytes: 4096 },
    ]);

    const short = await fourSegments();
    const name = "log/0000000000008192.segment";
    const head = short.disk.peek(name).slice(0, 1000);
    await short.disk.remove(name);
    (await short.disk.open(name, { create: true })).write(0, head);
    const withShort = await short.open({ onDamage: "skip" });
    expect(await fills(withShort)).toEqual([0, 1, 3]);
    expect(withShort.openReport.damage).toContainEqual(
      expect.objectContaining({ segment: "0000000000008192.segment" }),
    );

    const foreign = await fourSegments();
    const other = world(2);
    const log = await openSegmentLog({
      disk: other.disk,
      folder: "log",
      clock: other.clock,
      segmentBytes: 4096,
    });
    for (let number = 0; number < 4; number += 1) await log.durable(log.append(bytesOf(3000, 9)));
    await log.close();
    (await foreign.disk.open(name)).write(0, other.disk.peek(name));
    const withForeign = await foreign.open({ onDamage: "skip" });
    expect(await fills(withForeign)).toEqual([0, 1, 3]);
    expect(await foreign.disk.list("log")).toContain("0000000000008192.segment.set-aside");
  });

  test("batches that vanished from a segment's end are named by what the next one states", async () => {
    const { open, disk } = world();
    const log = await open();
    for (const length of [2000, 1000, 3000]) await log.durable(log.append(bytesOf(length)));
    await log.close();
    const file = await disk.open(FIRST);
    file.write(2064, new Uint8Array(4096 - 2064));
    await expect(open()).rejects.toThrow("0000000000000000.segment is damaged at offset 2064");
    const again = await open({ onDamage: "skip" });
    expect((await contents(again)).map(({ payload }) => payload.length)).toEqual([2000, 3000]);
    expect(again.openReport.damage).toEqual([
      { segment: "0000000000000000.segment", position: 2064, bytes: 1032 },
    ]);
  });

  test("segments before `checkedFrom` are checked later, with the same records and the same damage", async () => {
    const harms: ((made: World) => unknown)[] = [
      () => undefined,
      ({ disk }) => disk.corrupt(FIRST, 100),
      ({ disk }) => disk.corrupt("log/0000000000004096.segment", 4000),
      async ({ disk }) => (await disk.open(FIRST)).write(32, new Uint8Array(4064)),
      async ({ disk }) => (await disk.open("log/0000000000004096.segment")).write(32, new Uint8Array(4064)),
    ];
    for (const [number, harm] of harms.entries())
      for (const readsFirst of [false, true]) {
        const made = await fourSegments();
        await harm(made);
        const whole = await made.open({ onDamage: "skip" });
        const expected = [await fills(whole), whole.openReport.damage];
        expect(whole.openReport.damage).toHaveLength(Math.min(number, 1));
        await whole.close();
        const log = await made.open({ onDamage: "skip", checkedFrom: 8192 });
        expect(log.openReport.damage).toEqual([]);
        const early = readsFirst ? await fills(log) : undefined;
        const damage = await log.openReport.checkRest?.();
        expect([early ?? (await fills(log)), damage]).toEqual(expected);
      }
  });

  test("a segment that is removed before its check is no damage", async () => {
    const log = await (await fourSegments()).open({ checkedFrom: 8192 });
    const [page] = await Promise.all([log.read(0, 100), log.removeBefore(4096)]);
    expect(page.records).toHaveLength(1);
    expect([await log.openReport.checkRest?.(), await fills(log)]).toEqual([[], [1, 2, 3]]);
  });

  test("behind a log that lost its end, or all, no offset is given twice", async () => {
    const { open, disk } = await fourSegments();
    const whole = await open();
    const { syncedEnd } = whole;
    await whole.close();
    // The newest first, then what the log was continued with.
    for (let left = 4; left > 0; left -= 1) {
      const name = (await disk.list("log"))
        .filter((one) => one.endsWith(".segment"))
        .sort()
        .at(-1);
      await disk.remove(`log/${name}`);
      const log = await open({ syncedEnd, onDamage: "skip" });
      const offset = log.append(bytesOf(8, 7));
      expect(offset).toBeGreaterThanOrEqual(syncedEnd);
      await log.close();
      const again = await open({ syncedEnd, onDamage: "skip" });
      expect((await contents(again)).at(-1)).toMatchObject({ offset, payload: bytesOf(8, 7) });
      await again.close();
    }
  });
});

describe("a byte flipped", () => {
  /** The short run leaves offsets out. A prime still hits each field of a batch in some batch. */
  const SPACING = byTier({ short: 5, hunt: 1 });
  const isBatchStart = (offset: number) => (offset - 32) % 56 === 0;

  const copyOf = (disk: World["disk"]) => ({
    disk: disk.clone(seededRandom(1)),
    folder: "log",
    clock: new SimulatedClock(),
    segmentBytes: 1024,
    onDamage: "skip" as const,
  });

  /** Two full segments and some batches in a third, each batch 56 bytes; the log was closed. */
  async function closedLog(): Promise<World> {
    const made = world();
    const log = await made.open({ segmentBytes: 1024 });
    for (let number = 0; number < 40; number += 1) await log.durable(log.append(bytesOf(28, number + 1)));
    await log.close();
    return made;
  }

  test("anywhere below the proven offset is refused where that is asked for, naming segment and offset", async () => {
    const { disk, open } = await closedLog();
    const names = await disk.list("log");
    const segments = names.filter((name) => name.endsWith(".segment"));
    expect(segments.length).toBe(3);
    const last = segments.at(-1) as string;
    // The proof is the last batch: 24 bytes without a record.
    const used = disk.peek(`log/${last}`).findLastIndex((byte) => byte !== 0) + 1;
    const proven = used - (used % 8 === 0 ? 24 : 24 - (8 - (used % 8)));
    let flips = 0;
    for (const name of segments) {
      const end = name === last ? proven : 1024;
      for (let offset = 0; offset < end; offset += (name === last ? 1 : 3) * SPACING) {
        disk.corrupt(`log/${name}`, offset, 1 << (offset % 8));
        const failure = await open({ segmentBytes: 1024 }).then(
          () => undefined,
          (error: unknown) =>
            error as { code: string; message: string; context: { segment: string; offset: number } },
        );
        expect(failure?.code, `${name} at ${offset}`).toBe("LOG_CORRUPT");
        expect(failure?.message).toContain("restore the data folder from a backup");
        expect(failure?.context.segment).toBe(name);
        const named = failure?.context.offset as number;
        expect(named).toBeLessThanOrEqual(offset);
        expect(named === 0 || isBatchStart(named)).toBe(true);
        disk.corrupt(`log/${name}`, offset, 1 << (offset % 8));
        flips += 1;
      }
    }
    expect(flips * SPACING).toBeGreaterThan(900);
    await open({ segmentBytes: 1024 });
  });

  test("anywhere below the proven offset costs the batch that it hit, and nothing else", async () => {
    const { disk, open } = await closedLog();
    const whole = await contents(await openSegmentLog(copyOf(disk)));
    const names = (await disk.list("log")).filter((name) => name.endsWith(".segment"));
    expect([names.length, whole.length]).toEqual([3, 40]);
    const last = names.at(-1) as string;
    // The proof is the last batch: 24 bytes without a record.
    const used = disk.peek(`log/${last}`).findLastIndex((byte) => byte !== 0) + 1;
    const proven = Math.ceil(used / 8) * 8 - 24;
    let flips = 0;
    for (const name of names) {
      const base = Number(name.slice(0, 16));
      const end = name === last ? proven : 1024;
      for (let offset = 0; offset < end; offset += (name === last ? 1 : 3) * SPACING) {
        const options = copyOf(disk);
        options.disk.corrupt(`log/${name}`, offset, 1 << (offset % 8));
        const log = await openSegmentLog(options);
        const batch = offset < 32 ? -1 : offset - ((offset - 32) % 56);
        const kept = whole.filter((record) => record.offset !== base + batch + 24);
        expect(await contents(log), `${name} at ${offset}`).toEqual(kept);
        const named = log.openReport.damage.map(({ segment, position }) => [segment, position]);
        // Behind a segment's last batch nothing was.
        if (kept.length < 40 || offset < 32) expect(named).toEqual([[name, Math.max(0, batch)]]);
        // It goes on, and the next start finds the same.
        const added = log.append(bytesOf(28, 99));
        await log.close();
        const again = await openSegmentLog(options);
        expect((await contents(again)).map((record) => record.offset)).toEqual([
          ...kept.map((record) => record.offset),
          added,
        ]);
        flips += 1;
      }
    }
    expect(flips * SPACING).toBeGreaterThan(900);
    await open({ segmentBytes: 1024 });
  });

  test("many at once, in any places, cost no batch that none of them hit", async () => {
    const { disk } = await closedLog();
    const whole = await contents(await openSegmentLog(copyOf(disk)));
    const names = (await disk.list("log")).filter((name) => name.endsWith(".segment"));
    const random = seededRandom(seedOr(5));
    for (let round = 0; round < 200; round += 1) {
      const options = copyOf(disk);
      const hit = new Set<number>();
      for (let flip = 0; flip < 1 + random.below(12); flip += 1) {
        const name = names[random.below(2)] as string;
        const at = random.below(1024);
        options.disk.corrupt(`log/${name}`, at, 1 + random.below(255));
        hit.add(Number(name.slice(0, 16)) + at);
      }
      const log = await openSegmentLog(options);
      const untouched = whole.filter(
        ({ offset }) => ![...hit].some((one) => one >= offset - 24 && one < offset + 32),
      );
      const found = new Set((await contents(log)).map(({ offset }) => offset));
      expect(untouched.filter(({ offset }) => !found.has(offset))).toEqual([]);
      await log.close();
    }
  });

  test("in the only header there is costs nothing: a batch tells the log's id", async () => {
    for (const records of [1, 5]) {
      const { disk, open } = world();
      const log = await open();
      for (let number = 0; number < records; number += 1)
        await log.durable(log.append(bytesOf(28, number + 1)));
      disk.kill();
      for (let at = 0; at < 32; at += 1) disk.corrupt(FIRST, at, 0xff);
      await expect(open()).rejects.toMatchObject({ code: "LOG_CORRUPT" });
      const again = await open({ onDamage: "skip" });
      expect((await contents(again)).length).toBe(records);
      await again.close();
    }
  });

  test("beyond it the tail is cut and counted, and nothing acknowledged is lost", async () => {
    const { disk } = await closedLog();
    const names = await disk.list("log");
    const last = `log/${names.filter((name) => name.endsWith(".segment")).at(-1)}`;
    const used = disk.peek(last).findLastIndex((byte) => byte !== 0) + 1;
    const proof = Math.ceil(used / 8) * 8 - 24;
    for (let offset = proof; offset < 1024; offset += 5) {
      const copy = disk.clone(seededRandom(offset));
      copy.corrupt(last, offset, 0x40);
      const clock = new SimulatedClock();
      const log = await openSegmentLog({ disk: copy, folder: "log", clock, segmentBytes: 1024 });
      expect(log.openReport.tornBytes).toBeGreaterThan(0);
      expect(log.openReport.records).toBe(40);
      expect((await contents(log)).length).toBe(40);
      await log.close();
    }
  });

  test("in the last batch is noticed after idle time, without a close", async () => {
    const { disk, open, clock } = world();
    const log = await open({ proofIdleMs: 1000 });
    const offset = log.append(bytesOf(28));
    await log.durable(offset);
    await clock.advance(1000);
    const copy = disk.clone(seededRandom(3));
    copy.corrupt(FIRST, offset + 6);
    const options = { disk: copy, folder: "log", clock, segmentBytes: 4096 };
    await expect(openSegmentLog(options)).rejects.toMatchObject({
      code: "LOG_CORRUPT",
      context: { offset: 32 },
    });
    const again = await openSegmentLog({ ...options, onDamage: "skip" });
    expect(again.openReport.damage).toEqual([
      { segment: "0000000000000000.segment", position: 32, bytes: 56 },
    ]);
  });

  test("one proof is enough: an idle log and a reopened one write no more", async () => {
    const { disk, open, clock } = world();
    const log = await open({ proofIdleMs: 1000 });
    await log.durable(log.append(bytesOf(28)));
    await clock.advance(1000);
    const end = log.end;
    const operations = disk.operations;
    await clock.advance(100_000);
    expect([log.end, disk.operations]).toEqual([end, operations]);
    await log.close();
    const again = await open();
    await again.close();
    expect((await open()).end).toBe(end);
  });
});

describe("a torn tail", () => {
  test("is cut, counted and told, and gives way to new records", async () => {
    const { disk, open } = world();
    const log = await open();
    const offset = log.append(bytesOf(28));
    await log.durable(offset);
    disk.kill();
    const file = await disk.open(FIRST);
    file.write(log.syncedEnd, bytesOf(50, 7));
    const warnings: unknown[] = [];
    const silent = () => undefined;
    const logger = {
      debug: silent,
      info: silent,
      error: silent,
      warn: (_: string, fields?: unknown) => warnings.push(fields),
    };
    const again = await open({ logger });
    expect(again.openReport.tornBytes).toBe(50);
    expect(warnings).toEqual([expect.objectContaining({ code: "LOG_TORN_TAIL", bytes: 50 })]);
    expect(again.append(bytesOf(28))).toBe(log.syncedEnd + 24);
    await again.close();
    expect((await contents(await open())).length).toBe(2);
  });

  test("is zeroed on the disk, so that it cannot come to light behind a later batch", async () => {
    const { disk, open } = world();
    const log = await open();
    await log.durable(log.append(bytesOf(28)));
    disk.kill();
    const file = await disk.open(FIRST);
    file.write(log.syncedEnd, bytesOf(500, 7));
    await file.sync();
    expect((await open()).openReport.tornBytes).toBe(500);
    disk.powerCut();
    expect((await open()).openReport.tornBytes).toBe(0);
  });
});
