/** Builds and runs test/fixtures/rtos: a component under the real FreeRTOS kernel, on QEMU's Cortex-M3. */
import { join } from "node:path";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { FREERTOS_SOURCES } from "../../../scripts/testing/test-programs.ts";
import { FLASH_AT } from "../boards/component-target.ts";
import { MPS2_COMMAND, type QemuBoard, qemuBoard } from "../boards/qemu-board.ts";
import { until } from "../until.ts";
import { KEY } from "../updates/releases.ts";
import { emulatedBoard, type NetworkSettings } from "./networked.ts";
import { bareImage, FIXTURES, STRICT } from "./programs.ts";

export const COUNTER_APP = "test/fixtures/apps/counter/app.ts";

export const RTOS = join(FIXTURES, "../rtos");
/** Both programs have their struct here. */
const STRUCT_AT = FLASH_AT + 0x10_0000;
const inKernel = (path: string): string => join(FREERTOS_SOURCES, path);
/** The kernel looks for its settings under this name. */
export const CONFIG = ["FreeRTOSConfig.h", '#include "kernel-config.h"\n'] as const;
export const KERNEL = [
  `-I${RTOS}`,
  "-I.",
  ...["include", "portable/GCC/ARM_CM3"].flatMap((folder) => ["-isystem", inKernel(folder)]),
  ...["tasks.c", "queue.c", "list.c", "portable/GCC/ARM_CM3/port.c", "portable/MemMang/heap_4.c"].map(
    inKernel,
  ),
];

const words = (index: number, ...values: number[]) => ({
  offset: STRUCT_AT + 4 * index,
  bytes: new Uint8Array(Uint32Array.from(values).buffer),
});
const wordOf = (board: QemuBoard, index: number): number =>
  board.readMemory(STRUCT_AT + 4 * index, 4).readUInt32LE();

let guest: Promise<Uint8Array> | undefined;

/** QEMU counts time in instructions here, so the load of this machine does not change the result. */
export async function runGuest({ tickHz = 0, hasAlarm = false, workUs = 0 }) {
  guest ??= buildAppComponent("test/fixtures/apps/busy/app.ts", "freertos").then(({ files }) =>
    bareImage("cortex-m3", new Map([...files, CONFIG]), [
      ...STRICT,
      "-Og",
      "-Iinclude",
      ...KERNEL,
      join(RTOS, "guest.c"),
    ]),
  );
  const board = qemuBoard({
    name: "cortex-m3",
    command: [...MPS2_COMMAND, "-no-reboot", "-icount", "shift=5,sleep=off"],
    parts: [{ offset: 0, bytes: Uint8Array.from(await guest) }, words(0, tickHz, Number(hasAlarm), workUs)],
    pinsAt: 0,
  });
  try {
    await board.powerOn();
    await until("the program has run for a second", () => wordOf(board, 6) === 1, { limitMs: 120_000 });
    return {
      calls: wordOf(board, 3),
      longestGapUs: wordOf(board, 4),
      longestWithoutIdleUs: wordOf(board, 5),
    };
  } finally {
    await board.close();
  }
}

/** Starts the counter with MQTT. It enrols, and takes the updates that KEY signs. */
export async function boardWithOutages(tickHz: number, settings: NetworkSettings, port: number) {
  const { qemu, close } = await emulatedBoard("cortex-m3", settings, port, {
    app: COUNTER_APP,
    sdk: "freertos",
    moreFiles: new Map([CONFIG]),
    options: { key: KEY.publicKey, enrol: true },
    inputs: ["-DUNDER_RTOS", ...KERNEL, "port/tardi-freertos.c", join(RTOS, "outages.c")],
    parts: [words(0, tickHz, 0, 0, tickHz)],
  });
  return {
    close,
    /** Returns whether each of the numbers from 1 on has reached the flash. */
    cutPowerOffline: async (cuts: number): Promise<boolean[]> => {
      qemu.writeMemory(words(1, cuts));
      await until("all power cuts are over", () => wordOf(qemu, 2) === cuts, { limitMs: 240_000 });
      return Array.from(qemu.readMemory(STRUCT_AT + 20, wordOf(qemu, 4)), Boolean);
    },
  };
}
