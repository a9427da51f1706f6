/**
 * The Cortex-M3 under QEMU, in the wall's time: its link on standard input and output, flash and pins in a
 * file.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, ftruncateSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boardNamed, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { buildNative, type NativeBuild } from "../../../boards/toolchain/native/image.ts";
import { builtApp } from "../board-rig.ts";
import type { TargetBoard, TargetOptions } from "./target.ts";

const MPS2 = boardNamed("mps2") as NativeDefinition;
const STEP_MS = 5;
const builds = new Map<string, Promise<NativeBuild>>();

export async function mps2Target({ app }: TargetOptions): Promise<TargetBoard> {
  const build = builds.get(app) ?? builtApp(app).then((built) => buildNative(MPS2, built));
  builds.set(app, build);
  const images = await build;
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-mps2-"));
  const flash = openSync(join(folder, "flash.bin"), "w+");
  ftruncateSync(flash, MPS2.flash.bytes);
  for (const { bytes, offset } of [images.base, images.app]) writeSync(flash, bytes, 0, bytes.length, offset);
  const levelAt = (pin: number) => MPS2.flash.journal.offset + MPS2.flash.journal.bytes + 4 * pin + 2;
  let qemu: ChildProcessWithoutNullStreams | undefined;
  const target: TargetBoard = {
    name: "mps2",
    patienceMs: 60_000,
    onBytes: () => {},
    write: (bytes) => void qemu?.stdin.write(bytes),
    powerOn: async () => {
      const machine = ["-readconfig", join(import.meta.dirname, "../../../firmware/port/mps2/qemu.cfg")];
      const ports = ["-serial", "stdio", "-monitor", "unix:monitor,server,nowait"];
      qemu = spawn("qemu-system-arm", [...machine, ...ports, "-nodefaults", "-display", "none"], {
        cwd: folder,
      });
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
    nowMs: () => performance.now(),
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
    drivePin: (pin, level) => void writeSync(flash, Uint8Array.of(level, 0), 0, 2, levelAt(pin)),
    close: async () => {
      await target.powerCut();
      closeSync(flash);
      rmSync(folder, { recursive: true, force: true });
    },
  };
  return target;
}
