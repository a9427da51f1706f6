/**
 * A program under QEMU whose component takes app updates, with the flash of test/fixtures/component/flash.h.
 */
import { crc32 } from "node:zlib";
import { firstBootRecord } from "../../../boards/definitions/boot-record.ts";
import { relocatableImage } from "../../../boards/toolchain/component/app-image.ts";
import { originCrc } from "../../../boards/toolchain/component/update-sources.ts";
import { builtApp } from "../boards/board-rig.ts";
import { baseProgram, componentTarget, FLASH_AT, targetOf } from "../boards/component-target.ts";
import type { QemuBoard } from "../boards/qemu-board.ts";
import type { TargetOptions } from "../boards/target.ts";
import { APP, KEY } from "../updates/releases.ts";
import { rigOf, UpdateSender } from "../updates/sender.ts";
import type { Machine } from "./programs.ts";

export const JOURNAL_BYTES = 0x4000;
export const SLOT_BYTES = 24 * 4096;
/** The offset of slot 0 behind the journal. */
export const SLOTS_AT = 3 * 4096;
const SECTOR_BYTES = 2048;
const megabyte = (index: number) => FLASH_AT + index * 0x10_0000;

/** Returns a board whose slot already holds the app, compiled by our own compiler. */
export async function hostedTarget(machine: Machine, options: TargetOptions): Promise<QemuBoard> {
  const board = await componentTarget(machine, { ...options, app: APP }, KEY.publicKey);
  const { bytes } = await relocatableImage(machine, await builtApp(options.app));
  const record = firstBootRecord(KEY.publicKey, { appBytes: bytes.length, appCrc: crc32(bytes) });
  board.writeMemory({
    offset: megabyte(2),
    bytes: sealedRecord(record, originCrc(await builtApp(APP))),
  });
  board.writeMemory({ offset: megabyte(2) + SLOTS_AT, bytes: Uint8Array.from(bytes) });
  return board;
}

/** Returns a boot record as a program writes it that has KEY, and whose linked app has the CRC `origin`. */
export function sealedRecord(record: Uint8Array, origin: number): Buffer<ArrayBuffer> {
  const sealed = Buffer.concat([record], record.length + 4);
  sealed.writeUInt32LE(crc32(record.subarray(4), crc32(Buffer.from(KEY.publicKey, "hex"), origin)));
  sealed.writeUInt32LE(origin, record.length);
  return sealed;
}

/** What a range of the flash holds after one operation. */
export interface FlashWrite {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export class UpdatedHost extends UpdateSender<QemuBoard> {
  static async open(machine: Machine, trusted = KEY.publicKey, board?: string): Promise<UpdatedHost> {
    const host = new UpdatedHost(await componentTarget(machine, { app: APP, series: [[0]] }, trusted, board));
    await host.board.powerOn();
    await host.rig.open();
    return host;
  }

  /** Starts the base, with this firmware in its first partition. */
  static async openBase(firmware: Uint8Array): Promise<UpdatedHost> {
    const host = new UpdatedHost(await targetOf("rv32imc", baseProgram(), [[0]]));
    host.writeFirmware(firmware);
    await host.board.powerOn();
    await host.rig.open();
    return host;
  }

  /** Does what a cable does to the model in two-firmwares.h: it writes the first partition, selects it, and spoils the other. */
  writeFirmware(firmware: Uint8Array): void {
    this.board.writeMemory({ offset: megabyte(8), bytes: new Uint8Array(4096).fill(0xff) });
    this.board.writeMemory({ offset: megabyte(7), bytes: Uint8Array.from(firmware) });
    this.board.writeMemory({ offset: megabyte(6) + 12, bytes: new Uint8Array(4) });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.board.close();
  }

  flash(): Buffer {
    const { readMemory } = this.board;
    return Buffer.concat([
      readMemory(FLASH_AT, JOURNAL_BYTES),
      readMemory(megabyte(2), SLOTS_AT + 3 * SLOT_BYTES),
    ]);
  }

  /** Returns all operations since the flash held only zeros. */
  writes(): FlashWrite[] {
    const { readMemory } = this.board;
    return Array.from({ length: readMemory(megabyte(4), 4).readUInt32LE() }, (_, index) => {
      const entry = readMemory(megabyte(4) + 4 + 24 * index, 24);
      return {
        offset: entry.readUInt32LE(),
        bytes: entry[4] ? Buffer.alloc(SECTOR_BYTES, 0xff) : entry.subarray(8),
      };
    });
  }

  /**
   * Cuts the power, and boots with this flash. Returns the version of the app, once it has sent a reading.
   */
  async bootFrom(flash: Uint8Array): Promise<string | undefined> {
    const { board } = this;
    board.onBytes = () => {};
    board.writeMemory({ offset: megabyte(5) + 16, bytes: Uint8Array.from(flash) });
    board.writeMemory({ offset: megabyte(5), bytes: Uint8Array.of(1) });
    await board.run(60_000, () => board.readMemory(megabyte(5), 1)[0] === 0);
    this.rig = rigOf(board);
    await this.rig.open();
    await this.until("a reading", () => this.rig.of("telemetry").length > 0);
    return this.rig.hello?.version;
  }
}
