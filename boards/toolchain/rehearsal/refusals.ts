/** Says why a board refuses a declaration, and what to write instead. The system itself decides whether. */
import { errorCodeOf } from "../../../protocols/error.ts";
import { CAPABILITIES, ERRORS, type ErrorCode, LIMITS } from "../../../protocols/table.ts";
import { appLimitsOf, LARGE_TABLES_ADVICE } from "../../definitions/app-limits.ts";
import type { BoardPins } from "../../definitions/definition.ts";
import { chipWarningOf, inputOnlyWarningOf, MODE_PWM } from "./chip-limits.ts";

const SETTINGS_COUNT = "A name in `wasStoredAs` or `wasNamed` counts too.";

export interface Problem {
  readonly text: string;
  /** The app can still run, such as where the board lacks a kind of hardware or has an erratum. */
  readonly isWarning?: boolean;
  /** It is no problem on any other board. */
  readonly isOfPico2?: boolean;
  /** The app has run into a limit that large tables raise. */
  readonly isTableFull?: boolean;
}

type Board = BoardPins & { readonly name: string };

/** A call of the system and its result. */
export interface Declaration {
  readonly name: string;
  readonly values: readonly number[];
  readonly status: number;
  /** Reads UTF-8 from the app's memory. */
  readonly text: (at: number, length: number) => string;
  readonly board: Board;
}

interface Refused extends Omit<Declaration, "values"> {
  readonly code: ErrorCode | undefined;
  readonly values: readonly [number, number, number, number];
}

/** As firmware/system/fail-safe.ts, pins.ts and app-peripherals.ts have them. */
export const SAFE_OUTPUTS_MAX = 16;
const MAX_ON_MS = 86_400_000;
/** The highest of the levels LOW, HIGH and RELEASED. */
export const RELEASED = 2;
const MODE_PULLED_DOWN = 1;
const SHADOW_TEXT = 3;
const PWM_TWIN = 16;
const BUS_HZ_MIN = 10_000;
const I2C_HZ_MAX = 400_000;
const I2C_TIMEOUT_MS_MAX = 500;
/** As firmware/sdk/duration.ts has it. */
const DURATION_MS_MAX = 4_294_967;

const REASONS: Readonly<Record<string, (refused: Refused) => string>> = {
  every: ({ code, values: [periodUs] }) =>
    code === "POOL_FULL"
      ? `${tooMany(LIMITS.TIMERS_MAX, "timers")} Let one callback do the work of several, or use after().`
      : periodUs > 0 && periodUs < 1000
        ? `The period of everyMicroseconds() must be at least 100, not ${periodUs}.`
        : `The period of every() must be 1 ms to 7 days, not ${Number(periodUs) / 1000} ms.`,
  metric: ({ code, values: [name, length, unit, unitLength], text, board }) => {
    if (code === "POOL_FULL")
      return `${tooMany(appLimitsOf(board).METRICS_MAX, "metrics")} Send rare values with eventWith().`;
    return unitLength > LIMITS.UNIT_BYTES_MAX
      ? `The unit "${text(unit, unitLength)}" is longer than ${LIMITS.UNIT_BYTES_MAX} bytes. Use a short one, such as "Cel".`
      : wrongName("metric", text(name, length));
  },
  shadow_declare: ({ code, values: [name, length, type], text, board }) => {
    if (code !== "POOL_FULL") return wrongName("setting", text(name, length));
    const strings =
      type === SHADOW_TEXT ? `, of which ${appLimitsOf(board).SHADOW_TEXTS_MAX} can be strings` : "";
    return `${tooMany(appLimitsOf(board).SHADOW_ENTRIES_MAX, `settings${strings}`)} Remove one, or make it a constant.`;
  },
  command: ({ code, values: [name, length], text, board }) =>
    code === "POOL_FULL"
      ? `${tooMany(appLimitsOf(board).COMMANDS_MAX, "commands")} Join similar commands, and tell them apart by an argument.`
      : wrongName("command", text(name, length)),
  command_argument: tooManyArguments,
  command_text_argument: tooManyArguments,
  stored_declare: ({ code, values: [at, length], text, board }) => {
    if (code === "POOL_FULL")
      return `${tooMany(LIMITS.STORED_MAX, "stored numbers")} Store fewer.${board.hasLargeTables ? "" : ` ${SETTINGS_COUNT}`}`;
    const name = text(at, length);
    return length < 1 || length > LIMITS.NAME_BYTES_MAX
      ? wrongName("stored number", name)
      : `The stored number "${name}" is declared twice. Declare it once, and share the result. ${SETTINGS_COUNT}`;
  },
  topic_listen: ({ values: [at, length], text }) =>
    `"${text(at, length)}" cannot be subscribed to. A filter has up to ${LIMITS.TOPIC_BYTES_MAX} bytes, and its first level is a plain word other than "tardi". + and # stand for whole levels, and # comes last.`,
  outbox_keep: ({ values: [ms] }) => `The delay of keepOffline() must be 1,000 ms to 1 day, not ${ms} ms.`,
  pin_mode: wrongPin,
  pin_output: wrongPin,
  pin_claim: ({ values: [pin], board }) => missingPin(pin >>> 0, board) ?? takenPin(pin),
  edge_watch: ({ values: [pin] }) => takenPin(pin),
  uart_open: ({ code, values: [tx, rx, baud, format] }) => {
    if (code === "POOL_FULL")
      return "This UART is in use already. An app can have one new Uart() and one secondUart().";
    return code === "PIN_INVALID"
      ? `A Uart needs tx on pin 8 or 20 and rx on pin 9 or 21, not on ${tx} and ${rx}.`
      : `A Uart runs at 1,200 to 460,800 baud in a format such as UART_8N1, not at ${baud} in format ${format}.`;
  },
  pwm_frequency: ({ code, values: [pin, hz] }) =>
    code === "ARGUMENT"
      ? `A PWM frequency must be 10 to 1,000,000 Hz, not ${hz}.`
      : `Pin ${pin} shares its PWM frequency with pins ${pin ^ 1} and ${pin ^ 1 ^ PWM_TWIN}, and one of them has another. Choose other pins, or set the frequency before you create the second Pwm.`,
};
/** These buses drive each of their pins. */
const DRIVEN_BUSES = [CAPABILITIES.i2c, CAPABILITIES.onewire, CAPABILITIES.pulses].map((bit) => 1 << bit);
/** With large tables, settings no longer count among the stored numbers. */
const IN_TABLES = /^(metric|shadow_declare|stored_declare|command)/;
const DESCRIPTION_BYTES = 12;
const NEED_PERIPHERALS = ["pin_claim", "edge_watch", "pwm_frequency"];

/** The imports through which an app declares something. */
export const DECLARATIONS = Object.keys(REASONS);

export function refusalOf(call: Declaration): Problem | undefined {
  if (NEED_PERIPHERALS.includes(call.name) && !call.board.hasPeripherals)
    return lacking(call.board, "buses, edge detection or PWM frequencies");
  if (call.board.isCompact && call.name === "pin_output" && call.values[1] === MODE_PWM)
    return lacking(call.board, "PWM");
  const [pin = 0] = call.values;
  const drives =
    call.name === "pin_output" || (call.name === "pin_claim" && DRIVEN_BUSES.includes(call.values[1] ?? 0));
  if (drives && call.board.inputOnlyPins?.includes(pin))
    return { text: `Pin ${pin} of the board ${call.board.name} is only an input. Choose another pin.` };
  const [, , off, maxOnMs = 0] = call.values;
  if (call.name === "pin_output" && call.status >= 0 && off === RELEASED && maxOnMs > 0)
    return {
      text: `Pin ${pin} has maxOnMs, so the board must know which level switches its load off. Name that level, as in offLevel: "high" for most relay boards.`,
    };
  const warning = chipWarningOf(call);
  if (warning !== undefined) return { text: warning, isWarning: true };
  // The Pwm itself has been named already.
  if (call.name === "pwm_frequency" && call.board.pwm && call.status === -ERRORS.PIN_INVALID.number)
    return undefined;
  if (call.status >= 0) return undefined;
  const code = errorCodeOf(-call.status);
  const reason = REASONS[call.name]?.({ ...call, code, values: call.values as Refused["values"] });
  const text = reason ?? ERRORS[code ?? "ERROR_UNKNOWN"].help;
  return code === "POOL_FULL" && IN_TABLES.test(call.name) ? fullTable(text, call.board) : { text };
}

function fullTable(text: string, { hasLargeTables }: Board): Problem {
  return { text: hasLargeTables ? text : `${text} ${LARGE_TABLES_ADVICE}`, isTableFull: true };
}

/** Checks the pins that the app has claimed so far for one kind of bus, in the order of their claims. */
export function busProblem(
  capability: number,
  claimed: readonly number[],
  board: Board,
): Problem | undefined {
  // An Spi claims CS, MISO, SCK and MOSI.
  const drivesSpi = capability === 1 << CAPABILITIES.spi && claimed.length % 4 !== 2;
  const warning = drivesSpi ? inputOnlyWarningOf(claimed.slice(-1), board) : undefined;
  if (warning !== undefined) return { text: warning, isWarning: true };
  if (!board.hasFixedBusPins) return undefined;
  const [sda = 0, scl = 0] = claimed.slice(-2);
  if (
    capability === 1 << CAPABILITIES.i2c &&
    claimed.length % 2 === 0 &&
    (sda % 2 !== 0 || scl % 4 !== (sda % 4) + 1)
  )
    return {
      text: `${titleOf(board)} has no I2C controller with SDA on pin ${sda} and SCL on pin ${scl}. Use an even pin and the next one, such as 4 and 5.`,
    };
  const [miso = 0, sck = 0, mosi = 0] = claimed.slice(-3);
  const lines = [sck, mosi, miso];
  const isOfController = (pin: number, at: number): boolean =>
    pin % 4 === (at + 2) % 4 && (pin & 8) === (sck & 8);
  if (capability === 1 << CAPABILITIES.spi && claimed.length % 4 === 0 && !lines.every(isOfController))
    return {
      text: `${titleOf(board)} has no SPI controller with SCK, MOSI and MISO on pins ${lines.join(", ")}. Use 18, 19, 16 or 10, 11, 12, for example.`,
    };
  return undefined;
}

/** Checks a pin whose edges are watched. The firmware avoids the erratum for an input that is only read. */
export function weakPullDown(pin: number, mode: number | undefined): Problem | undefined {
  if (mode !== MODE_PULLED_DOWN) return undefined;
  return {
    text:
      `On early Pico 2 boards, the pull-down of pin ${pin} is too weak to bring it low again (erratum ` +
      "RP2350-E9). Use PULL_UP. If a part drives the pin, or a resistor of at most 8.2 kΩ pulls it down, " +
      "add // tardi-expect-refusal to this line.",
    isOfPico2: true,
  };
}

/** This announcement matters only to an app that powers down. */
export const WAKE_PIN = 15;
/** This one matters only to an app that has a Sleep. */
export const UNWAITING_LOAD = 25;
/** By the numbers of firmware/sdk/announce.ts. */
const ANNOUNCED: Readonly<Record<number, (value: number, board: Board) => string | false | undefined>> = {
  1: (channel, board) => channel >= board.adcChannels && missingChannel(channel, board),
  2: missingPin,
  3: (pin) => `Pin ${pin} is given twice, but each line of a bus needs its own pin.`,
  4: (hz) => (hz < BUS_HZ_MIN || hz > I2C_HZ_MAX) && `An I2c runs at 10,000 to 400,000 Hz, not at ${hz}.`,
  5: (ms) => ms > I2C_TIMEOUT_MS_MAX && `The timeout of an I2c can be up to 500 ms, not ${ms}.`,
  6: (hz) => hz < BUS_HZ_MIN && `An Spi runs at 10,000 Hz or more, not at ${hz}.`,
  7: (mode) => mode > 3 && `The mode of an Spi must be 0 to 3, not ${mode}.`,
  8: () =>
    `An argument must follow an onCommand() that succeeded, and needs a name of 1 to ${LIMITS.NAME_BYTES_MAX} bytes. A number needs a finite range from low to high, and a string can have up to ${LIMITS.TEXT_VALUE_BYTES_MAX} bytes.`,
  9: (writes) => writes === 0 && "writesADay of stored() must be at least 1.",
  10: (ms) =>
    ms > DURATION_MS_MAX &&
    `A period or delay of a policy can be up to 4,294,967 ms (71 minutes), not ${ms} ms. Choose a shorter one, and scale a limit to match.`,
  11: (isWrong) => isWrong === 1 && "An option is out of range. docs/reference/firmware.md lists the ranges.",
  [DESCRIPTION_BYTES]: (bytes, board) =>
    bytes > appLimitsOf(board).STATE_DESCRIPTIONS_BYTES_MAX &&
    `The descriptions of all states can have ${appLimitsOf(board).STATE_DESCRIPTIONS_BYTES_MAX} bytes, and each string 156. Shorten the labels or choices, or move the labels to the gateway's setting \`meanings\`.`,
  13: (isWrong) =>
    isWrong === 1 && "range() takes the lower limit, the upper limit, and a step that is not negative.",
  14: (isWrong) =>
    isWrong === 1 && 'choices() takes a list with commas, such as "cool, off", that has the initial value.',
  [WAKE_PIN]: (pin, board) =>
    board.wakePins?.includes(pin) === false &&
    `Pin ${pin} cannot wake the board ${board.name} when it is powered down. Use one of the pins ${board.wakePins.join(", ")}.`,
  [UNWAITING_LOAD]: () =>
    "An app that calls Sleep itself cannot wait for its settings, so a replacement board would drive this by the defaults. Sleep with dutyCycle(). If the defaults do no harm here, add // tardi-expect-refusal to this line.",
};

export function announcedProblem(what: number, value: number, board: Board): Problem | undefined {
  if (what === 1 && board.adcChannels === 0) return lacking(board, "ADC");
  const text = ANNOUNCED[what]?.(value, board);
  if (what === 1 && !text && board.name === "microbit")
    return {
      text:
        "QEMU's micro:bit has no ADC, so reading this returns -NOT_SUPPORTED there. " +
        "For a real board, add // tardi-expect-refusal to this line.",
      isWarning: true,
    };
  if (text && what === DESCRIPTION_BYTES) return fullTable(text, board);
  return text ? { text } : undefined;
}

/** Returns the pins that an app may use as ranges, such as "2, 3, 6 to 22". */
export function usablePins({ pins, reservedPins }: BoardPins): string {
  const edges = [-1, ...reservedPins, pins];
  return edges
    .slice(1)
    .map((end, index) => [(edges[index] as number) + 1, end - 1] as const)
    .filter(([first, last]) => first <= last)
    .map(([first, last]) =>
      first === last ? `${first}` : `${first}${last > first + 1 ? " to" : ","} ${last}`,
    )
    .join(", ");
}

function tooMany(most: number, what: string): string {
  return `An app can have at most ${most} ${what}, and this is one more.`;
}

function tooManyArguments({ code, board }: Refused): string {
  if (code === "ARGUMENT")
    return `${tooMany(LIMITS.COMMAND_ARGS_MAX, "arguments in one command")} Split the command.`;
  return `${tooMany(appLimitsOf(board).DECLARED_ARGS_MAX, "declared arguments in all its commands")} A number can be read without a declaration.`;
}

function wrongName(what: string, name: string): string {
  return `The name of a ${what} must have 1 to ${LIMITS.NAME_BYTES_MAX} bytes, but "${name}" has ${Buffer.byteLength(name)}.`;
}

function wrongPin({ code, values: [pin, mode, off, maxOnMs], board }: Refused): string {
  const missing = missingPin(pin >>> 0, board);
  if (missing !== undefined) return missing;
  if (maxOnMs >>> 0 > MAX_ON_MS) return `maxOnMs can be up to a day (86,400,000), not ${maxOnMs >>> 0}.`;
  if (code === "POOL_FULL" && board.isCompact)
    return `${tooMany(appLimitsOf(board).PINS_MAX, "pins in use")} Use fewer, or use a Pico.`;
  if (code === "POOL_FULL")
    return `${tooMany(SAFE_OUTPUTS_MAX, "outputs with a safe level (LOW or HIGH) or maxOnMs")} Leave both out where the pin may float.`;
  if (code === "ARGUMENT" && off >>> 0 > RELEASED)
    return `The safe level of pin ${pin} must be LOW, HIGH or RELEASED, not ${off}.`;
  if (code === "ARGUMENT")
    return `Pin ${pin} is declared as an output twice. Create one Output or Pwm for it, and share that.`;
  return mode === MODE_PWM
    ? `Pin ${pin} belongs to a bus, or pin ${pin ^ PWM_TWIN} is a Pwm too and shares its PWM channel. Choose another pin.`
    : takenPin(pin);
}

function takenPin(pin: number): string {
  return `Pin ${pin} is already used for something else. Choose another pin.`;
}

export function missingPin(pin: number, board: Board): string | undefined {
  const isReserved = board.reservedPins.includes(pin);
  if (pin < board.pins && !isReserved) return undefined;
  const problem = isReserved ? `uses pin ${pin} itself` : `has no pin ${pin | 0}`;
  const other = board.name === "virtual" ? ' For an ESP32 or a Pico W, set "board" in app.json.' : "";
  return `${titleOf(board)} ${problem}. An app can use pins ${usablePins(board)}.${other}`;
}

function missingChannel(channel: number, board: Board): string {
  const { adcChannels, firstAdcPin = Number.NaN } = board;
  const meant = channel - firstAdcPin;
  const hint = meant >= 0 && meant < adcChannels ? ` For pin ${channel}, write new Analog(${meant}).` : "";
  return `${titleOf(board)} has ADC channels 0 to ${adcChannels - 1}, not ${channel | 0}.${hint}`;
}

function lacking(board: Board, what: string): Problem {
  if (board.isCompact)
    return { text: `${titleOf(board)} has no driver for ${what}. Remove this, or use a Pico.` };
  return { text: `${titleOf(board)} has no ${what}, so this returns -NOT_SUPPORTED there.`, isWarning: true };
}

function titleOf({ name }: Board): string {
  if (name === "virtual") return "The virtual board, like a Pico,";
  if (name === "pico2") return "A Pico 2";
  return name === "pico" ? "A Pico" : `The board ${name}`;
}
