/** Builds and runs test/fixtures/rtos/product.c: a control loop and a component that takes updates, on QEMU's Cortex-M3. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { type AppComponent, buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { FLASH_AT, RAM_AT } from "../boards/component-target.ts";
import { MPS2_COMMAND, type QemuBoard, qemuBoard } from "../boards/qemu-board.ts";
import { KEY } from "../updates/releases.ts";
import { bareImage, STRICT } from "./programs.ts";
import { CONFIG, KERNEL, RTOS } from "./rtos.ts";

export const GUEST_APP = "test/fixtures/apps/guest/app.ts";

/** These follow `struct product`. */
const STRUCT_AT = FLASH_AT + 0x60_0000;
const WORDS = [
  "budgetUs",
  "setupMistake",
  "failingReads",
  "resets",
  "periods",
  "missedPeriods",
  "deadPeriods",
  "stateCount",
] as const;
const STATES = ["stopped", "running", "updating"];
const WRITTEN_AT = FLASH_AT + 0x6008;
const INPUT_AT = FLASH_AT + 0x6010;
const USED_RAM_BYTES = 0x4_0000;

export interface Product extends QemuBoard, AsyncDisposable {
  get(word: (typeof WORDS)[number]): number;
  set(word: (typeof WORDS)[number], value: number): void;
  /** Returns what the port's on_app_state() has been told since the last call. */
  takeStates(): string[];
}

let component: Promise<AppComponent> | undefined;
let image: Promise<Uint8Array> | undefined;

function built(): Promise<AppComponent> {
  component ??= buildAppComponent(GUEST_APP, "freertos", { key: KEY.publicKey });
  return component;
}

/** Returns the linked app as version 1.1.0. Its trial is long, because the board's clock runs faster than the wall's. */
export async function productRelease(): Promise<Uint8Array> {
  const { app } = await built();
  const terms = { key: KEY, sequence: 1, boards: ["cortex-m3"], settleMs: 300, trialMs: 3_600_000 };
  return makeRelease({ ...app, manifest: { ...app.manifest, version: "1.1.0" } }, terms);
}

/** The product is not yet switched on. Its clock counts instructions, so the load of this machine cannot delay its loop. */
export async function product(): Promise<Product> {
  image ??= built().then(({ files }) =>
    bareImage("cortex-m3", new Map([...files, CONFIG]), [
      ...[...STRICT, "-Og", "-Iinclude", "-Wl,--gc-sections"],
      ...[...KERNEL, join(RTOS, "product.c")],
    ]),
  );
  const board = qemuBoard({
    name: "cortex-m3",
    command: [...MPS2_COMMAND, "-icount", "shift=5,sleep=off"],
    parts: [{ offset: 0, bytes: Uint8Array.from(await image) }],
    atPowerOn: [{ offset: RAM_AT, bytes: Uint8Array.from(randomBytes(USED_RAM_BYTES)) }],
    pinsAt: 0,
  });
  const writeWord = (offset: number, value: number): void =>
    board.writeMemory({ offset, bytes: new Uint8Array(Uint32Array.of(value).buffer) });
  const get: Product["get"] = (word) =>
    board.readMemory(STRUCT_AT + 4 * WORDS.indexOf(word), 4).readUInt32LE();
  let written = 0;
  let takenStates = 0;
  return Object.assign(board, {
    get,
    set: (word: (typeof WORDS)[number], value: number) =>
      writeWord(STRUCT_AT + 4 * WORDS.indexOf(word), value),
    write: (bytes: Uint8Array) => {
      board.writeMemory({ offset: INPUT_AT + written, bytes: Uint8Array.from(bytes) });
      written += bytes.length;
      writeWord(WRITTEN_AT, written);
    },
    takeStates: () => {
      const states = board.readMemory(
        STRUCT_AT + 4 * WORDS.length + takenStates,
        get("stateCount") - takenStates,
      );
      takenStates += states.length;
      return Array.from(states, (state) => STATES[state] as string);
    },
    [Symbol.asyncDispose]: () => board.close(),
  });
}
