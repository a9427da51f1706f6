// @module-tag slow
/** The Pico's loader and base, as they are shipped, through an update of both base and app. */

import { hash } from "node:crypto";
import { beforeAll, expect, test } from "vitest";
import { type FlashOperation, NorFlash } from "../../../boards/simulators/pico/flash.ts";
import { buildSystem } from "../../../boards/toolchain/build.ts";
import { buildBase } from "../../../boards/toolchain/image/gcc.ts";
import { baseImage } from "../../../boards/toolchain/image/image.ts";
import { uf2Of } from "../../../boards/toolchain/image/uf2.ts";
import { updateRegions } from "../../../boards/toolchain/slot/slot.ts";
import { crashFrames } from "../../../host/server/tasks/release-tasks.ts";
import { packedFor } from "../../../protocols/difference/packing.ts";
import type { ImageCrcs, PreparedUpdate } from "../../../protocols/manifest.ts";
import { trapDetailIn } from "../../../protocols/trap-detail.ts";
import { applyUf2 } from "../../support/boards/fake-drive.ts";
import { IMAGE_AT } from "../../support/boards/gcc-apps.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { accountOf, DEVICE } from "../../support/gateway/serial-world.ts";
import { byTier, drawVariants, IS_HUNT, seedOr } from "../../support/tier.ts";
import { flipped, partsOf, releaseOf, updateOf, withParts } from "../../support/updates/releases.ts";
import { firstBuild, UpdateWorld } from "../../support/updates/update-world.ts";

const [SLOT_0, SLOT_1, SPARE] = updateRegions(PICO).slots.map(({ offset }) => offset) as [
  number,
  number,
  number,
];
const RECORDS = PICO.flash.metadata.map(({ offset }) => offset);
const first = await firstBuild();

let update: PreparedUpdate;
let story: Awaited<ReturnType<typeof record>>;

/** One update and its taking back, with what each flash operation wrote: any moment can be made again. */
async function record() {
  const operations: (FlashOperation & { after?: Uint8Array })[] = [];
  let world: UpdateWorld | undefined;
  const noteLast = (): void => {
    const last = operations.at(-1);
    if (last && world) last.after = world.pico.flashImage(last.offset, last.offset + last.length);
  };
  world = await UpdateWorld.withPico({
    onFlashOperation: (operation) => {
      noteLast();
      if (world) operations.push({ ...operation });
      return undefined;
    },
  });
  const flash = world.pico.flashImage();
  const beganMs = world.clock.monotonicMs();
  const outcomes = [await world.update(update), runs(world)];
  const [confirmedAt, tookMs] = [operations.length, world.clock.monotonicMs() - beganMs];
  const sent = world.progress.filter(({ phase }) => phase === "sending").length;
  outcomes.push(await world.revert(5), runs(world));
  noteLast();
  const account = accountOf(await world.records(), DEVICE);
  return { flash, operations: [...operations], confirmedAt, tookMs, sent, outcomes, account };
}

/** The flash when the power went before that operation, or in the middle of it. */
function flashAt(index: number, isTorn = false): Uint8Array {
  const chip = new NorFlash(story.flash, { seed: index + seedOr(1) });
  for (const { after = [], offset } of story.operations.slice(0, index)) chip.bytes.set(after, offset);
  const operation = story.operations[index];
  if (isTorn && operation) {
    chip.begin(
      { ...operation, ...(operation.kind === "program" && { data: operation.after as Uint8Array }) },
      0,
    );
    chip.tear((chip.busyUntilNanos as number) / 2);
  }
  return chip.bytes;
}

/** Which image has greeted the gateway, if every byte of its base and app is in place. */
function runs({ pico, version }: UpdateWorld): string {
  const isOld = version === "1.0.0";
  const parts = isOld ? { base: first.base.bytes, app: first.app.bytes } : partsOf(update);
  const isWhole = (["base", "app"] as const).every((name) => {
    const { offset } = first[name];
    return Buffer.compare(pico.flashImage(offset, offset + parts[name].length), parts[name]) === 0;
  });
  return isWhole && version !== undefined ? (isOld ? "old" : "new") : "bricked";
}

beforeAll(async () => {
  // With another stack all variables move, and so all code changes. Without gcc, the unused boot2 does.
  const base = IS_HUNT
    ? (
        await buildBase(
          { ...PICO, stackBytes: 4096, linkInBytes: 768 },
          await buildSystem(),
          "updatable-extended",
        )
      ).bytes
    : flipped(first.base.bytes, 0);
  update = withParts(await updateOf("pico", 5, { settleMs: 100 }), { base });
  story = await record();
});

test("base and app are replaced over 115,200 baud in under 11 s, and taken back", () => {
  if (IS_HUNT) console.log(`${update.image.length} bytes, offer to confirmation: ${story.tookMs} ms`);
  expect(story.outcomes).toEqual(["confirmed", "new", "reverted UPDATE_TAKEN_BACK", "old"]);
  expect(story.sent).toBeGreaterThan(32);
  expect(story.tookMs).toBeLessThan(11_000);
  expect(story.account).toMatchObject({ gaps: 0, twice: [] });
  expect(story.operations.filter(({ offset }) => offset < PICO.flash.base.bytes)).toEqual([]);
});

test("a new base and app go as a difference from those that were flashed", async () => {
  const world = await UpdateWorld.withPico();
  const flashed = withParts(update, { base: first.base.bytes, app: first.app.bytes });
  const packed = packedFor(update, world.firmware?.image as ImageCrcs, [flashed]);
  expect(packed.packing.bytes).toBeLessThan(update.image.length / 4);
  expect([await world.update(packed), runs(world)]).toEqual(["confirmed", "new"]);
  // A fallback to the whole image would begin at 0 again.
  const sent = world.progress.map(({ sentBytes }) => sentBytes);
  expect(sent).toEqual(sent.toSorted((a, b) => a - b));
});

test("a flash by cable replaces a confirmed update, and one that is on trial", async () => {
  for (const index of [story.confirmedAt, story.confirmedAt - 4]) {
    const world = await UpdateWorld.withPico({ flash: applyUf2(uf2Of(PICO, first), flashAt(index)) });
    expect(runs(world)).toBe(story.outcomes.at(-1));
  }
});

test("updates cost the base at most 13 KB, and the loader is at most 4 KB", async () => {
  // A base with updates can always sleep, because a later app may.
  const withoutUpdates = await baseImage(PICO, "sleeping-extended");
  expect(first.base.flashBytes - withoutUpdates.flashBytes).toBeLessThanOrEqual(13 * 1024);
  expect(first.more?.find(({ offset }) => offset === 0)?.bytes.length).toBeLessThanOrEqual(4096);
});

test("a flipped bit is mended, or the image before runs; with none whole, the drive appears", async () => {
  const [base, confirmed] = [first.base.offset + 9000, flashAt(story.confirmedAt)];
  const boot = (flips: number[], from = confirmed) =>
    UpdateWorld.withPico({ flash: flips.reduce(flipped, from) });
  const mended = await boot([base, first.app.offset + 200, (RECORDS[0] as number) + 8]);
  expect([runs(mended), mended.firmware?.isOnTrial]).toEqual(["new", false]);
  const fallen = await boot([base, SLOT_1 + 5, (RECORDS[1] as number) + 8]);
  expect([runs(fallen), fallen.firmware?.reverted?.code]).toEqual(["old", "UPDATE_DAMAGED"]);
  expect((await boot([base, SLOT_0, SLOT_1])).pico.state).toBe("usb-boot");
  const stuck = await boot([SLOT_0]);
  expect([await stuck.revert(5), runs(stuck)]).toEqual(["refused UPDATE_NO_WAY_BACK", "new"]);
  const copyAt = story.operations.findIndex(({ offset }) => offset === first.base.offset);
  const saved = await boot([SLOT_0], flashAt(copyAt));
  expect(saved.pico.flashImage(SLOT_0, SLOT_0 + 1)[0]).toBe(first.base.bytes[0]);
  expect([mended, fallen, stuck, saved].map(({ firmware }) => firmware?.repairs ?? 0)).toEqual([1, 0, 0, 1]);
});

test("repairs are logged once, keep their count through a rollback, and slow down when they recur", async () => {
  let flash = flashAt(story.confirmedAt);
  /** Returns the world after a boot, and the simulated time at which the loader first wrote. */
  const boot = async (isDamaged: boolean) => {
    let clock: UpdateWorld["clock"] | undefined;
    let firstWriteMs: number | undefined;
    const onFlashOperation = (): undefined => {
      firstWriteMs ??= clock?.monotonicMs();
    };
    const image = isDamaged ? flipped(flash, first.app.offset + 200) : flash;
    const world = await UpdateWorld.withPico({ flash: image, onFlashOperation }, async (opened) => {
      clock = opened.clock;
      return {};
    });
    flash = world.pico.flashImage();
    return { world, firstWriteMs: firstWriteMs ?? 0 };
  };
  const times: number[] = [];
  for (let count = 0; count < 5; count += 1) times.push((await boot(true)).firstWriteMs);
  await boot(false);
  const { world, firstWriteMs } = await boot(true);
  const waits = times.map((ms) => ms - firstWriteMs);
  expect(waits.map((ms) => Math.abs(Math.round(ms / 1000)))).toEqual([0, 0, 0, 1, 2]);
  expect([await world.revert(5), world.firmware?.repairs]).toEqual(["reverted UPDATE_TAKEN_BACK", 6]);
  expect(world.gateway.errors().filter(({ code }) => code === "IMAGE_REPAIRED")).toMatchObject([
    { count: 6, last: [{ device: DEVICE, message: expect.stringContaining("repair 6 on this board") }] },
  ]);
});

test("after a bad release the image before comes back from the spare slot, unless it is damaged", async () => {
  const world = await UpdateWorld.withPico({ flash: flashAt(story.confirmedAt), harsh: IS_HUNT });
  world.newMood = "traps";
  expect(await world.update(await updateOf("pico", 6))).toBe("reverted APP_TRAP");
  // The release alone leads from the record to the line.
  const [record] = world.gateway
    .logs({ text: "APP_TRAP", type: "error", limit: 10 })
    .entries.filter(({ name }) => name === "APP_TRAP");
  const trap = {
    file: await releaseOf(6, { boards: ["pico"] }),
    board: "pico",
    places: [{ detail: trapDetailIn(record?.text ?? "") ?? 0, callers: [] }],
  };
  expect(await crashFrames(trap)).toEqual([[{ name: "tick()", file: "app.ts", line: 28 }]]);
  const damaged = await UpdateWorld.withPico({ flash: flipped(world.pico.flashImage(), SPARE + 9000) });
  expect([await world.revert(5), runs(world)]).toEqual(["reverted UPDATE_TAKEN_BACK", "old"]);
  expect([await damaged.revert(5), runs(damaged)]).toEqual(["refused UPDATE_NO_WAY_BACK", "new"]);
});

test("a base that hangs at its first instruction is left after three boots", async () => {
  const base = Buffer.from(first.base.bytes.subarray(0, 1024));
  base.writeUInt32LE(PICO.flash.address + first.base.offset + 1, IMAGE_AT + 4);
  base.writeUInt16LE(0xe7fe, 0);
  const world = await UpdateWorld.withPico();
  expect([await world.update(withParts(update, { base })), runs(world)]).toEqual([
    "reverted UPDATE_CRASHED",
    "old",
  ]);
});

if (IS_HUNT) {
  test("the slowest flash does not trip the watchdog", { timeout: 900_000 }, async () => {
    const world = await UpdateWorld.withPico({ harsh: true });
    expect([await world.update(update), runs(world), world.pico.boots]).toEqual(["confirmed", "new", 2]);
    // The way back goes into the spare slot, the loader leaves a bad release, and the way back returns from there.
    world.newMood = "traps";
    expect([await world.update(await updateOf("pico", 6)), world.pico.boots]).toEqual([
      "reverted APP_TRAP",
      4,
    ]);
    expect([await world.revert(5), runs(world), world.pico.boots]).toEqual([
      "reverted UPDATE_TAKEN_BACK",
      "old",
      5,
    ]);
  });
}

test("a power cut before and in a flash operation: a whole image boots, and the work ends", {
  timeout: 900_000,
}, async () => {
  const { operations, confirmedAt } = story;
  const copyAt = operations.findIndex(({ offset }) => offset === first.base.offset);
  // The end of the download, the record that names it, the copy, the confirmation, the way back.
  const spread = [copyAt - 8, copyAt - 1, copyAt + 3, confirmedAt - 3, confirmedAt + 6];
  const booted: Record<string, number> = { old: 0, new: 0, bricked: 0 };
  // Cuts within one sector resume with the same flash, to the bit: the first is followed to its end.
  const followed = new Map<string, string>();
  for (const index of new Set([
    ...spread,
    ...byTier({ short: [], hunt: drawVariants([...operations.keys()], 6) }),
  ]))
    for (const isTorn of IS_HUNT ? [false, true] : [true]) {
      const { kind, offset } = operations[index] as FlashOperation;
      const point = `cut ${isTorn ? "in" : "before"} ${index} of ${operations.length}, ${kind} 0x${offset.toString(16)}`;
      let resumed: string | undefined;
      const world: UpdateWorld = await UpdateWorld.withPico({
        flash: flashAt(index, isTorn),
        seed: index + seedOr(1),
        onFlashOperation: (next) => {
          if (next.kind === "program" && next.offset >= SLOT_1)
            resumed ??= hash("sha1", world.pico.flashImage());
          return undefined;
        },
      });
      const image = runs(world);
      booted[image] = (booted[image] as number) + 1;
      expect(image, point).not.toBe("bricked");
      const isUpdate = index < confirmedAt;
      const outcome = isUpdate ? world.begin(update) : world.gateway.revertDevice(DEVICE, 5);
      if (image === "old" && isUpdate)
        await world.until(() => resumed !== undefined || world.version !== "1.0.0");
      if (resumed !== undefined && followed.has(resumed)) {
        continue;
      }
      if (resumed !== undefined) followed.set(resumed, point);
      const end = [await world.outcome(outcome), runs(world)];
      expect(end, point).toEqual(isUpdate ? ["confirmed", "new"] : ["reverted UPDATE_TAKEN_BACK", "old"]);
    }
  expect(Math.min(booted.old as number, booted.new as number)).toBeGreaterThan(0);
});
