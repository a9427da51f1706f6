/**
 * The choice of the image to boot. One table of cases runs through the prebuilt loaders on emulated Picos, and through
 * the virtual board's loader. The component calls the same C function as the Picos' loaders (next-boot.h).
 */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { IMAGE, imageAt, RECORD, RECORD_BYTES } from "../../../boards/definitions/boot-record.ts";
import {
  boardNamed,
  type NativeDefinition,
  PICO_BOARDS,
  type PicoName,
} from "../../../boards/definitions/definition.ts";
import { prebuiltPath } from "../../../boards/package-files.ts";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { type BoardImage, IMAGE_SECTION } from "../../../boards/simulators/virtual/image.ts";
import { METER_SECTION } from "../../../boards/simulators/virtual/meter.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { CHIPS } from "../../../boards/toolchain/slot/chip.ts";
import { updateRegions } from "../../../boards/toolchain/slot/slot.ts";
import { customSection } from "../../../boards/toolchain/wasm/edit.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { errorCodeOf } from "../../../protocols/error.ts";
import { type ImageParts, slotImage } from "../../../protocols/manifest.ts";
import { ERRORS } from "../../../protocols/table.ts";

/** Slot 0 has the release 1, and slot 1 has the release 2, which is the active one. */
interface Start {
  readonly trial?: number;
  readonly leave?: number;
  readonly damaged?: readonly number[];
  readonly hasNoWayBack?: boolean;
}

const { number: STOPPED } = ERRORS.UPDATE_STOPPED;
const CASES: readonly (readonly [title: string, start: Start, outcome: string])[] = [
  ["a confirmed image runs", {}, "2 runs, trial 0, can go back"],
  ["the first boot on trial is counted", { trial: 1 }, "2 runs, trial 2, can go back"],
  ["the third boot on trial is counted", { trial: 3 }, "2 runs, trial 4, can go back"],
  ["a fourth boot on trial goes back", { trial: 4 }, "1 runs, trial 0, 2 failed with UPDATE_CRASHED"],
  ["a request goes back", { leave: STOPPED }, "1 runs, trial 0, 2 failed with UPDATE_STOPPED"],
  [
    "a request keeps its reason",
    { leave: STOPPED, trial: 4, damaged: [1] },
    "1 runs, trial 0, 2 failed with UPDATE_STOPPED",
  ],
  ["a damaged image goes back", { damaged: [1] }, "1 runs, trial 0, 2 failed with UPDATE_DAMAGED"],
  [
    "a damaged image on trial goes back",
    { trial: 1, damaged: [1] },
    "1 runs, trial 0, 2 failed with UPDATE_DAMAGED",
  ],
  [
    "a damaged way back is not taken",
    { trial: 4, damaged: [0] },
    "2 runs, trial 0, 2 failed with UPDATE_CRASHED",
  ],
  [
    "a forgotten way back is not taken",
    { leave: STOPPED, hasNoWayBack: true },
    "2 runs, trial 0, 2 failed with UPDATE_STOPPED",
  ],
  ["two damaged images do not run", { damaged: [0, 1] }, "nothing runs"],
];

type Slot = ImageParts & { readonly image: Uint8Array };

function recordOf({ trial = 0, leave = 0, hasNoWayBack }: Start, slots: readonly Slot[]): Buffer {
  const record = Buffer.alloc(RECORD_BYTES);
  for (const [slot, parts] of slots.entries()) {
    const words = { ...parts, sequence: slot + 1, isFilled: Number(slot === 1 || !hasNoWayBack) };
    for (const [name, at] of Object.entries(IMAGE))
      record.writeUInt32LE(words[name as keyof typeof IMAGE], imageAt(slot) + at);
  }
  record.writeUInt32LE(1, RECORD.active);
  record.writeUInt32LE(trial, RECORD.trial);
  record.writeUInt32LE(leave, RECORD.leave);
  record.writeUInt32LE(crc32(record.subarray(4)));
  return record;
}

function contentsOf({ damaged }: Start, { image }: Slot, slot: number): Uint8Array {
  return damaged?.includes(slot) ? image.with(-1, 0xaa) : image;
}

function outcomeOf(record: Uint8Array, running: number | string | undefined): string {
  if (running === undefined) return "nothing runs";
  const word = (at: number): number => Buffer.from(record).readUInt32LE(at);
  expect([word(RECORD.leave), word(RECORD.active) + 1]).toEqual([0, Number(running)]);
  const failedCode = word(RECORD.failedCode);
  return [
    `${running} runs, trial ${word(RECORD.trial)}`,
    ...(word(imageAt(word(RECORD.active) ^ 1) + IMAGE.isFilled) === 0 ? [] : ["can go back"]),
    ...(failedCode === 0 ? [] : [`${word(RECORD.failedSequence)} failed with ${errorCodeOf(failedCode)}`]),
  ].join(", ");
}

function bootVirtual(start: Start): string {
  const slots = ["1", "2"].map((version) => {
    const app = Buffer.concat([
      Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0),
      customSection(METER_SECTION, Buffer.from("{}")),
      customSection(IMAGE_SECTION, Buffer.from(JSON.stringify({ version }))),
    ]);
    return slotImage({ base: new Uint8Array(0), app });
  });
  const flash = new VirtualSlots({ key: "0".repeat(64) });
  flash.record.set(recordOf(start, slots));
  for (const [slot, one] of slots.entries())
    flash.range(slot, 0, one.image.length).set(contentsOf(start, one, slot));
  const running = flash.boot({} as BoardImage);
  return outcomeOf(flash.record, running?.version);
}

/** Returns a Pico whose bases sleep from their first instruction on, and whose apps are just their release's number. */
function picoWith(name: PicoName, start: Start): { pico: PicoBoard; outcome: () => string } {
  const board = boardNamed(name) as NativeDefinition;
  const regions = updateRegions(board);
  const base = Buffer.alloc(1024);
  // These are WFI, and a branch back to it.
  base.writeUInt32LE(0xe7fd_bf30, 16);
  const vectorsAt = CHIPS[board.chip ?? "rp2040"].boot2Bytes;
  base.writeUInt32LE(board.ram.address + 1024, vectorsAt);
  base.writeUInt32LE(board.flash.address + regions.base.offset + 16 + 1, vectorsAt + 4);
  const slots = [1, 2].map((release) => slotImage({ base, app: Uint8Array.of(release, 0) }));
  const flash = new Uint8Array(board.flash.bytes).fill(0xff);
  flash.set(readFileSync(prebuiltPath(`${name}-loader.bin`)));
  for (const { offset } of board.flash.metadata) flash.set(recordOf(start, slots), offset);
  for (const [slot, one] of slots.entries())
    flash.set(contentsOf(start, one, slot), regions.slots[slot]?.offset);
  const pico = new PicoBoard({ board: name, flash });
  pico.powerOn();
  const read = ({ offset = 0 }: { readonly offset?: number } = {}) =>
    pico.flashImage(offset, offset + RECORD_BYTES);
  const running = () => (pico.state === "usb-boot" ? undefined : read(board.flash.slots[0])[0]);
  return { pico, outcome: () => outcomeOf(read(board.flash.metadata[0]), running()) };
}

const SECOND_US = 1_000_000;

test.each(CASES)("on a virtual board, %s", (_title, start, outcome) => {
  expect(bootVirtual(start)).toBe(outcome);
});

describe.each(PICO_BOARDS)("on a %s,", (name) => {
  test.each(CASES)("%s", (_title, start, expected) => {
    const { pico, outcome } = picoWith(name, start);
    pico.advance(SECOND_US);
    expect(outcome()).toBe(expected);
  });

  test("a base that hangs at its first instruction is left after three boots", () => {
    const { pico, outcome } = picoWith(name, { trial: 1 });
    pico.advance(60 * SECOND_US);
    expect([outcome(), pico.boots]).toEqual(["1 runs, trial 0, 2 failed with UPDATE_CRASHED", 4]);
  });
});
