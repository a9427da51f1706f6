/** Adds up the charge that a virtual board and its parts take, by cause. It uses the time of the board's wires. */
import type { Circuit } from "../../../../boards/parts/circuit.ts";
import { MS } from "../../../../boards/parts/timeline.ts";
import { Lead } from "../../../../boards/parts/wire.ts";
import type { VirtualBoard } from "../../../../boards/simulators/virtual/board.ts";
import type { Radio } from "../../../../boards/simulators/virtual/radio.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { AppWaits } from "./app-waits.ts";
import { type Charge, type Cost, costOf } from "./cost.ts";
import type { PowerProfile } from "./power-profile.ts";
import type { TestNetwork } from "./test-network.ts";
import type { Wiring } from "./wiring.ts";

export interface MeteredBoard {
  readonly board: VirtualBoard;
  readonly network: TestNetwork;
  readonly waits: AppWaits;
  readonly profile: PowerProfile;
  readonly wiring: Wiring;
  readonly onRest?: ((isResting: boolean) => void) | undefined;
}

type Draw = readonly [cause: string, ma: number];

/** Returns the function that ends the measurement. */
export function startMeter(metered: MeteredBoard): () => Cost {
  const { board, network, waits, profile, wiring, onRest } = metered;
  if (waits.beforeChange !== undefined)
    throw new TardigradeError("ARGUMENT", "This board is already being measured. End that measure() first.");
  const radio = board.radio as Radio;
  const nowMs = (): number => board.circuit.time.nowNs / MS;
  const charges = new Map<string, Charge>();
  const add = ([cause, ma]: Draw, ms: number): void => {
    const charge = charges.getOrInsertComputed(cause, () => ({ ms: 0, maMs: 0 }));
    charge.ms += ms;
    charge.maMs += ma * ms;
  };
  const beganMs = nowMs();
  let [sinceMs, state, isConnected, poweredMs] = [beganMs, radio.state, network.isConnected, 0];
  const update = (): void => {
    const ms = nowMs() - sinceMs;
    sinceMs += ms;
    if (ms > 0 && state !== "unpowered") {
      poweredMs += ms;
      add(drawOf(metered, state, isConnected), ms);
    }
    [state, isConnected] = [radio.state, network.isConnected];
    onRest?.(radio.hasSlept && !isConnecting(state));
  };
  update();
  radio.onChange = network.onChange = waits.beforeChange = update;
  const parts = wiring.flatMap(({ name, supply }) =>
    supply
      ? {
          name,
          ...supply,
          endHigh: supply.pin === undefined ? undefined : timeHigh(board.circuit, supply.pin),
        }
      : [],
  );
  const endCount = network.count();
  return () => {
    update();
    radio.onChange = network.onChange = () => {};
    waits.beforeChange = undefined;
    onRest?.(false);
    for (const { name, ma, endHigh } of parts) add([`part ${name}`, ma], endHigh?.() ?? poweredMs);
    const uncounted = wiring.filter(({ supply }) => supply === undefined).map(({ name }) => name);
    return costOf({ ms: sinceMs - beganMs, charges, traffic: endCount(), profile, uncounted });
  };
}

function isConnecting(state: Radio["state"]): boolean {
  return state === "on" || state === "leaving";
}

function drawOf({ board, waits, profile }: MeteredBoard, state: Radio["state"], isConnected: boolean): Draw {
  const { awakeMa, radioMa, sleepMa, powerDownMa } = profile.currents;
  const line = waits.line;
  const awake = line === undefined ? "app awake" : `app waits at ${line}`;
  if (state === "down") return ["asleep", powerDownMa];
  if (state === "booting") return ["booting", awakeMa];
  if (state === "joining") return ["joining", radioMa];
  if (state === "resting") {
    if (waits.isAwake) return [awake, awakeMa];
    const isHeld = profile.sleepNeedsIdlePins && board.needsClocks;
    return isHeld ? ["kept awake by a UART or PWM", awakeMa] : ["asleep", sleepMa];
  }
  if (!isConnected && profile.hasRadio) return ["waiting for the network", radioMa];
  if (state === "leaving" || !waits.isAwake) return ["exchanging messages", radioMa];
  return [board.radio?.hasSlept ? awake : "app awake", radioMa];
}

/** Returns a function that gives the milliseconds for which the pin has been high, and ends the count. */
function timeHigh(circuit: Circuit, pin: number): () => number {
  let [sumNs, roseNs] = [0, Number.NaN];
  const note = (level: number): void => {
    const { nowNs } = circuit.time;
    if (!Number.isNaN(roseNs)) sumNs += nowNs - roseNs;
    roseNs = level === 1 ? nowNs : Number.NaN;
  };
  const lead = new Lead(pin, { onChange: note });
  circuit.connect(lead);
  return () => {
    note(0);
    lead.isCut = true;
    return sumNs / MS;
  };
}
