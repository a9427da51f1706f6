// @module-tag slow
// @needs cmake qemu-riscv riscv-gcc
/**
 * Bases, firmware updates and deep sleep, on the model of an ESP32 in test/fixtures/component/two-firmwares.h. The
 * hunt also runs the updates on a firmware whose app is linked into it.
 */

import { expect, test } from "vitest";
import { firstBootRecord } from "../../../boards/definitions/boot-record.ts";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import {
  type FirstAppOptions,
  withFirstApp,
  withNewOrigin,
} from "../../../boards/toolchain/component/first-app.ts";
import { firmwareLabel } from "../../../boards/toolchain/component/update-sources.ts";
import type { ReleaseOptions } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { decodeMessage } from "../../../protocols/message.ts";
import { ERRORS, PROTOCOL_MINOR, UPDATE_STATES } from "../../../protocols/table.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { baseProgram, FLASH_AT } from "../../support/boards/component-target.ts";
import { JOURNAL_BYTES, sealedRecord, UpdatedHost } from "../../support/component/hosted.ts";
import { byTier, drawVariants } from "../../support/tier.ts";
import {
  APP,
  flipped,
  KEY,
  OTHER_KEY,
  releaseOf,
  updateOf,
  withParts,
} from "../../support/updates/releases.ts";

const BOARD = "esp32-c3";
const SLOW = { timeout: 300_000 };
const CHIP_AT = FLASH_AT + 0x60_0000;
/** This is `struct program`. */
const PROGRAM_AT = CHIP_AT + 0x4_0000;
const VALID_AT = CHIP_AT + 12;

/** This is an offset in `struct relocatable_header`. */
const IMAGE_RAM_AT = 20;

const SLEEPER = "test/fixtures/apps/sleeper/app.ts";
const [KIND] = byTier({ short: ["base"], hunt: drawVariants(["base", "linked"]) });

/** Small pages keep the downloads short. */
const onBase = (base: Uint8Array, app: BuiltApp, options: Partial<FirstAppOptions> = {}) =>
  withFirstApp(base, app, {
    board: wifiBoard(BOARD) as WifiBoard,
    key: KEY.publicKey,
    bytesMax: 0x4_0000,
    pageBytes: 4096,
    ...options,
  });
const open = async () =>
  KIND === "base"
    ? UpdatedHost.openBase(await onBase(Buffer.alloc(1), await builtApp(APP)))
    : UpdatedHost.open("rv32imc", KEY.publicKey, BOARD);
const chipWord = (host: UpdatedHost, index: number) =>
  host.board.readMemory(CHIP_AT + 4 * index, 4).readUInt32LE();
/** Returns the first letter of the firmware that runs, which is "-" for the one that came by cable. */
const running = (host: UpdatedHost): string =>
  host.board
    .readMemory(CHIP_AT + (1 + chipWord(host, 0)) * 0x10_0000, 1)
    .toString()
    .replace("\0", "-");

async function firmwareOf(letter: string, sequence: number, options: Partial<ReleaseOptions> = {}) {
  const app = await builtApp(APP);
  const label = firmwareLabel(BOARD, { ...app, manifest: { ...app.manifest, version: `1.${sequence}.0` } });
  const firmware = await onBase(Buffer.from(letter.repeat(3000) + label), app);
  return updateOf(BOARD, sequence, { firmware, ...options });
}

async function installSleeper(host: UpdatedHost): Promise<void> {
  const release = await releaseOf(1, { boards: [BOARD] }, SLEEPER);
  await host.update(await prepareUpdate(release, BOARD));
}

test(
  "firmwares and apps take turns, and a rollback returns to the firmware that the app had",
  SLOW,
  async () => {
    await using host = await open();
    expect(host.rig.hello?.board).toBe(BOARD);
    expect([await host.update(await updateOf(BOARD, 1)), running(host)]).toEqual(["1.1.0", "-"]);
    // The model runs the same program for each firmware, and so the linked app of version 1.0.0.
    expect([await host.update(await firmwareOf("A", 2)), running(host)]).toEqual(["1.0.0", "A"]);
    expect([await host.revert(2), running(host)]).toEqual(["1.1.0 UPDATE_TAKEN_BACK", "-"]);
    expect([await host.bootFrom(host.flash()), running(host)]).toEqual(["1.1.0", "-"]);
    await host.update(await firmwareOf("B", 3));
    expect([await host.bootFrom(host.flash()), running(host)]).toEqual(["1.0.0", "B"]);
    expect([await host.update(await updateOf(BOARD, 4)), running(host)]).toEqual(["1.4.0", "B"]);
    expect([await host.revert(4), running(host)]).toEqual(["1.0.0 UPDATE_TAKEN_BACK", "B"]);
    expect([await host.revert(3), running(host)]).toEqual(["1.1.0 UPDATE_TAKEN_BACK", "-"]);
    expect(await host.send(await firmwareOf("A", 2))).toBe("UPDATE_REPLAY");
  },
);

test("a guest resets the chip only for a firmware, and only when its program agrees", SLOW, async () => {
  await using host = await open();
  const forbid = (isForbidden: boolean) =>
    host.board.writeMemory({ offset: PROGRAM_AT, bytes: Uint8Array.of(1, 0, 0, 0, Number(isForbidden)) });
  const starts = () => host.board.readMemory(PROGRAM_AT + 8, 4).readUInt32LE();
  const afterWaiting = async () => {
    await host.rig.run(5000);
    const { state = 0, code } = host.rig.of("updateStatus").at(-1) ?? {};
    return [UPDATE_STATES[state], code, host.rig.hello?.version, running(host), starts()];
  };
  forbid(true);
  await host.bootFrom(host.flash());
  const before = starts();
  expect([await host.update(await updateOf(BOARD, 1)), starts()]).toEqual(["1.1.0", before]);
  expect(await host.send(await firmwareOf("A", 2))).toBe("UPDATE_HELD");
  expect(await afterWaiting()).toEqual(["ready", ERRORS.UPDATE_HELD.number, "1.1.0", "-", before]);
  forbid(false);
  expect([await host.settled(), running(host)]).toEqual(["1.0.0", "A"]);
  forbid(true);
  const later = starts();
  const reverted = host.revert(2);
  expect(await afterWaiting()).toEqual(["restarting", 0, "1.0.0", "A", later]);
  forbid(false);
  expect([await reverted, running(host)]).toEqual(["1.1.0 UPDATE_TAKEN_BACK", "-"]);
});

test("a firmware goes as the difference from the one in the other partition", SLOW, async () => {
  await using host = await open();
  await host.update(await firmwareOf("A", 1));
  expect(host.chunkBytes).toBeGreaterThan(1000);
  expect([await host.update(await firmwareOf("B", 2)), running(host)]).toEqual(["1.0.0", "B"]);
  expect(host.chunkBytes).toBeLessThan(100);
});

test("a firmware that is foreign, changed, damaged or crashes leaves the old one running", SLOW, async () => {
  await using host = await open();
  await host.update(await firmwareOf("A", 1));
  expect(await host.send(await firmwareOf("B", 2, { key: OTHER_KEY }))).toBe("UPDATE_SIGNATURE");
  const update = await firmwareOf("B", 2);
  expect(await host.send({ ...update, image: flipped(update.image, 5000) })).toBe("UPDATE_DIGEST");
  expect(await host.revert(1)).toBe("UPDATE_NO_WAY_BACK");
  expect(await host.update(await firmwareOf("D", 3))).toBe("1.0.0 UPDATE_DAMAGED");
  expect(await host.update(await firmwareOf("C", 4))).toBe("1.0.0 UPDATE_CRASHED");
  expect([running(host), chipWord(host, 1)]).toEqual(["A", 3]);
  expect(host.rig.of("hello").filter(({ lostBoot }) => lostBoot !== undefined)).toEqual([]);
});

test("a trial outlasts a power cut, and ends in the old firmware if no gateway answers", SLOW, async () => {
  await using host = await open();
  await host.send(await firmwareOf("A", 1, { settleMs: 3000 }));
  await host.until("the new firmware", () => host.rig.hello?.boot === 2);
  await host.bootFrom(host.flash());
  expect([await host.settled(), running(host)]).toEqual(["1.0.0", "A"]);
  host.rig.noise = (bytes) => (running(host) === "B" ? new Uint8Array() : bytes);
  expect([await host.update(await firmwareOf("B", 2)), running(host)]).toEqual([
    "1.0.0 UPDATE_NO_GATEWAY",
    "A",
  ]);
});

test("a firmware that comes by cable stays, and admits no old release", SLOW, async () => {
  await using host = await open();
  await host.update(await firmwareOf("A", 2));
  host.board.writeMemory({ offset: VALID_AT, bytes: new Uint8Array(4) });
  await host.bootFrom(host.flash());
  expect([await host.settled(), running(host)]).toEqual(["1.0.0", "-"]);
  expect(await host.send(await firmwareOf("B", 1))).toBe("UPDATE_REPLAY");
});

test("a firmware update and its rollback keep a message that no gateway has acknowledged", SLOW, async () => {
  await using host = await open();
  const { rig } = host;
  await installSleeper(host);
  for (const [letter, sequence] of [
    ["C", 2],
    ["A", 3],
  ] as const) {
    const boot = rig.hello?.boot ?? 0;
    rig.acknowledge = false;
    await rig.command("record");
    await host.update(await firmwareOf(letter, sequence));
    const kept = () => rig.of("backlog").map(({ message }) => message && decodeMessage(message));
    const isOfBoot = (one: ReturnType<typeof kept>[number]) =>
      one?.ok && one.message.kind === "telemetry" && one.message.boot === boot;
    rig.acknowledge = true;
    await host.until("the message from before the update", () => kept().some(isOfBoot));
  }
});

test("such a message survives a firmware that has moved the kept memory", SLOW, async () => {
  await using host = await open();
  const { rig } = host;
  await installSleeper(host);
  rig.acknowledge = false;
  rig.minor = PROTOCOL_MINOR;
  await rig.command("record");
  await host.update(await firmwareOf("M", 2));
  expect(running(host)).toBe("M");
  await host.until("the backlog", () => rig.of("backlog").length > 0);
  expect(rig.of("backlog").map(({ message }) => message && decodeMessage(message))[0]).toMatchObject({
    message: { kind: "telemetry", readings: [{ value: 42 }] },
  });
});

test("deep sleep keeps the waiting messages and the time", SLOW, async () => {
  await using host = await open();
  const { rig } = host;
  rig.time = { wallMs: Date.UTC(2027, 0) };
  await installSleeper(host);
  const before = rig.accepted.length;
  rig.send({ kind: "command", id: 1, name: "nap", args: [] });
  rig.connected = false;
  await host.until("the board has slept", () => chipWord(host, 2) === 1);
  rig.connected = true;
  const times = () =>
    rig.accepted
      .slice(before)
      .sort((a, b) => a.boot - b.boot || a.seq - b.seq)
      .flatMap((one) => (one.kind === "telemetry" ? one.readings : []));
  await host.until("the readings from before and after", () => times().length === 2);
  const [asleepMs = 0, awakeMs = 0] = times().map(({ value }) => value);
  expect(awakeMs - asleepMs).toBeCloseTo(3_600_000, -3);
  expect(rig.hello?.lostBoot).toBeUndefined();
  const poweredMs = async () => Number((await rig.command("powered")).result);
  expect(await poweredMs()).toBeCloseTo(3_600_000, -5);
  rig.send({ kind: "command", id: 1000, name: "nap", args: [] });
  await host.until("the second sleep", () => times().length === 4);
  expect(await poweredMs()).toBeCloseTo(7_200_000, -5);
  await host.bootFrom(host.flash());
  expect((await host.rig.command("powered")).result).toBe(0);
});

test("one base takes two keys and two apps, and each key only its own updates", SLOW, async () => {
  const flashed = async (path: string, key: string | undefined) =>
    onBase(await baseProgram(), await builtApp(path), { key, pageBytes: 0x1_0000 });
  await using host = await UpdatedHost.openBase(await flashed(APP, KEY.publicKey));
  expect(host.rig.hello).toMatchObject({ board: BOARD, app: (await builtApp(APP)).manifest.name });
  expect(await host.update(await updateOf(BOARD, 4, { key: OTHER_KEY }))).toBe("UPDATE_SIGNATURE");
  expect(await host.update(await updateOf(BOARD, 5))).toBe("1.5.0");

  host.writeFirmware(await flashed(SLEEPER, OTHER_KEY.publicKey));
  await host.bootFrom(host.flash());
  expect(host.rig.hello?.app).toBe((await builtApp(SLEEPER)).manifest.name);
  expect(await host.update(await updateOf(BOARD, 6))).toBe("UPDATE_SIGNATURE");
  expect(await host.update(await updateOf(BOARD, 2, { key: OTHER_KEY }))).toBe("1.2.0");

  // Without a key, the board does not even answer an offer.
  host.writeFirmware(await flashed(APP, undefined));
  expect(await host.bootFrom(host.flash())).toBe("1.0.0");
  host.rig.send({ kind: "update", request: 1, action: 0, sequence: 0 });
  await host.rig.run(500);
  expect(host.rig.of("updateStatus")).toEqual([]);
});

test("a flash by cable brings the same app back, after an update and during a trial", SLOW, async () => {
  const first = await onBase(Buffer.alloc(1), await builtApp(APP));
  await using host = await UpdatedHost.openBase(withNewOrigin(first));
  const flashAgain = async () => {
    host.writeFirmware(withNewOrigin(first));
    return [await host.bootFrom(host.flash()), running(host)];
  };
  expect(await host.update(await updateOf(BOARD, 1))).toBe("1.1.0");
  expect(await flashAgain()).toEqual(["1.0.0", "-"]);
  expect(await host.update(await updateOf(BOARD, 2))).toBe("1.2.0");
  const boot = host.rig.hello?.boot;
  await host.send(await firmwareOf("A", 3, { settleMs: 60_000, trialMs: 120_000 }));
  await host.until("the new firmware", () => host.rig.hello?.boot !== boot);
  expect(running(host)).toBe("A");
  expect(await flashAgain()).toEqual(["1.0.0", "-"]);
});

test("a base leaves an update that would take the heap of its link", SLOW, async () => {
  await using host = await UpdatedHost.openBase(await onBase(Buffer.alloc(1), await builtApp(APP)));
  const needing = async (sequence: number, ramBytes: number) => {
    const update = await updateOf(BOARD, sequence);
    const app = Buffer.from(update.image);
    app.writeUInt32LE(ramBytes, IMAGE_RAM_AT);
    return host.update(withParts(update, { app }));
  };
  // The model spares 96 KB, which is more than the 64 KB above which the build warns.
  expect([await needing(1, 100_000), await needing(2, 90_000)]).toEqual(["1.0.0 UPDATE_SIZE", "1.2.0"]);
});

test("a base takes over the record of a firmware of version 0.5.0, with its retired key", SLOW, async () => {
  await using host = await open();
  const flash = host.flash();
  const record = Buffer.from(firstBootRecord(OTHER_KEY.publicKey));
  record.writeUInt32LE(7, 28);
  for (const at of [JOURNAL_BYTES, JOURNAL_BYTES + 4096])
    flash.fill(0, at, at + 4096).set(sealedRecord(record, 1), at);
  await host.bootFrom(flash);
  expect(await host.update(await updateOf(BOARD, 8))).toBe("UPDATE_SIGNATURE");
  expect(await host.update(await updateOf(BOARD, 6, { key: OTHER_KEY }))).toBe("UPDATE_REPLAY");
  expect(await host.update(await updateOf(BOARD, 8, { key: OTHER_KEY }))).toBe("1.8.0");
});

test("a release refuses a firmware without its app, and a chip without app slots needs one", async () => {
  await expect(updateOf(BOARD, 1, { firmware: Buffer.from("other") })).rejects.toThrow(
    "does not contain this app",
  );
  await expect(updateOf("esp32-s3", 1)).rejects.toThrow("Add --firmware");
});
