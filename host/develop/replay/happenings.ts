/** Turns the calls of a replay into what a person would say has happened. Whatever only repeats a value is left out. */
import type { Declarations } from "../../../boards/toolchain/recorder/facts.ts";
import { viewOf } from "../../../protocols/bytes.ts";
import { errorCodeOf } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import { groupTrafficIn, isGroupState } from "./group-traffic.ts";
import type { ReplayedCall, ReplayedCallback } from "./replay.ts";

/** These are the inputs that a test can give again. */
export type Input =
  | { readonly type: "pin"; readonly pin: number; readonly level: number }
  | { readonly type: "analog"; readonly channel: number; readonly share: number }
  | { readonly type: "setting"; readonly name: string; readonly value: Value }
  | { readonly type: "command"; readonly name: string; readonly args: Readonly<Record<string, Value>> };

export interface Happening {
  readonly text: string;
  readonly input?: Input;
  /** It says a value that the app had not looked at before, and which need not have changed just now. */
  readonly isFirstLook?: boolean;
}

export interface Moment {
  /** The board's uptime. */
  readonly atMs: number;
  /** Such as "the timer of every 1 s". */
  readonly callback: string;
  readonly happenings: readonly Happening[];
}

/** As in firmware/sdk/timer.ts. */
const CALLBACKS: Readonly<Record<number, string>> = {
  8: "a timer or a wait",
  9: "an edge",
  [LIMITS.TIMERS_MAX + 2]: "a call from C",
  [LIMITS.TIMERS_MAX + 3]: "an MQTT topic",
};
const CRASHES: readonly number[] = [ERRORS.APP_EXCEPTION.number, ERRORS.APP_OUT_OF_MEMORY.number];
const FULL_SCALE = 65_535;
/** With this added to the channel, the ADC gives microvolts. */
const IN_MICROVOLTS = 128;
const PICO_MICROVOLTS = 3_300_000;
const BYTES_SHOWN = 32;
/** As in firmware/sdk/command.ts. */
const ARGUMENT = { first: 8, bytes: 40, type: 8, nameLength: 12, name: 16 };
const decoder = new TextDecoder();

export function momentsOf(callbacks: readonly ReplayedCallback[], declared: Declarations): Moment[] {
  const reader = new CallReader(declared, callbacks);
  let atMs = 0;
  return callbacks.map((callback) => {
    // The recorder looks at the clock first. Only a callback that has found the recorder full lacks that call.
    const [clock] = callback.calls;
    if (clock !== undefined) atMs = Number(clock.result) / 1000;
    // What the app says of its own crash is told as the failure.
    const crashAt = callback.calls.findIndex(
      ({ name, values }) => name === "error" && CRASHES.includes(Number(values[0])),
    );
    const calls = crashAt < 0 ? callback.calls : callback.calls.slice(0, crashAt);
    const happenings = [
      ...commandIn(callback, declared),
      ...calls.flatMap((call) => reader.read(call, callback) ?? []),
    ];
    return { atMs, callback: titleOf(callback, declared), happenings };
  });
}

function titleOf({ name, values: [id = 0, bytes] }: ReplayedCallback, { timersMs }: Declarations): string {
  if (name === "start") return "the top level";
  if (name === "setup") return "setup()";
  if (name === "on_command") return "a command";
  if (name === "on_shadow") return bytes ? "a message from the gateway" : "a change of settings";
  const ms = timersMs[id];
  return (
    CALLBACKS[id] ??
    (ms ? `the timer of every ${ms % 1000 === 0 ? `${ms / 1000} s` : `${ms} ms`}` : "a timer")
  );
}

function commandIn(
  { name, written: [inbox], calls }: ReplayedCallback,
  { commands }: Declarations,
): Happening[] {
  if (name !== "on_command" || inbox === undefined) return [];
  const view = viewOf(inbox);
  const entries = Array.from({ length: view.getUint32(4, true) }, (_, index): [string, Value] => {
    const at = ARGUMENT.first + index * ARGUMENT.bytes;
    const key = inbox
      .subarray(at + ARGUMENT.name)
      .subarray(0, view.getUint32(at + ARGUMENT.nameLength, true));
    const [type, number] = [view.getUint32(at + ARGUMENT.type, true), view.getFloat64(at, true)];
    const text = calls.find((call) => call.name === "command_text" && call.values[0] === index)?.written[0];
    return [decoder.decode(key), type === 0 ? decoder.decode(text) : type === 1 ? number !== 0 : number];
  });
  const command = commands[view.getUint32(0, true)] ?? "of an unknown name";
  const text = [
    `got the command ${command}`,
    ...entries.map(([key, value]) => `${key}=${JSON.stringify(value)}`),
  ].join(" ");
  return [{ text, input: { type: "command", name: command, args: Object.fromEntries(entries) } }];
}

class CallReader {
  readonly #declared: Declarations;
  readonly #last = new Map<string, Value>();
  /** The app drives these pins, or a bus has them. */
  readonly #noInputs: ReadonlySet<unknown>;
  readonly #groupTraffic: ReadonlySet<ReplayedCall>;

  constructor(declared: Declarations, callbacks: readonly ReplayedCallback[]) {
    this.#declared = declared;
    const calls = callbacks.flatMap((callback) => callback.calls);
    this.#groupTraffic = groupTrafficIn(calls, declared);
    this.#noInputs = new Set([
      ...declared.busPins,
      ...calls.filter(({ name }) => name === "pin_write").map(({ values }) => values[0]),
    ]);
  }

  read(call: ReplayedCall, callback: ReplayedCallback): Happening | undefined {
    if (this.#groupTraffic.has(call)) return undefined;
    const { name, values, written, passed } = call;
    const [first = 0, second = 0] = values.map(Number);
    const result = Number(call.result);
    const said = (): string => JSON.stringify(decoder.decode(passed));
    const answer = (): string =>
      result < 0 ? `failed with ${errorCodeOf(-result)}` : `gave ${hex(written[0])}`;
    switch (name) {
      case "pin_read":
        return result < 0 ? undefined : this.#pin(first, result);
      case "edge":
        return this.#pin(
          Number((BigInt(call.result ?? 0) >> 1n) & 63n),
          Number(BigInt(call.result ?? 0) & 1n),
        );
      case "adc_read":
        return this.#analog(first, result);
      case "shadow_value":
      case "shadow_text":
        return this.#setting(first, name === "shadow_text" ? decoder.decode(written[0]) : result, callback);
      case "shadow_report": {
        const state = this.#declared.states[first & 0xff];
        const value = state?.type === "boolean" ? second > 0 : second;
        if (state === undefined) return undefined;
        // In setup(), an app reports each setting that it has found in flash.
        const isSaved = callback.name === "setup" && second !== state.initial;
        return this.#changed(`state ${state.name}`, value, {
          text: `set ${state.name} to ${value}`,
          ...(isSaved && { input: { type: "setting", name: state.name, value } }),
        });
      }
      case "shadow_report_text": {
        const state = this.#declared.states[first]?.name;
        if (state === undefined || !isGroupState(state, this.#declared)) return undefined;
        return this.#changed(`state ${state}`, said(), { text: `set ${state} to ${said()}` });
      }
      case "pin_write":
        return this.#changed(`output ${first}`, second, { text: `switched pin ${first} to ${second}` });
      case "reading": {
        const metric = this.#declared.metrics[first];
        return this.#changed(`metric ${metric}`, second, {
          text: `recorded ${metric} = ${Number(second.toPrecision(7))}`,
        });
      }
      case "log":
        return { text: `logged ${said()}` };
      case "event":
        return { text: `sent the event ${said()}` };
      case "error":
        return first === 0 ? undefined : { text: `reported ${errorCodeOf(first)} for ${said()}` };
      case "uart_write":
        return { text: `sent ${hex(passed)} on the UART` };
      case "uart_read":
        return result > 0 ? { text: `the UART ${answer()}` } : undefined;
      case "i2c_transfer":
        return { text: `I2C address 0x${Number(values[3]).toString(16)} ${answer()}` };
      case "spi_transfer":
        return { text: `SPI ${answer()}` };
      case "pulses_read":
        return { text: `the pulses at pin ${first} ${answer()}` };
      case "onewire_bits":
        return { text: `1-Wire at pin ${first} gave 0x${result.toString(16)}` };
      case "topic_take":
        return result > 0
          ? { text: `got ${payloadText(written[1])} on ${payloadText(written[0])}` }
          : undefined;
      case "topic_send":
        return first < 2 ? { text: `published on ${said()}` } : undefined;
      default:
        return undefined;
    }
  }

  #pin(pin: number, level: number): Happening | undefined {
    if (this.#noInputs.has(pin)) return undefined;
    return this.#changed(`pin ${pin}`, level, {
      text: `pin ${pin} read ${level}`,
      input: { type: "pin", pin, level },
    });
  }

  #analog(request: number, result: number): Happening | undefined {
    const [channel, isVoltage] = [request % IN_MICROVOLTS, request >= IN_MICROVOLTS];
    const title = `analog input ${channel}`;
    if (result < 0)
      return this.#changed(title, result, { text: `${title} failed with ${errorCodeOf(-result)}` });
    const share = Math.min(1, Number((result / (isVoltage ? PICO_MICROVOLTS : FULL_SCALE)).toFixed(6)));
    const text = `${title} read ${isVoltage ? `${(result / 1e6).toFixed(3)} V` : `${(100 * share).toFixed(1)} %`}`;
    return this.#changed(title, text, { text, input: { type: "analog", channel, share } });
  }

  #setting(slot: number, raw: Value, { name }: ReplayedCallback): Happening | undefined {
    const state = this.#declared.states[slot];
    if (state === undefined) return undefined;
    const value = state.type === "boolean" ? Number(raw) > 0 : raw;
    const text = `${state.name} is ${JSON.stringify(value)}`;
    const seen = this.#changed(`state ${state.name}`, value, {
      text,
      input: { type: "setting", name: state.name, value },
    });
    // A test begins with the default anyway.
    return seen?.isFirstLook && (raw === state.initial || raw === "") && name !== "on_shadow"
      ? undefined
      : seen;
  }

  #changed(key: string, value: Value, happening: Happening): Happening | undefined {
    const before = this.#last.get(key);
    this.#last.set(key, value);
    return Object.is(before, value) ? undefined : { ...happening, isFirstLook: before === undefined };
  }
}

/** Quotes a text. Other bytes are shown in hexadecimal. */
export function payloadText(bytes: Uint8Array | undefined): string {
  const text = decoder.decode(bytes);
  return /\ufffd|[^\P{Cc}\t\r\n]/u.test(text) ? hex(bytes) : JSON.stringify(text);
}

function hex(bytes: Uint8Array = new Uint8Array(0)): string {
  const shown = Array.from(bytes.subarray(0, BYTES_SHOWN), (byte) => byte.toString(16).padStart(2, "0")).join(
    " ",
  );
  return bytes.length > BYTES_SHOWN ? `${shown} … (${bytes.length} bytes)` : shown || "no bytes";
}
