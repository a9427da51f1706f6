/** A board under QEMU: its link is on standard input and output, and its flash and pins are in a file. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, ftruncateSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FlashPart } from "../../../boards/toolchain/slot/slot.ts";
import type { TargetBoard } from "./target.ts";

export interface QemuBoardOptions {
  readonly name: TargetBoard["name"];
  /** The emulator and the arguments that choose a machine whose memory is the file flash.bin. */
  readonly command: readonly [string, ...string[]];
  readonly parts: readonly FlashPart[];
  /** What is written into the file at each power-on, for a machine that has its RAM there too. */
  readonly atPowerOn?: readonly FlashPart[];
  /** The offset of the table of firmware/ports/bare/common/pin-table.h. */
  readonly pinsAt: number;
  /**
   * Where the test grants time and sends bytes to test/fixtures/component/board.c, as an offset. Without
   * it, the board runs in the wall's time.
   */
  readonly clockAt?: number;
}

export const MPS2_COMMAND = [
  "qemu-system-arm",
  ...["-readconfig", join(import.meta.dirname, "../../../firmware/ports/bare/mps2/qemu.cfg")],
] as const;

const FILE_BYTES = 16 * 1024 * 1024;
const STEP_MS = 5;
const INPUT_BYTES_MAX = 0x10_0000;
const GRANT_MS = 50;
const PATIENCE_MS = 60_000;
/** These follow test/fixtures/component/board.c. */
const PAUSE = { at: 12, none: 0, asked: 1, begun: 2 };

export interface QemuBoard extends TargetBoard {
  /** The board may be running meanwhile, because `run` returns as soon as it has granted the last of the time. */
  readMemory(offset: number, length: number): Buffer;
  /** Pauses the board between two polls, so that the bytes are of one moment. This needs `clockAt`. */
  readPausedMemory(offset: number, length: number): Promise<Buffer>;
  writeMemory(part: FlashPart): void;
}

export function qemuBoard(options: QemuBoardOptions): QemuBoard {
  const { name, command, parts, atPowerOn = [], pinsAt, clockAt } = options;
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-qemu-"));
  const flash = openSync(join(folder, "flash.bin"), "w+");
  ftruncateSync(flash, FILE_BYTES);
  const write = ({ bytes, offset }: FlashPart) => void writeSync(flash, bytes, 0, bytes.length, offset);
  parts.forEach(write);
  const levelAt = (pin: number) => pinsAt + 4 * pin + 2;
  let qemu: ChildProcessWithoutNullStreams | undefined;
  let grantedMs = 0;
  const grantTime = (at: number): void => {
    const word = Buffer.alloc(4);
    readSync(flash, word, 0, 4, at + 4);
    if (word.readUInt32LE() !== grantedMs) return;
    grantedMs += GRANT_MS;
    word.writeUInt32LE(grantedMs);
    write({ bytes: word, offset: at });
  };
  let inputBytes = 0;
  const writeInput = (at: number, bytes: Uint8Array): void => {
    if (inputBytes + bytes.length > INPUT_BYTES_MAX)
      throw new Error("The test has sent more than the board's input holds.");
    write({ bytes: Uint8Array.from(bytes), offset: at + 16 + inputBytes });
    inputBytes += bytes.length;
    write({ bytes: new Uint8Array(Uint32Array.of(inputBytes).buffer), offset: at + 8 });
  };
  const target: QemuBoard = {
    readMemory: (offset, length) => {
      const bytes = Buffer.alloc(length);
      readSync(flash, bytes, 0, length, offset);
      return bytes;
    },
    readPausedMemory: async (offset, length) => {
      if (clockAt === undefined) throw new Error("A board in the wall's time cannot be paused.");
      const pauseAt = clockAt + PAUSE.at;
      write({ bytes: Uint8Array.of(PAUSE.asked), offset: pauseAt });
      const endMs = performance.now() + PATIENCE_MS;
      while (target.readMemory(pauseAt, 1)[0] !== PAUSE.begun) {
        if (performance.now() > endMs) throw new Error("The board did not pause.");
        await new Promise((resolve) => setTimeout(resolve, STEP_MS));
      }
      const bytes = target.readMemory(offset, length);
      write({ bytes: Uint8Array.of(PAUSE.none), offset: pauseAt });
      return bytes;
    },
    writeMemory: write,
    name,
    patienceMs: PATIENCE_MS,
    onBytes: () => {},
    write: (bytes) => void (clockAt === undefined ? qemu?.stdin.write(bytes) : writeInput(clockAt, bytes)),
    powerOn: async () => {
      atPowerOn.forEach(write);
      const [program, ...machine] = command;
      const ports = ["-serial", "stdio", "-monitor", "unix:monitor,server,nowait"];
      qemu = spawn(program, [...machine, ...ports, "-nodefaults", "-display", "none"], { cwd: folder });
      qemu.stdout.on("data", (bytes: Buffer) => target.onBytes(bytes));
      // A write on its way when the power is cut.
      qemu.stdin.on("error", () => {});
      await once(qemu, "spawn");
    },
    powerCut: async () => {
      const ended = qemu;
      qemu = undefined;
      if (ended?.kill("SIGKILL")) await once(ended, "close");
    },
    reset: async () => {
      const monitor = connect(join(folder, "monitor"));
      monitor.write("system_reset\n");
      let said = "";
      for await (const piece of monitor) {
        said += piece;
        if (/system_reset.*\(qemu\)/s.test(said)) break;
      }
    },
    nowMs: () => (clockAt === undefined ? performance.now() : grantedMs),
    run: async (ms, until) => {
      const endMs = target.nowMs() + ms;
      while (target.nowMs() < endMs && !until?.()) {
        await new Promise((resolve) => setTimeout(resolve, STEP_MS));
        if (clockAt !== undefined) grantTime(clockAt);
      }
    },
    pinLevel: (pin) => {
      const word = Buffer.alloc(2);
      readSync(flash, word, 0, 2, levelAt(pin));
      return word.readUInt16LE();
    },
    drivePin: (pin, level) => write({ bytes: Uint8Array.of(level, 0), offset: levelAt(pin) }),
    close: async () => {
      await target.powerCut();
      closeSync(flash);
      rmSync(folder, { recursive: true, force: true });
    },
  };
  return target;
}
