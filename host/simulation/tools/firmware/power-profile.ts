/** The currents and times of a board: what wiring.yaml states, and otherwise the figures of its data sheet. */
import { type BoardImage, wifiBoardOf } from "../../../../boards/simulators/virtual/image.ts";
import type { RadioTiming } from "../../../../boards/simulators/virtual/radio.ts";
import type { StatedPower } from "./stated-power.ts";

export interface Currents {
  /** The processor runs, and the radio is off. */
  readonly awakeMa: number;
  /** The radio is on. The default is the current while it receives, because it seldom transmits. */
  readonly radioMa: number;
  readonly sleepMa: number;
  readonly powerDownMa: number;
}

export interface PowerProfile {
  readonly currents: Currents;
  /** Says where the currents come from. */
  readonly source: string;
  readonly timing: RadioTiming;
  /** A board without one is on a serial line. */
  readonly hasRadio: boolean;
  /** Whether an open UART or a PWM output keeps the chip from sleeping lightly. */
  readonly sleepNeedsIdlePins: boolean;
  readonly batteryMah: number | undefined;
}

type Defaults = Currents & { readonly source: string };

const chip = (
  name: string,
  [awakeMa, radioMa, sleepMa, powerDownMa]: readonly [number, number, number, number],
) => ({
  ...{ awakeMa, radioMa, sleepMa, powerDownMa },
  source: `the ${name} Series Datasheet, for the chip alone`,
});
const PICO: Defaults = {
  ...{ awakeMa: 20, radioMa: 20, sleepMa: 1.3, powerDownMa: 0.8 },
  source: "the Raspberry Pi Pico Datasheet, and 20 mA assumed while awake",
};
/** The port only lets the core wait, with all clocks running, and restarts it in place of a power-down. */
const PICO_W: Defaults = {
  ...{ awakeMa: 20, radioMa: 60, sleepMa: 15, powerDownMa: 15 },
  source: "assumptions for a Pico W, whose core only waits while it sleeps",
};
const DEFAULTS: Readonly<Record<string, Defaults>> = {
  "esp32-c3": chip("ESP32-C3", [23, 84, 0.13, 0.005]),
  "esp32-c6": chip("ESP32-C6", [27, 78, 0.18, 0.007]),
  "esp32-s3": chip("ESP32-S3", [40, 88, 0.24, 0.008]),
  esp32: chip("ESP32", [44, 100, 0.8, 0.01]),
  "pico-w": PICO_W,
  "pico2-w": PICO_W,
};

/** No data sheet has these times, so they are assumptions. */
const WIFI_TIMING: RadioTiming = { bootMs: 200, joinMs: 2500, roundTripMs: 50 };
const WIRED_TIMING: RadioTiming = { bootMs: 0, joinMs: 0, roundTripMs: 0 };

export function powerProfile(image: BoardImage, stated: StatedPower): PowerProfile {
  const wifi = wifiBoardOf(image);
  const { source, ...defaults } = DEFAULTS[wifi?.name ?? ""] ?? PICO;
  const timing = wifi ? WIFI_TIMING : WIRED_TIMING;
  const { bootMs = timing.bootMs, ...currents } = stated.board ?? {};
  const { joinMs = timing.joinMs, rttMs = timing.roundTripMs } = stated.link ?? {};
  const statedCount = Object.keys(currents).length;
  const isComplete = statedCount === Object.keys(defaults).length;
  return {
    currents: { ...defaults, ...currents },
    source: isComplete ? "wiring.yaml" : `${statedCount > 0 ? "wiring.yaml and " : ""}${source}`,
    timing: { bootMs, joinMs, roundTripMs: rttMs },
    hasRadio: wifi !== undefined || stated.link !== undefined,
    sleepNeedsIdlePins: wifi?.sdk === "esp-idf",
    batteryMah: stated.battery?.mah,
  };
}
