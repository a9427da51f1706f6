/**
 * What each call of the system (firmware/sdk/tardi.ts) touches, and what is known of its answer. Declarations
 * are taken to succeed, as they do in an app that works.
 */
import { LIMITS } from "../../../protocols/table.ts";
import type { Memory } from "./memory.ts";
import { UNSURE } from "./state.ts";
import { anything, exactly, inputsOf, mapped, oneOf, only, partOf, type Value } from "./values.ts";

export interface Touch {
  readonly verb: "reads" | "watches" | "drives" | "limits" | "claims" | "uses" | "sends" | "stores";
  /** "pin 7", "ADC 0", "metric temperature". It has the word "some" where the number or name is not known. */
  readonly what: string;
}
type Declared = "timer" | "command" | "metric" | "shadow" | "stored";

const DRIVING_MODES = [2n, 3n, 6n];
const TEXT_BYTES = exactly(48);
const SOME_PIN = "some pin";
const PIN_NUMBER_MAX = 255n;
const STORAGE = ["the key-value storage"];
const OK = exactly(0);
/** These are the special arguments of firmware/sdk/pins.ts, sleep.ts and uart.ts. */
const IN_MICROVOLTS = 128;
const POWER_SLOTS = 0xffff_fffcn;
const NOWHERE = 0xffff_ffffn;

export class SystemCalls {
  /** By their words; emptied by the caller for each callback. */
  touches = new Map<string, Touch>();
  /** Bit set of the inputs that reach each output. */
  readonly outputs = new Map<string, bigint>();
  /** Input n has the bit n + 1. */
  readonly inputs: string[] = [];
  /** Names by id; undefined for one that is not known. */
  readonly declared: Record<Declared, (string | undefined)[]> = {
    ...{ timer: [], command: [], metric: [], shadow: [], stored: [] },
  };
  readonly watched = new Set<string>();
  /** A callback has used a pin whose number is not known. */
  hasLostTrack = false;
  hasAlarm = false;
  hasTopics = false;
  isSetup = true;
  /** Where the system puts a command and its arguments. */
  inbox: Value | undefined;
  readonly #memory: Memory;
  readonly #unsure = new Set<Declared>();
  readonly #uarts = new Set<string>();

  constructor(memory: Memory) {
    this.#memory = memory;
  }

  input(what: string): bigint {
    if (!this.inputs.includes(what)) this.inputs.push(what);
    return UNSURE << BigInt(1 + this.inputs.indexOf(what));
  }

  call(name: string, values: readonly Value[], control: bigint): Value {
    const [a = OK, b = OK, c = OK, d = OK, e = OK, f = OK, g = OK] = values;
    const memory = this.#memory;
    const causes = control | inputsOf(values);
    const read = (things: readonly string[]) => this.#read("reads", things);
    const write = (verb: Touch["verb"], things: readonly string[], data = 0n) =>
      this.#write(verb, things, causes | data);
    /** A bus carries data both ways; what comes lands in a buffer. */
    const exchange = (things: readonly string[], buffer: Value, length: Value) => {
      const answer = this.#read("uses", things);
      memory.scramble(buffer, length, answer.inputs);
      return answer;
    };
    switch (name) {
      case "every":
        return this.#declare("timer", only(a) === undefined ? undefined : period(Number(only(a))), control);
      case "metric":
        return this.#declare("metric", memory.text(a, b), control);
      case "shadow_declare":
        return this.#declare("shadow", memory.text(a, b), control);
      case "stored_declare":
        return this.#declare("stored", memory.text(a, b), control);
      case "command":
        this.inbox = c;
        return this.#declare("command", memory.text(a, b), control);
      case "command_argument":
      case "command_text_argument":
        return OK;
      case "alarm":
        this.hasAlarm = true;
        return OK;
      case "pin_output":
        if (only(d) !== 0n) {
          const time = only(d) === undefined ? "some time" : period(Number(only(d)) * 1000);
          this.#touch(
            "limits",
            pins(a).map((pin) => `${pin} to ${time} on`),
          );
        }
        write("drives", pins(a));
        return this.#declared();
      case "pin_mode":
        if (b.among?.some((mode) => DRIVING_MODES.includes(mode)) ?? true) write("drives", pins(a));
        if (b.among?.some((mode) => !DRIVING_MODES.includes(mode)) ?? true) read(pins(a));
        return this.#declared();
      case "pin_claim":
        this.#touch("claims", pins(a));
        return this.#declared();
      case "edge_watch":
        for (const pin of pins(a)) this.watched.add(pin);
        memory.version += 1;
        this.#touch("watches", pins(a));
        return this.#declared();
      case "edge":
        return read([...this.watched]);
      case "pin_write":
      case "pwm_frequency":
        return write("drives", pins(a));
      case "pin_read":
        return read(pins(a));
      case "adc_read":
        return read(named(a, "some ADC channel", (request) => `ADC ${request % IN_MICROVOLTS}`));
      case "i2c_transfer": {
        const things = named(
          d,
          "some I2C address",
          (at) => `I2C 0x${at.toString(16).padStart(2, "0")}`,
        ).flatMap((part) => onPins(part, a, 2));
        write("uses", things, memory.inputsIn(e, f));
        return exchange(things, e, g);
      }
      case "spi_transfer":
        write("uses", onPins("SPI", a, 4), memory.inputsIn(d, e));
        return exchange(onPins("SPI", a, 4), d, e);
      case "onewire_reset":
      case "onewire_bits":
        write("uses", onPin("1-Wire", a));
        return this.#read("uses", onPin("1-Wire", a));
      case "pulses_read":
        return exchange(onPin("pulses", a), c, anything());
      case "strip_write":
        return write("drives", onPin("LED strip", a), memory.inputsIn(b, anything()));
      case "uart_open": {
        const isKnown = only(a) !== undefined && only(b) !== undefined;
        this.#uarts.add(isKnown ? `UART on pins ${only(a)}, ${only(b)}` : "UART on some pins");
        memory.version += 1;
        this.#touch("uses", [...this.#uarts]);
        return this.#declared();
      }
      case "uart_select":
        return OK;
      case "uart_write":
        return write("uses", [...this.#uarts], memory.inputsIn(a, b));
      case "uart_flush":
        return write("uses", [...this.#uarts]);
      case "uart_read":
        return only(a) === NOWHERE ? read([...this.#uarts]) : exchange([...this.#uarts], a, b);
      case "reading":
        return write("sends", this.#names("metric", a));
      case "histogram":
        return write("sends", this.#names("metric", a), memory.inputsIn(b, c));
      case "event":
      case "error":
      case "log":
        this.#touch("sends", [name === "log" ? "log lines" : `${name}s`]);
        return anything();
      case "shadow_value":
        // The bits above the slot ask for the final value of a timer.
        return read(this.#names("shadow", partOf(a, 0, 1)));
      case "shadow_text": {
        if (isOtherCall(a)) {
          memory.scramble(b, exactly(LIMITS.APP_DATA_BYTES_MAX), this.input(ARGUMENTS));
          return anything();
        }
        const answer = read(this.#names("shadow", a));
        memory.scramble(b, TEXT_BYTES, answer.inputs);
        return answer;
      }
      case "shadow_report":
        return write("sends", this.#names("shadow", partOf(a, 0, 1)));
      case "shadow_report_text":
        if (isOtherCall(a)) return anything();
        return write("sends", this.#names("shadow", a), memory.inputsIn(b, c));
      case "command_text":
        memory.scramble(b, TEXT_BYTES, this.input(ARGUMENTS));
        return anything(this.input(ARGUMENTS));
      case "stored_read":
        return read(a.among?.every((slot) => slot >= POWER_SLOTS) ? [] : this.#names("stored", a));
      case "stored_write":
        return write("stores", this.#names("stored", a));
      case "value_read":
        return exchange(STORAGE, c, d);
      case "value_next_key":
        return exchange(STORAGE, a, c);
      case "value_write":
      case "value_remove":
        return write("stores", STORAGE, memory.inputsIn(a, b) | memory.inputsIn(c, d));
      case "outbox_keep":
        return write("stores", ["messages while offline"]);
      case "clock_set":
        return write("uses", ["the clock"]);
      case "retain":
        // firmware/system/retained.ts draws a piece.
        memory.scramble(
          mapped(a, (piece) => piece + 12n),
          memory.load(a, 8, 4),
          0n,
        );
        return anything();
      case "large_tables":
        return OK;
      case "topic_listen":
        this.hasTopics = true;
        return this.#declared();
      case "topic_take": {
        const answer = read(["MQTT topics"]);
        memory.scramble(a, exactly(LIMITS.TOPIC_BYTES_MAX), answer.inputs);
        memory.scramble(b, exactly(LIMITS.TOPIC_PAYLOAD_BYTES_MAX), answer.inputs);
        return answer;
      }
      case "topic_send":
        return write("sends", ["MQTT messages"], memory.inputsIn(b, c) | memory.inputsIn(d, e));
      case "sleep":
      case "power_down":
      case "power_down_for":
      case "cycle_sleep":
        return write("uses", ["sleep"]);
      case "update_hold":
        return write("uses", ["the hold on updates"]);
      default:
        return anything();
    }
  }

  #declared(): Value {
    return this.isSetup ? OK : anything();
  }

  /** After a declaration that may be left out, ids are not known. */
  #declare(kind: Declared, name: string | undefined, control: bigint): Value {
    if (!this.isSetup) return anything();
    this.#memory.version += 1;
    if (control !== 0n) this.#unsure.add(kind);
    const names = this.declared[kind];
    const idOf = kind === "timer" ? timerId : (index: number) => index;
    if (!this.#unsure.has(kind)) return exactly(idOf(names.push(name) - 1));
    if (names.length < DECLARED_MAX[kind]) names.push(undefined);
    return oneOf(
      names.map((_, index) => BigInt(idOf(index))),
      0n,
    );
  }

  #names(kind: Declared, id: Value): string[] {
    const some = kind === "metric" ? "some metric" : `some ${kind} value`;
    const names = this.declared[kind];
    return named(id, some, (index) => (names[index] === undefined ? some : `${kind} ${names[index]}`));
  }

  #touch(verb: Touch["verb"], things: readonly string[]): void {
    for (const what of things) this.touches.set(`${verb} ${what}`, { verb, what });
    this.hasLostTrack ||= !this.isSetup && things.includes(SOME_PIN);
  }

  #read(verb: Touch["verb"], things: readonly string[]): Value {
    this.#touch(verb, things);
    return anything(things.reduce((all, what) => all | this.input(what), 0n));
  }

  #write(verb: Touch["verb"], things: readonly string[], causes: bigint): Value {
    this.#touch(verb, things);
    for (const what of things) this.outputs.set(what, (this.outputs.get(what) ?? 0n) | causes);
    return anything();
  }
}

export const isExact = (what: Touch["what"]): boolean => !/^some | (on|to) some /.test(what);
export const ARGUMENTS = "command arguments";
/** The ids of timers leave out those of the alarm and of edges (firmware/system/timers.ts). */
export const timerId = (index: number): number => (index < 8 ? index : index + 2);
const DECLARED_MAX = {
  timer: 16,
  command: LIMITS.LARGE_COMMANDS_MAX,
  metric: LIMITS.LARGE_METRICS_MAX,
  shadow: LIMITS.LARGE_SHADOW_ENTRIES_MAX,
  stored: 32,
};

function named({ among }: Value, some: string, name: (number: number) => string): string[] {
  return among?.map((bits) => name(Number(bits))) ?? [some];
}

/** The analysis may allow a number that no pin can have. The system refuses it, so it touches nothing. */
function pins({ among }: Value): string[] {
  return among?.filter((bits) => bits <= PIN_NUMBER_MAX).map((bits) => `pin ${bits}`) ?? [SOME_PIN];
}

const onPin = (bus: string, pin: Value) => pins(pin).map((name) => `${bus} on ${name}`);

/** A byte for each pin, the first lowest. */
function onPins(bus: string, packed: Value, count: number): string[] {
  const each = (all: number) => Array.from({ length: count }, (_, index) => (all >>> (8 * index)) & 255);
  return named(packed, `${bus} on some pins`, (all) => `${bus} on pins ${each(all).join(", ")}`);
}

function period(us: number): string {
  return us % 1_000_000 === 0 ? `${us / 1_000_000} s` : `${us / 1000} ms`;
}

/** A negative slot takes the descriptions of the states, the facts of a report, or a message `appData`. */
function isOtherCall(slot: Parameters<typeof only>[0]): boolean {
  return BigInt.asIntN(32, only(slot) ?? 0n) < 0n;
}
