/** An emulated Pico at a serial port of the gateway. */
import {
  boardNamed,
  type NativeDefinition,
  type PicoName,
} from "../../../../boards/definitions/definition.ts";
import { type OnInstruction, PicoBoard } from "../../../../boards/simulators/pico/board.ts";
import type { BoardClock } from "../../../../boards/simulators/virtual/wire-clock.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import { recordedTrapText } from "../../../../boards/toolchain/debug/trap-text.ts";
import { buildNative, type NativeBuild } from "../../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../../boards/toolchain/image/uf2.ts";
import { baseKindOf } from "../../../../boards/toolchain/slot/module.ts";
import { baseAddresses } from "../../../../boards/toolchain/slot/slot.ts";
import { SimulatedSerial } from "../../machine/serial.ts";
import type { HostCall } from "./host-functions.ts";
import { DEVICE, type OpenTarget, type Target, type TargetOptions } from "./target.ts";

const PORT = "/dev/ttyACM0";
/** What it sends reaches the line up to so much later, as through a USB adapter. */
const STEP_MS = 4;
const REOPEN_MS = 250;
/** Where an app's header has the address of its memory, as in struct app_image. */
const ARENA_ADDRESS_AT = 24;

export async function picoTarget(built: BuiltApp): Promise<OpenTarget> {
  return emulatedPico(built, await buildNative(boardNamed(built.board) as NativeDefinition, built));
}

export function emulatedPico(built: BuiltApp, build: NativeBuild, onInstruction?: OnInstruction): OpenTarget {
  const flash = flashOf(boardNamed(built.board) as NativeDefinition, build);
  return async (options) => {
    const { hostCall } = options;
    const hook = hostCall ? withHostCalls(built, build, hostCall, onInstruction) : onInstruction;
    return {
      ...(await flashedPico(built, flash, options, hook)),
      trapText: (record, failure) => recordedTrapText(build.app, record, failure),
    };
  };
}

export async function flashedPico(
  built: BuiltApp,
  flash: Uint8Array,
  { clock, random, circuit, analog, boardClock = clock, stepMs }: TargetOptions,
  onInstruction?: OnInstruction,
): Promise<Target> {
  const serial = new SimulatedSerial({ clock, random });
  const line = serial.line(PORT);
  const board = new PicoBoard({
    board: built.board as PicoName,
    ...{ flash, circuit, analog, seed: random.u32() },
    onInstruction,
    onUart: (uart, bytes) => uart === 0 && line.send(bytes),
  });
  const catchUp = followClock(board, boardClock, stepMs);
  line.onData((bytes) => {
    catchUp();
    board.receiveUart(0, bytes);
    catchUp();
  });
  const links = [{ port: PORT, baudRate: 115_200, device: DEVICE }];
  return {
    board,
    catchUp,
    hang: () => board.hang(),
    gatewayOptions: { serial: { ports: serial.ports(), links, backoff: () => REOPEN_MS } },
    setLink: (isUp) => (isUp ? line.plug() : line.unplug()),
  };
}

/** Keeps a board at most `stepMs` behind a simulated clock. The returned function brings it to the clock's time at once. */
export function followClock(board: PicoBoard, clock: BoardClock, stepMs = STEP_MS): () => void {
  let ranUntilMs = clock.monotonicMs();
  let cancel = (): void => {};
  const catchUp = (): void => {
    cancel();
    board.advance((clock.monotonicMs() - ranUntilMs) * 1000);
    ranUntilMs = clock.monotonicMs();
    const sleepMs = (board.nextEventUs() - board.nowUs) / 1000;
    if (Number.isFinite(sleepMs)) cancel = clock.alarm(sleepMs + stepMs, catchUp);
  };
  return catchUp;
}

/** Answers a call as it arrives at the firmware's jump table, and returns to the app from there. */
function withHostCalls(
  built: BuiltApp,
  { app }: NativeBuild,
  hostCall: HostCall,
  next?: OnInstruction,
): OnInstruction {
  const board = boardNamed(built.board) as NativeDefinition;
  const entries = [...baseAddresses(board, baseKindOf(built.wasm))];
  const entry = entries.find(([name]) => name.endsWith("tardi_host_call"))?.[1];
  const memoryAt = Buffer.from(app.bytes).readUInt32LE(ARENA_ADDRESS_AT) - board.ram.address;
  return (pc, sp, cycles, chip) => {
    next?.(pc, sp, cycles, chip);
    const { core, sram } = chip;
    if (core.PC !== entry || !hostCall(sram.subarray(memoryAt), core.registers[0] as number)) return;
    core.registers[0] = 0;
    core.PC = core.LR & ~1;
  };
}
