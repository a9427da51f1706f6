/**
 * Which pins of a Pico are bridged for the check; firmware/apps/check/app.ts knows them by their places here.
 */

/** Name, and the number of its place around the board; 1 is beside the USB socket. */
interface Pin {
  readonly name: string;
  readonly place: number;
}

const PINS: readonly Pin[] = [
  { name: "GP14", place: 19 },
  { name: "GP17", place: 22 },
  { name: "GP15", place: 20 },
  { name: "GP16", place: 21 },
  { name: "GP6", place: 9 },
  { name: "GP27", place: 32 },
];
export const PIN_COUNT = PINS.length;

/** Two indexes into PINS. */
export type Wire = readonly [number, number];
export const WIRES = {
  first: [0, 1],
  second: [2, 3],
  analog: [4, 5],
} as const satisfies Readonly<Record<string, Wire>>;

export function pinName(index: number): string {
  const pin = PINS[index];
  return pin === undefined ? `pin ${index}` : `${pin.name} (${pin.place})`;
}
export function wireName([from, to]: Wire): string {
  return `${PINS[from]?.name}–${PINS[to]?.name}`;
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
