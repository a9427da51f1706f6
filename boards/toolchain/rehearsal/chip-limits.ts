/**
 * Names what an app asks of a chip that lacks it: a pull resistor, a PWM channel, an output or RAM. It also
 * names wiring that would stop the boot. Released versions built such apps, so these are warnings.
 */
import { CAPABILITIES, ERRORS } from "../../../protocols/table.ts";
import type { BoardPins } from "../../definitions/board-pins.ts";

type Board = BoardPins & { readonly name: string };

interface Call {
  readonly name: string;
  readonly values: readonly number[];
  readonly status: number;
  readonly board: Board;
}

/** These are the modes of firmware/system/pins.ts. */
const INPUT_MODES = [1, 5];
const EXPECTED = "// tardi-expect-refusal";
export const MODE_PWM = 3;
const OFF_HIGH = 1;
const PULLED_UP_BUSES = [CAPABILITIES.i2c, CAPABILITIES.onewire].map((bit) => 1 << bit);

export function chipWarningOf(call: Call): string | undefined {
  const { name, values, status, board } = call;
  const [pin = 0, mode = 0] = values;
  const isPwm = name === "pwm_frequency" || (/^pin_(mode|output)$/.test(name) && mode === MODE_PWM);
  if (isPwm && board.pwm !== undefined && status === -ERRORS.POOL_FULL.number) {
    const { channels, timers, firstHz } = board.pwm;
    return `The board ${board.name} has ${channels} PWM outputs with up to ${timers} frequencies, so this fails on pin ${pin}. Use fewer. Each new Pwm needs ${firstHz} Hz until you set its frequency.`;
  }
  if (name === "pin_mode" && INPUT_MODES.includes(mode) && board.unpulledPins?.includes(pin))
    return `Pin ${pin} of the board ${board.name} has no pull-up or pull-down, so a contact there floats. Choose another pin. If a part drives the pin, or you have added a resistor, add ${EXPECTED} to this line.`;
  return (name === "uart_open" ? inputOnlyWarningOf([pin], board) : undefined) ?? bootWarningOf(call);
}

function bootWarningOf(call: Call): string | undefined {
  const wiring = call.status < 0 ? undefined : levelAtReset(call);
  const role = call.board.bootPins?.find(({ pin }) => pin === wiring?.pin);
  if (wiring === undefined || role === undefined || role.needs === wiring.level) return undefined;
  return `Pin ${role.pin} of the board ${call.board.name} is a strapping pin, and must be ${role.needs} at a reset. ${wiring.cause} holds it ${wiring.level}. Then ${role.otherwise}. Choose another pin. If nothing holds the pin ${wiring.level}, add ${EXPECTED} to this line.`;
}

/** Returns the level that the usual wiring of a declaration gives a pin while the chip does not drive it. */
function levelAtReset({ name, values: [pin = 0, second = 0, off] }: Call) {
  if (name === "pin_output")
    return {
      pin,
      level: off === OFF_HIGH ? "high" : "low",
      cause: "The resistor that keeps this output off",
    };
  if (name === "uart_open")
    return { pin: second, level: "high", cause: "A part that is silent on this line" };
  const isPulledUp = name === "pin_claim" && PULLED_UP_BUSES.includes(second);
  return isPulledUp ? { pin, level: "high", cause: "The pull-up resistor of this bus" } : undefined;
}

export function inputOnlyWarningOf(driven: readonly number[], board: Board): string | undefined {
  const pin = driven.find((one) => board.inputOnlyPins?.includes(one));
  if (pin === undefined) return undefined;
  return `Pin ${pin} of the board ${board.name} is only an input, so nothing can be sent on it. Choose another pin.`;
}

/** `shown` is the app's path. */
export function ramWarningsOf(
  shown: string,
  bytes: number,
  { name, spareRamBytes = bytes }: Board,
): string[] {
  if (bytes <= spareRamBytes) return [];
  return [
    `${shown}: The app needs ${Math.ceil(bytes / 1024)} KB of RAM, but the board ${name} has only about ${spareRamBytes / 1024} KB beside Wi-Fi and TLS. Its firmware may fail to link or to connect. Lower heapBytes in app.json, or use smaller arrays.`,
  ];
}
