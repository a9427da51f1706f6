/** A board as a firmware test drives it, virtual or emulated, with its way to the gateway. */

import type { Circuit } from "../../../../boards/parts/circuit.ts";
import type { AnalogSource } from "../../../../boards/simulators/virtual/pins.ts";
import type { VirtualSlots } from "../../../../boards/simulators/virtual/slots.ts";
import type { Failure } from "../../../../boards/simulators/virtual/traps.ts";
import type { BoardClock } from "../../../../boards/simulators/virtual/wire-clock.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";
import type { GatewayOptions } from "../../../gateway/assembly/options.ts";
import type { SimulatedBroker } from "../../machine/broker.ts";
import type { SimulatedClock } from "../../machine/clock.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { Cost } from "./cost.ts";
import type { HeapCensus } from "./heap-census.ts";
import type { HostCall } from "./host-functions.ts";
import type { StatedPower } from "./stated-power.ts";
import type { Wiring } from "./wiring.ts";

export const SITE = "test";
export const DEVICE = "board";
/** For a boot, and for what the board says right after its greeting. */
export const SETTLE_MS = 250;

export interface TargetOptions {
  readonly clock: SimulatedClock;
  /** The board's own clock, if it may drift. */
  readonly boardClock?: BoardClock;
  /** An emulated board runs up to so much behind its clock. The default is like the delay of a USB adapter. */
  readonly stepMs?: number;
  readonly random: SeededRandom;
  readonly broker: SimulatedBroker;
  readonly circuit: Circuit;
  readonly analog: AnalogSource;
  /** With these, a virtual board takes updates. */
  readonly slots?: VirtualSlots;
  readonly hostCall?: HostCall | undefined;
  readonly power?: StatedPower;
  /** The parts of wiring.yaml, whose currents are counted. */
  readonly wiring?: () => Wiring;
  /** Is told during a measurement whether the radio is off. */
  readonly onRest?: (isResting: boolean) => void;
  /** Returns the app that runs now, which an update changes. */
  readonly running?: () => BuiltApp;
  /** From a board that can tell at once. */
  readonly onTrap: (error: unknown) => void;
}

export interface Target {
  readonly board: {
    readonly pins: { level(pin: number): number };
    readonly isPowered: boolean;
    powerOn(): void;
    powerCut(): void;
    reset(): void;
  };
  readonly gatewayOptions?: Pick<GatewayOptions, "serial">;
  /** Line and function of a trap, from a board that tells of it by a record only. */
  trapText?(record: { readonly name: string; readonly text?: string }, failure?: Failure): string | undefined;
  /** Calls a handler of the app as its C program would. Only a virtual board can. */
  post?(name: string, numbers: readonly number[]): number;
  /** Only a virtual board can look into its app. */
  heap?(): HeapCensus | undefined;
  /** Begins to count energy and bytes, and returns the function that ends it. Only a virtual board can. */
  measure?(): () => Cost;
  /** Whether the gateway cannot reach the board because that sleeps, or has not yet rejoined. */
  isAway?(): boolean;
  /** Stops the processor with its pins as they are, until the watchdog resets the board. */
  hang(): void;
  setLink(isUp: boolean): void;
  /** Brings the board to the clock's time, and lets it notice what was done to it. */
  catchUp?(): void;
}

export type OpenTarget = (options: TargetOptions) => Promise<Target>;
