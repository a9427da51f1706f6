/** QEMU's micro:bit, in the wall's time. The test reaches its pins and RAM through QEMU's qtest protocol. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boardNamed, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { intelHexOf } from "../../../boards/flashers/intel-hex.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { builtApp } from "./board-rig.ts";
import type { TargetBoard, TargetOptions } from "./target.ts";

export const MICROBIT = boardNamed("microbit") as NativeDefinition;
/** The chip's GPIO at the pins 0 to 16 of the edge connector, and at the LED's row. */
const GPIOS: Record<number, number> = {
  ...[3, 2, 1, 4, 5, 17, 12, 11, 18, 10, 6, 26, 20, 23, 22, 21, 16],
  25: 13,
};
const GPIO_IN = 0x5000_0510;
const PATIENCE_MS = 60_000;
const STEP_MS = 5;

export async function microbitTarget({ app }: TargetOptions, board = MICROBIT): Promise<TargetBoard> {
  const build = await buildNative(board, await builtApp(app));
  return qemuMicrobit(intelHexOf([build.base, build.app]), { board });
}

export async function qemuMicrobit(
  hex: string,
  { board = MICROBIT, serial = "stdio" } = {},
): Promise<Required<TargetBoard>> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-microbit-"));
  writeFileSync(join(folder, "app.hex"), hex);
  const [qtest, qmp] = [pipes(join(folder, "qtest")), pipes(join(folder, "qmp"))];
  const machine = `-M microbit -device loader,file=app.hex -display none -global nrf51-soc.sram-size=${board.ram.bytes}`;
  const control = "-S -accel tcg -qtest pipe:qtest -qtest-log none -qmp pipe:qmp";
  const qemu = spawn("qemu-system-arm", [...`${machine} ${control}`.split(" "), "-serial", serial], {
    cwd: folder,
  });
  await once(qemu, "spawn");
  qemu.stdout.on("data", (bytes: Buffer) => target.onBytes(bytes));
  qemu.stdin.on("error", () => {});
  const access = (line: string) => qtest.ask(line, /^OK.*\n/);
  const execute = (name: string, end = /"return"/) => void qmp.ask(`{"execute":"${name}"}`, end);
  const reset = () => execute("system_reset", /^(?=.*"return")(?=.*"RESET")/s);
  execute("qmp_capabilities");
  const target: Required<TargetBoard> = {
    name: "microbit",
    patienceMs: PATIENCE_MS,
    onBytes: () => {},
    write: (bytes) => void qemu.stdin.write(bytes),
    // QEMU keeps the flash only while it runs. So a power cut halts it, and the RAM is then overwritten.
    powerCut: async () => execute("stop"),
    powerOn: async () => {
      access(`memset ${board.ram.address} ${board.ram.bytes} 0xa5`);
      reset();
      execute("cont");
    },
    reset: async () => reset(),
    nowMs: () => performance.now(),
    run: async (ms, until) => {
      const endMs = performance.now() + ms;
      while (performance.now() < endMs && !until?.())
        await new Promise((resolve) => setTimeout(resolve, STEP_MS));
    },
    pinLevel: (pin) => (Number(access(`readl ${GPIO_IN}`).slice(3)) >>> (GPIOS[pin] as number)) & 1,
    drivePin: (pin, level) => void access(`set_irq_in /machine/nrf51 unnamed-gpio-in ${GPIOS[pin]} ${level}`),
    close: async () => {
      if (qemu.kill("SIGKILL")) await once(qemu, "close");
      qtest.close();
      qmp.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
  return target;
}

/** Makes the two named pipes of a QEMU character device. Unlike a socket, they can be read synchronously. */
function pipes(path: string) {
  execFileSync("mkfifo", [`${path}.in`, `${path}.out`]);
  const open = (end: string) => openSync(`${path}.${end}`, constants.O_RDWR | constants.O_NONBLOCK);
  const [input, output] = [open("in"), open("out")];
  const buffer = Buffer.alloc(4096);
  return {
    ask(line: string, end: RegExp): string {
      writeSync(input, `${line}\n`);
      const endMs = performance.now() + PATIENCE_MS;
      let text = "";
      while (!end.test(text)) {
        assert(performance.now() < endMs, `QEMU's response to ${line} is "${text}"`);
        try {
          text += buffer.toString("utf8", 0, readSync(output, buffer));
        } catch (error) {
          if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
        }
      }
      return text;
    },
    close: () => [input, output].forEach(closeSync),
  };
}
