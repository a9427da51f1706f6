/** tardigrade/virtual: virtual boards for tests of firmware, in real or simulated time. */

import { VirtualBoard as Board, type VirtualBoardOptions } from "../../boards/simulators/virtual/board.ts";
import type { AnalogSource } from "../../boards/simulators/virtual/pins.ts";
import { replay as replaySeries } from "../../boards/simulators/virtual/replay.ts";
import { type BuiltApp, buildApp as build } from "../../boards/toolchain/build.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { SimulatedClock as Clock } from "../simulation/machine/clock.ts";

export { Circuit, type Part } from "../../boards/parts/circuit.ts";
export type {
  BoardClock,
  BoardFigures,
  BoardImage,
  BoardLink,
  VirtualBoardOptions,
} from "../../boards/simulators/virtual/board.ts";
export {
  MqttLink,
  type MqttLinkOptions,
  type MqttLinkStatus,
} from "../../boards/simulators/virtual/mqtt-link.ts";
export type { AnalogSource, VirtualPins } from "../../boards/simulators/virtual/pins.ts";
export type { Channel } from "../../boards/simulators/virtual/replay.ts";
export { VirtualSlots } from "../../boards/simulators/virtual/slots.ts";
export { type BuiltApp, buildSystem } from "../../boards/toolchain/build.ts";
export { systemClock } from "../io/clock.ts";
export { readColumn } from "../tables/column.ts";

const BOARD: Kinds<VirtualBoardOptions> = {
  id: "string",
  system: "object",
  image: "object",
  clock: "object",
  random: "function",
  link: "object",
  radio: "object",
  analog: "any",
  circuit: "object",
  slots: "object",
  dataFlash: "object",
  onReset: "function",
  onFlashWrite: "function",
  target: "object",
  pinCount: "number",
  chipId: "any",
  retainedBytes: "number",
  journal: "object",
  turnsMax: "number",
  onTrap: "function",
  intercept: "function",
  onTimed: "function",
  peripherals: "function",
};
const BUILD: Kinds<Parameters<typeof build>[0]> = {
  path: "string",
  board: "string",
  isSmallest: "boolean",
  needsLargeLayout: "boolean",
  isDraft: "boolean",
  isDebug: "boolean",
  beforeRead: "function",
  beforeCompile: "function",
  lastBuild: "object",
  takesUpdates: "boolean",
  wantsHeap: "boolean",
  hasLargeTables: "boolean",
  heapBytes: "number",
  collectsAlways: "boolean",
  savesFlash: "boolean",
  releasedFor: "string",
  keepsFunctions: "boolean",
  pins: "object",
};

/** Runs an app's WebAssembly as a board would. Throws ARGUMENT for an unknown option. */
export class VirtualBoard extends Board {
  constructor(options: VirtualBoardOptions) {
    checkOptions("virtual-board", options, BOARD);
    super(options);
  }

  /** Cuts the power, which stops the board's timers. */
  [Symbol.dispose](): void {
    this.powerCut();
  }
}

/** A clock whose time passes only when you advance it. Throws ARGUMENT for an unknown option. */
export class SimulatedClock extends Clock {
  constructor(options: ConstructorParameters<typeof Clock>[0] = {}) {
    checkOptions("clock", options, { startMs: "number", wallMs: "number", isPure: "boolean" });
    super(options);
  }

  override async runUntil(
    condition: () => boolean,
    options: { readonly limitMs?: number } = {},
  ): Promise<void> {
    checkOptions("clock", options, { limitMs: "number" });
    await super.runUntil(condition, options);
  }
}

/** Compiles an app. Rejects with BUILD_* and a message that says what to write instead. */
export async function buildApp(options: Parameters<typeof build>[0]): Promise<BuiltApp> {
  checkOptions("build", options, BUILD);
  return build(options);
}

/** Returns analog inputs that play recorded series, one row every `rowMs`. */
export function replay(options: Parameters<typeof replaySeries>[0]): AnalogSource {
  checkOptions("replay", options, {
    series: "object",
    channels: "object",
    rowMs: "number",
    firstRow: "number",
  });
  return replaySeries(options);
}
