/** A virtual board or an emulated Pico in this process, in real time, at the end of a serial line. */

import {
  type BoardPins,
  boardNamed,
  isPico,
  type NativeDefinition,
  type PicoName,
} from "../../boards/definitions/definition.ts";
import type { Circuit } from "../../boards/parts/circuit.ts";
import type { PicoBoard } from "../../boards/simulators/pico/board.ts";
import { type BoardClock, VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import { wifiBoardOf } from "../../boards/simulators/virtual/image.ts";
import type { AnalogSource, PinMode } from "../../boards/simulators/virtual/pins.ts";
import { VirtualSlots } from "../../boards/simulators/virtual/slots.ts";
import { type BuiltApp, buildSystem } from "../../boards/toolchain/build.ts";
import { virtualTrapText } from "../../boards/toolchain/debug/trap-text.ts";
import { type AppImage, buildNative } from "../../boards/toolchain/image/image.ts";
import { flashOf } from "../../boards/toolchain/image/uf2.ts";
import type { PinUse } from "../../protocols/release-needs.ts";
import { systemClock } from "../io/clock.ts";
import { systemRandom } from "../io/random.ts";
import type { ByteStream } from "../io/seams.ts";
import { usableWiring } from "../simulation/tools/firmware/image-folder.ts";
import type { Station } from "../simulation/tools/firmware/test-line.ts";
import { assemble, type Parts, type Wiring } from "../simulation/tools/firmware/wiring.ts";
import { offerVariables } from "./app-variables.ts";

export interface AttachedBoard {
  readonly title: string;
  readonly stream: ByteStream;
  /** What a native board runs, by which its records of traps are read. */
  readonly image?: AppImage;
  /** Describes how much of its heap the app has used, where that is known. */
  heapUse?(): string | undefined;
  /** A virtual board tells of its traps and hangs itself. */
  powerOn?(onTrap: (uptimeUs: number, text: string) => void): void;
}

interface SwitchedBoard extends AttachedBoard {
  setPower(isOn: boolean): void;
  /** A line that is cut loses all bytes, in both directions. */
  setLink(isUp: boolean): void;
  /** What a group's line needs of the board. */
  readonly target: Station["target"];
  /** The pins of the board that the app was built for. */
  readonly pinout: BoardPins;
  /** What the names of its pins begin with. */
  readonly pinPrefix: "GP" | "GPIO";
  pinMode(pin: number): PinMode;
}

interface BoardOptions {
  /** The public key that the board trusts. */
  readonly key?: string | undefined;
  /** A simulated clock in place of the machine's. */
  readonly clock?: BoardClock;
  /** An emulated board runs up to so much behind that clock. */
  readonly stepMs?: number;
  /** The levels of the analog inputs that no part drives. */
  readonly analog?: AnalogSource;
}

export interface LocalBoard extends SwitchedBoard {
  readonly wiring: Wiring;
  readonly parts: Parts;
  readonly circuit: Circuit;
  /** The pins that the app's setup() uses. */
  readonly uses: readonly PinUse[];
  /** The levels from 0 to 1 of the app's analog inputs that no part drives, by their channels. */
  readonly analogLevels: Map<number, number>;
}

/** Analog inputs that nothing drives read half their scale. */
const UNDRIVEN_LEVEL = 0.5;

/** With the parts of the wiring.yaml beside `path`. */
export async function localBoard(app: BuiltApp, path: string, key?: string): Promise<LocalBoard> {
  return wiredBoard(app, usableWiring(path), { key });
}

export async function wiredBoard(
  app: BuiltApp,
  wiring: Wiring,
  options: BoardOptions = {},
): Promise<LocalBoard> {
  const { circuit, parts } = assemble(wiring);
  const uses = app.needs.pins;
  const undriven = uses.filter(({ pin, use }) => use === "analog" && circuit.analogAt(pin) === undefined);
  const analogLevels = new Map(undriven.map(({ pin }) => [pin, UNDRIVEN_LEVEL]));
  // An app can also begin to read a channel after its setup().
  const analog: AnalogSource = (channel) => analogLevels.getOrInsert(channel, UNDRIVEN_LEVEL);
  const board = await simulatedBoard(app, circuit, { ...options, analog });
  return { ...board, wiring, parts, circuit, uses, analogLevels };
}

/** Makes the kind of board that the app was built for. */
function simulatedBoard(app: BuiltApp, circuit: Circuit, options: BoardOptions): Promise<SwitchedBoard> {
  return (isPico(app.board) ? emulatedPico : virtualBoard)(app, circuit, options);
}

export async function virtualBoard(
  app: BuiltApp,
  circuit: Circuit,
  { key, clock = systemClock(), analog = () => UNDRIVEN_LEVEL }: BoardOptions,
): Promise<SwitchedBoard> {
  const { manifest, capabilities, arenaBytes, names, debugFacts } = app;
  const random = systemRandom();
  // The boards of a group share one debugger, which must show the variables of the board that runs.
  let showVariables = (): void => {};
  const enter = (call: () => void): void => {
    showVariables();
    call();
  };
  const { stream, send, setLink } = serialLine({
    receive: (bytes) => enter(() => board.receive(bytes)),
    stop: () => board.powerCut(),
  });
  let trapped = (_uptimeUs: number, _text: string): void => {};
  const image = {
    ...manifest,
    capabilities,
    arenaBytes,
    functions: names,
    app: await WebAssembly.compile(app.watched),
  };
  const wifiBoard = wifiBoardOf(image);
  const board: VirtualBoard = new VirtualBoard({
    ...{ id: manifest.name, circuit, analog, random: () => random.u32() },
    clock: {
      monotonicMs: () => clock.monotonicMs(),
      alarm: (ms, call) => clock.alarm(ms, () => enter(call)),
    },
    system: await WebAssembly.compile((await buildSystem()).wasm),
    image,
    ...(key !== undefined && { slots: new VirtualSlots({ key }) }),
    link: { kind: "stream", send },
    intercept: (imports, running) => {
      if (debugFacts !== undefined) showVariables = () => offerVariables(debugFacts, running);
      showVariables();
      return imports;
    },
    onTrap: (error) => trapped(board.uptimeUs, virtualTrapText(app, error as Error)),
  });
  return {
    title: "a virtual board",
    stream,
    setLink,
    target: { board },
    pinout: wifiBoard ?? boardNamed("virtual"),
    pinPrefix: wifiBoard?.sdk === "esp-idf" ? "GPIO" : "GP",
    pinMode: (pin) => board.pins.mode(pin),
    setPower: (isOn) => (isOn ? board.powerOn() : board.powerCut()),
    heapUse: () => {
      const peak = board.heapPeakBytes;
      return peak === undefined
        ? undefined
        : `The app used at most ${peak} of its ${app.heapBytes} bytes of heap.`;
    },
    powerOn: (onTrap) => {
      trapped = onTrap;
      board.powerOn();
      board.setLink(true);
    },
  };
}

async function emulatedPico(
  app: BuiltApp,
  circuit: Circuit,
  { key, clock, stepMs, analog = () => UNDRIVEN_LEVEL }: BoardOptions,
): Promise<SwitchedBoard> {
  const { PicoBoard } = await import("../../boards/simulators/pico/board.ts");
  const definition = boardNamed(app.board) as NativeDefinition;
  const build = await buildNative(definition, app, { key });
  const { stream, send, setLink } = serialLine({
    receive: (bytes) => pico.receive(bytes),
    stop: () => pico.powerCut(),
  });
  const board = new PicoBoard({
    board: app.board as PicoName,
    ...{ flash: flashOf(definition, build), circuit, analog, seed: systemRandom().u32() },
    onUart: (uart, bytes) => uart === 0 && send(bytes),
  });
  const pico = await (clock === undefined ? inRealTime(board) : inSimulatedTime(board, clock, stepMs));
  return {
    title: app.board === "pico2" ? "an emulated Pico 2" : "an emulated Pico",
    stream,
    setLink,
    target: { board, ...(pico.catchUp && { catchUp: pico.catchUp }) },
    pinout: definition,
    pinPrefix: "GP",
    pinMode: (pin) => board.pins.mode(pin),
    setPower: (isOn) => (isOn ? pico.powerOn() : pico.powerCut()),
    image: build.app,
    powerOn: () => pico.powerOn(),
  };
}

interface RunningPico {
  powerOn(): void;
  powerCut(): void;
  receive(bytes: Uint8Array): void;
  readonly catchUp?: () => void;
}

async function inRealTime(board: PicoBoard): Promise<RunningPico> {
  const { RealTimePico } = await import("../../boards/simulators/pico/real-time.ts");
  const pico = new RealTimePico(board, systemClock());
  return {
    powerOn: () => pico.powerOn(),
    powerCut: () => {
      pico.freeze();
      board.powerCut();
    },
    receive: (bytes) => pico.receiveUart(0, bytes),
  };
}

/** The board's time goes on without power too, because a group's line compares the times of its boards. */
async function inSimulatedTime(board: PicoBoard, clock: BoardClock, stepMs?: number): Promise<RunningPico> {
  const { followClock } = await import("../simulation/tools/firmware/pico-target.ts");
  const catchUp = followClock(board, clock, stepMs);
  const now = (act: () => void): void => {
    catchUp();
    act();
    catchUp();
  };
  return {
    powerOn: () => now(() => board.powerOn()),
    powerCut: () => now(() => board.powerCut()),
    receive: (bytes) => now(() => board.receiveUart(0, bytes)),
    catchUp,
  };
}

/** Bytes arrive after the call that sent them, as on a wire. The links' windows bound what is on its way. */
function serialLine(board: { receive(bytes: Uint8Array): void; stop(): void }) {
  const listeners = new Set<(bytes: Uint8Array) => void>();
  let isUp = true;
  const carrying =
    (arrive: (bytes: Uint8Array) => void) =>
    (bytes: Uint8Array): boolean => {
      if (isUp) setImmediate(arrive, bytes.slice());
      return true;
    };
  const never = () => () => {};
  const stream: ByteStream = {
    write: carrying(board.receive),
    onData: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    onDrain: never,
    onClose: never,
    close: () => {
      listeners.clear();
      board.stop();
    },
  };
  return {
    stream,
    setLink: (isConnected: boolean): void => {
      isUp = isConnected;
    },
    send: carrying((bytes) => {
      for (const listener of listeners) listener(bytes);
    }),
  };
}
