/** What the build and the virtual board need to know about the pins of a board. */

/** On an ESP32, each PWM output takes a channel, and each frequency takes a timer. */
export interface PwmLimits {
  readonly channels: number;
  readonly timers: number;
  /** An output has this frequency until the app sets another. */
  readonly firstHz: number;
}

export interface AdcRange {
  /** The ADC measures from `lowVolts` up to just below `highVolts`. */
  readonly lowVolts: number;
  readonly highVolts: number;
  /** A typical chip gives its highest raw reading at this voltage. */
  readonly fullScaleVolts: number;
}
export const PICO_ADC: AdcRange = { lowVolts: 0, highVolts: 3.3, fullScaleVolts: 3.3 };

/** A strapping pin: the chip reads its level at a reset, and decides how to boot. */
export interface BootPin {
  readonly pin: number;
  readonly needs: "low" | "high";
  /** Says what happens at the other level. */
  readonly otherwise: string;
}

export interface BoardPins {
  /** Pins are numbered from 0. */
  readonly pins: number;
  /** Pins that the base or the board itself uses, and an app cannot. */
  readonly reservedPins: readonly number[];
  readonly inputOnlyPins?: readonly number[];
  /** These pins have no pull-up and no pull-down. */
  readonly unpulledPins?: readonly number[];
  readonly pwm?: PwmLimits;
  /** An estimate of the RAM that the vendor's SDK, the radio and TLS leave to the app. */
  readonly spareRamBytes?: number;
  /** The pins that can end a power-down, on a chip where not all can. */
  readonly wakePins?: readonly number[];
  /** I2C and SPI work only on the pins of one of a Pico's controllers. */
  readonly hasFixedBusPins?: boolean;
  readonly bootPins?: readonly BootPin[];
  /** How many received bytes the app's UART holds. The default is 256. */
  readonly uartBufferBytes?: number;
  /** The default is a Pico's. */
  readonly adcRange?: AdcRange;
  readonly adcChannels: number;
  /** The pin of ADC channel 0, on a board whose channels are at pins. */
  readonly firstAdcPin?: number;
  /** Whether it has I2C, SPI, a UART, 1-Wire, timed pulses, edge detection and PWM frequencies. */
  readonly hasPeripherals: boolean;
  /** Any pin may then serve a UART, and no two pins share a PWM channel. Otherwise a Pico's rules apply. */
  readonly hasUnknownPinout?: boolean;
  /**
   * The board runs the compact build of the system (firmware/system/sizes.ts). It has no PWM, topics or data
   * in flash, and an app that needs something that it lacks fails to build.
   */
  readonly isCompact?: boolean;
  /** It runs the large build of the system, which has room for more metrics, commands and states. */
  readonly hasLargeTables?: boolean;
}
