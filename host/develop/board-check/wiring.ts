/** Which pins of a board are bridged for the check. The check apps know them by their indexes. */

export interface Wiring {
  /** The ends of the three wires. The last pin is the analog input `channel`. */
  readonly pins: readonly number[];
  readonly channel: number;
  /** The places of those pins around a Pico. The boards of other chips have no common layout. */
  readonly places?: readonly number[];
  /** A released pin can stay high against its pull-down, as in erratum E9 of the RP2350. */
  readonly hasWeakPullDowns?: boolean;
  /** The shares of the full scale that the analog input must keep to. */
  readonly analog: Readonly<Record<"lowMax" | "highMin" | "noiseMax" | "dutyOffMax", number>>;
}

export const PICO_WIRING: Wiring = {
  pins: [14, 17, 15, 16, 6, 27],
  channel: 1,
  places: [19, 22, 20, 21, 9, 32],
  analog: { lowMax: 0.02, highMin: 0.98, noiseMax: 0.03, dutyOffMax: 0.03 },
};
/** These are wide, because the port does not calibrate the converter, and takes few readings of the PWM. */
const ESP32_ANALOG = { lowMax: 0.05, highMin: 0.7, noiseMax: 0.1, dutyOffMax: 0.15 };

export const WIFI_WIRINGS: Readonly<Record<string, Wiring>> = {
  "esp32-c3": { pins: [4, 5, 6, 7, 10, 3], channel: 3, analog: ESP32_ANALOG },
  "esp32-c6": { pins: [18, 19, 20, 21, 1, 2], channel: 2, analog: ESP32_ANALOG },
  "esp32-s3": { pins: [4, 5, 6, 7, 2, 1], channel: 0, analog: ESP32_ANALOG },
  esp32: { pins: [18, 19, 22, 23, 33, 32], channel: 4, analog: ESP32_ANALOG },
  "pico-w": PICO_WIRING,
  "pico2-w": { ...PICO_WIRING, hasWeakPullDowns: true },
};

/** Two indexes into the pins. */
export type Wire = readonly [number, number];
export const WIRES = {
  first: [0, 1],
  second: [2, 3],
  analog: [4, 5],
} as const satisfies Readonly<Record<string, Wire>>;

export function shortPinName({ pins, places }: Wiring, index: number): string {
  return `${places ? "GP" : "GPIO"}${pins[index]}`;
}
export function pinName(wiring: Wiring, index: number): string {
  return shortPinName(wiring, index) + (wiring.places ? ` (${wiring.places[index]})` : "");
}
export function wireName(wiring: Wiring, wire: Wire): string {
  return wire.map((index) => shortPinName(wiring, index)).join("–");
}

/** Returns the instructions for a board that needs no serial adapter. */
export function bridgesText(wiring: Wiring): string {
  const wires = Object.values(WIRES).map(
    ([from, to]) => `  ${pinName(wiring, from)} to ${pinName(wiring, to)}`,
  );
  return [
    "Bridge three pairs of pins, and leave all others free. Keep the wires away from 5 V.",
    ...wires,
  ].join("\n");
}

/** docs/images/board-check.svg as text. */
export const WIRING = `A Raspberry Pi Pico from above, its USB socket at the top; the numbers are the places around the board:

                         ┌──┤USB├──┐
  adapter's RX ──── 1 GP0│         │VBUS 40
  adapter's TX ──── 2 GP1│         │VSYS 39
  adapter's GND ─── 3 GND│         │GND  38
                         :         :
               9 GP6 ────┼─────────┼──── GP27 32   a wire straight across
                         :         :
              19 GP14 ───┼─────────┼──── GP17 22   a wire straight across
              20 GP15 ───┼─────────┼──── GP16 21   a wire straight across
                         └─────────┘

All other pins stay free. Power comes by USB; leave the adapter's own supply pin open, and set it to 3.3 V.
A pin drives only while the others are inputs, so pins bridged by mistake do no harm. Keep wires away from VBUS (40): it has 5 V.`;
