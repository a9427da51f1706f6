/**
 * What each target can do. The build's checks, the virtual board and docs/reference/targets.md all come from
 * these tables.
 */
import type { BoardPins, BootPin, PwmLimits } from "./board-pins.ts";

export interface Feature {
  /** What an app's author has written. */
  readonly title: string;
  /** Matches the names of the imports through which an app uses it. Without them, only `calls` shows its use. */
  readonly imports?: RegExp;
  /** Matches the functions of the SDK that an app calls for it. */
  readonly calls: RegExp;
  /** What to do on a target that lacks it. */
  readonly remedy: string;
}

export const FEATURES = {
  backlog: {
    title: "keepOffline()",
    imports: /^outbox_keep$/,
    calls: /sdk\/outbox\/keepOffline/,
    remedy: "Remove that call",
  },
  storage: {
    title: "flash for settings or other saved values",
    imports: /^value_/,
    calls: /sdk\/tardi\/value_/,
    remedy:
      "Use a settable state() in place of a setting, stored() for a number that must be kept, an Output in place of a Switch",
  },
  oneWire: {
    title: "1-Wire",
    imports: /^onewire_/,
    calls: /sdk\/one-wire\//,
    remedy: "Use a sensor with another interface",
  },
  pulses: {
    title: "timed pulses",
    imports: /^pulses_read$/,
    calls: /sdk\/pulses\//,
    remedy: "Use a sensor with another interface",
  },
  strips: {
    title: "LED strips",
    imports: /^strip_write$/,
    calls: /sdk\/tardi\/strip_write|drivers\/ws2812\//,
    remedy: "Remove the strip",
  },
  powerDown: {
    title: "powerDown()",
    imports: /^power_down$/,
    calls: /Sleep#powerDown$/,
    remedy: "Use an ordinary sleep",
  },
  timedPowerDown: {
    title: "powerDownFor()",
    imports: /^power_down_for$/,
    calls: /Sleep#powerDownFor$/,
    remedy: "Use an ordinary sleep",
  },
  dutyCycle: {
    title: "dutyCycle()",
    imports: /^cycle_/,
    calls: /sdk\/sleep\/beginCycle/,
    remedy: "Use Sleep.begin()",
  },
  secondUart: {
    title: "secondUart()",
    imports: /^uart_select$/,
    calls: /sdk\/uart\/secondUart/,
    remedy: "Use only one Uart",
  },
  topics: {
    title: "MQTT topics",
    imports: /^topic_/,
    calls: /sdk\/tardi\/topic_/,
    remedy: "Use events and commands",
  },
  duty: {
    title: "the duty of a group",
    calls: /sdk\/group\/duty\/offerDuty/,
    remedy: "A duty needs Storage, and a watchdog of at most 5 s. Remove duty() from this board's app",
  },
} as const satisfies Record<string, Feature>;
export type FeatureName = keyof typeof FEATURES;

/** `listing` is the compiler's text before optimization. */
export function usedFeatures(module: WebAssembly.Module, listing = ""): readonly FeatureName[] {
  const imports = WebAssembly.Module.imports(module);
  return (Object.keys(FEATURES) as FeatureName[]).filter((name) => {
    const feature: Feature = FEATURES[name];
    return feature.imports
      ? imports.some((one) => feature.imports?.test(one.name))
      : feature.calls.test(listing);
  });
}

export interface Target {
  readonly lacks: readonly FeatureName[];
  /** Features that work only if the user's own program provides something, and what that is. */
  readonly needs?: Readonly<Partial<Record<FeatureName, string>>>;
  /** Released versions built every app for this target, so a missing feature is only a warning. */
  readonly onlyWarns?: boolean;
  readonly updates: string;
  readonly enrols: boolean;
}

/** A board with a radio, for which `tardi` writes a whole project of its vendor's SDK. */
export interface WifiBoard extends BoardPins, Target {
  readonly name: string;
  readonly title: string;
  readonly sdk: "esp-idf" | "pico-sdk";
  /** The SDK's name for it. */
  readonly sdkName: string;
  /** The processor for which its app updates are compiled. Without one, it has no app slots. */
  readonly processor?: "cortex-m0" | "cortex-m4f" | "rv32imc" | "rv32imc-aligned";
  /** The flash for the key-value storage and the backlog together. */
  readonly dataBytes: number;
}

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);

/** The numbers of channels and timers are those of ESP-IDF's soc_caps.h. */
const ledController = (channels: number): PwmLimits => ({ channels, timers: 4, firstHz: 2000 });
const KB = 1024;

/* The strapping pins follow esptool's "Boot Mode Selection", and the chapter on booting in each data sheet. */
const bootMode = (pin: number): BootPin => ({
  pin,
  needs: "high",
  otherwise: "the chip waits in its boot loader, and the app does not start",
});
const flashVoltage = (pin: number): BootPin => ({
  pin,
  needs: "low",
  otherwise: "the flash gets 1.8 V, and most modules do not boot",
});
const downloadMode = (pin: number, needs: BootPin["needs"]): BootPin => ({
  pin,
  needs,
  otherwise: "the board cannot be flashed by cable",
});

const RADIO = { hasPeripherals: true, lacks: ["secondUart"], enrols: true } as const;
/**
 * The reserved pins are those of the flash, of both consoles, and numbers that the chip skips. An ADC's range is the
 * one that its data sheet gives for an attenuation of 12 dB. The UART has the port's buffer, and a FIFO behind it.
 */
const ESP32 = {
  ...RADIO,
  sdk: "esp-idf",
  hasUnknownPinout: true,
  dataBytes: 0x7_0000,
  uartBufferBytes: 1024 + 128,
} as const;
/** The reserved pins are those of the radio. Its watchdog waits 8 s, which is longer than a group does. */
const PICO_W = {
  ...RADIO,
  lacks: [...RADIO.lacks, "duty"],
  sdk: "pico-sdk",
  pins: 30,
  reservedPins: [23, 24, 25, 29],
  adcChannels: 3,
  firstAdcPin: 26,
  hasFixedBusPins: true,
  dataBytes: 0x9_0000,
} as const;

export const WIFI_BOARDS: readonly WifiBoard[] = [
  {
    ...ESP32,
    name: "esp32-c3",
    title: "an ESP32-C3",
    sdkName: "esp32c3",
    processor: "rv32imc",
    updates: "app, firmware",
    pins: 22,
    reservedPins: range(11, 21),
    wakePins: range(0, 5),
    pwm: ledController(6),
    // On an emulator, an app of this size left 23 KB at the lowest, and one of 90 KB never finished a handshake.
    spareRamBytes: 64 * KB,
    bootPins: [
      { pin: 2, needs: "high", otherwise: "the chip may not boot" },
      downloadMode(8, "high"),
      bootMode(9),
    ],
    adcRange: { lowVolts: 0, highVolts: 2.5, fullScaleVolts: 2.8 },
    adcChannels: 5,
    firstAdcPin: 0,
  },
  {
    ...ESP32,
    name: "esp32-c6",
    title: "an ESP32-C6",
    sdkName: "esp32c6",
    processor: "rv32imc-aligned",
    updates: "app, firmware",
    pins: 31,
    reservedPins: [12, 13, 16, 17, ...range(24, 30)],
    wakePins: range(0, 7),
    pwm: ledController(6),
    spareRamBytes: 192 * KB,
    bootPins: [downloadMode(8, "high"), bootMode(9)],
    adcRange: { lowVolts: 0, highVolts: 3.3, fullScaleVolts: 4.03 },
    adcChannels: 7,
    firstAdcPin: 0,
  },
  {
    ...ESP32,
    name: "esp32-s3",
    title: "an ESP32-S3",
    sdkName: "esp32s3",
    updates: "firmware",
    pins: 49,
    reservedPins: [19, 20, ...range(22, 32), 43, 44],
    wakePins: [...range(0, 18), 21],
    pwm: ledController(8),
    spareRamBytes: 192 * KB,
    bootPins: [bootMode(0), flashVoltage(45), downloadMode(46, "low")],
    adcRange: { lowVolts: 0, highVolts: 2.9, fullScaleVolts: 3.1 },
    adcChannels: 10,
    firstAdcPin: 1,
  },
  {
    ...ESP32,
    name: "esp32",
    title: "an ESP32",
    sdkName: "esp32",
    updates: "firmware",
    pins: 40,
    reservedPins: [1, 3, ...range(6, 11), 20, 24, ...range(28, 31)],
    inputOnlyPins: range(34, 39),
    unpulledPins: range(34, 39),
    wakePins: [0, 2, 4, ...range(12, 15), ...range(25, 27)],
    pwm: ledController(8),
    spareRamBytes: 56 * KB,
    bootPins: [bootMode(0), downloadMode(2, "low"), flashVoltage(12)],
    adcRange: { lowVolts: 0.15, highVolts: 2.45, fullScaleVolts: 3.1 },
    adcChannels: 8,
  },
  {
    ...PICO_W,
    name: "pico-w",
    title: "a Pico W",
    sdkName: "pico_w",
    processor: "cortex-m0",
    updates: "app",
    spareRamBytes: 96 * KB,
  },
  {
    ...PICO_W,
    name: "pico2-w",
    title: "a Pico 2 W",
    sdkName: "pico2_w",
    processor: "cortex-m4f",
    updates: "app",
    spareRamBytes: 360 * KB,
  },
];
export const WIFI_BOARD_NAMES: readonly string[] = WIFI_BOARDS.map(({ name }) => name);
export const STORAGE_BYTES = 0x1_0000;

export function wifiBoard(name: string | undefined): WifiBoard | undefined {
  return WIFI_BOARDS.find((board) => board.name === name);
}
export const updatesFirmware = (board: WifiBoard | undefined): boolean => board?.sdk === "esp-idf";
/** Returns whether one firmware without an app, which is built once, serves every app and key on this board. */
export const hasBase = (board: WifiBoard): boolean => updatesFirmware(board) && board.processor !== undefined;

const PICO: Target = { lacks: ["timedPowerDown"], updates: "app, firmware", enrols: true };
const BARE: Target = {
  lacks: [
    "backlog",
    "storage",
    "oneWire",
    "pulses",
    "strips",
    "powerDown",
    "timedPowerDown",
    "dutyCycle",
    "secondUart",
    "duty",
  ],
  updates: "no",
  enrols: false,
};

/** The boards that run Tardigrade's own firmware. */
export const OWN_TARGETS = {
  virtual: { ...PICO, updates: "app" },
  pico: PICO,
  pico2: PICO,
  posix: { ...BARE, onlyWarns: true },
  mps2: { ...BARE, onlyWarns: true },
  microbit: { ...BARE, lacks: [...BARE.lacks, "topics"] },
} satisfies Record<string, Target>;

const data = (need: string) => ({
  backlog: need,
  duty: `${need}, and a watchdog of at most 5 s`,
});
const JOURNAL = "of at least four sectors and 16 KB";
const power = (need = "the port's `power`") => ({ powerDown: need, timedPowerDown: need });
const TIMED_PINS = "the port's `timed_pins`";
const COMPONENT = {
  lacks: ["secondUart"],
  onlyWarns: true,
  updates: "app, on most processors",
  enrols: true,
} as const;
const OWN_PORT: Target = {
  ...COMPONENT,
  needs: {
    ...data("the port's `data_flash`"),
    storage: `a journal ${JOURNAL}, or the port's \`data_flash\``,
    ...power(),
    oneWire: TIMED_PINS,
    pulses: TIMED_PINS,
    strips: TIMED_PINS,
  },
};

/** A component for the user's own program, whose chip and flash layout the build does not know. */
export const SDK_TARGETS = {
  cmake: OWN_PORT,
  "esp-idf": {
    ...COMPONENT,
    needs: {
      ...data("the partition `tardi_data` of `partitions-4mb.csv`"),
      ...power("`CONFIG_TARDIGRADE_SLEEP`"),
      pulses: "`CONFIG_TARDIGRADE_RMT`",
      strips: "`CONFIG_TARDIGRADE_RMT`",
    },
  },
  freertos: OWN_PORT,
  "pico-sdk": { ...COMPONENT, needs: { ...data("`TARDI_DATA_BYTES`"), ...power() } },
  zephyr: {
    ...COMPONENT,
    needs: {
      ...power(),
      pulses: TIMED_PINS,
      strips: TIMED_PINS,
      ...data("the partition `tardigrade_data_partition`"),
      storage: `a \`tardigrade_partition\` ${JOURNAL}, or the partition \`tardigrade_data_partition\``,
    },
  },
} as const satisfies Record<string, Target>;

/** Returns the target of a board or an SDK. */
export function targetNamed(name: string): Target | undefined {
  const others: Readonly<Record<string, Target>> = { ...OWN_TARGETS, ...SDK_TARGETS };
  return wifiBoard(name) ?? others[name];
}
