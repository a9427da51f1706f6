/** A board under QEMU: its link is on standard input and output, and its flash and pins are in a file. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, ftruncateSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FlashPart } from "../../../boards/toolchain/native/slot.ts";
import type { TargetBoard } from "./target.ts";

export interface QemuBoardOptions {
  readonly name: TargetBoard["name"];
  /** The emulator and the arguments that choose a machine whose memory is the file flash.bin. */
  readonly command: readonly [string, ...string[]];
  readonly parts: readonly FlashPart[];
  /** What is written into the file at each power-on, for a machine that has its RAM there too. */
  readonly atPowerOn?: readonly FlashPart[];
  /** The offset of the table of firmware/port/common/pin-table.h. */
  readonly pinsAt: number;
  /** How much faster than the wall's clock the firmware's clock runs. */
  readonly timeScale?: number;
}

export const MPS2_COMMAND = [
  "qemu-system-arm",
  ...["-readconfig", join(import.meta.dirname, "../../../firmware/port/mps2/qemu.cfg")],
] as const;

const FILE_BYTES = 16 * 1024 * 1024;
const STEP_MS = 5;
const PATIENCE_MS = 60_000;

export function qemuBoard(options: QemuBoardOptions): TargetBoard {
  const { name, command, parts, atPowerOn = [], pinsAt, timeScale = 1 } = options;
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-qemu-"));
  const flash = openSync(join(folder, "flash.bin"), "w+");
  ftruncateSync(flash, FILE_BYTES);
  const write = ({ bytes, offset }: FlashPart) => void writeSync(flash, bytes, 0, bytes.length, offset);
  parts.forEach(write);
  const levelAt = (pin: number) => pinsAt + 4 * pin + 2;
  let qemu: ChildProcessWithoutNullStreams | undefined;
  const target: TargetBoard = {
    name,
    patienceMs: PATIENCE_MS * timeScale,
    onBytes: () => {},
    write: (bytes) => void qemu?.stdin.write(bytes),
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
    nowMs: () => performance.now() * timeScale,
    run: async (ms, until) => {
      const endMs = target.nowMs() + ms;
      while (target.nowMs() < endMs && !until?.())
        await new Promise((resolve) => setTimeout(resolve, STEP_MS));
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
