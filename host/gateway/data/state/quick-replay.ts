/**
 * Makes the replay after a crash quick. Nearly all of its records are readings that differ from their device's
 * last ones only in their numbers. Whatever else such a record does to the state, that last one has done
 * already, and no feature waits to hear of it. So only its numbers are applied.
 *
 * Every other record takes the ordinary way (derived-state.ts), and makes this forget what it may have changed.
 * A test compares the results of both ways.
 */
import { keptReadings } from "../../../model/impossible-values.ts";
import type { ReadingsAdder } from "../../../store/history/recent.ts";
import type { LogRecord } from "../../../store/segment-reader.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import { COMPUTED_LIFE } from "../ingest/life.ts";
import { deviceHashOf, isOfDevice, PackedReadings } from "../ingest/packed-readings.ts";
import { type MetricNames, OTHER_CLOCK } from "../ingest/record-context.ts";
import type { Positioned } from "./apply-message.ts";
import { applyReadings, applySequence, type DeviceRow } from "./device-row.ts";
import type { Interpreter } from "./interpreter.ts";
import { storedMetric, storedValue } from "./unit-changes.ts";

/** What the ordinary way has found for a device's last readings. */
interface Precedent {
  readonly row: DeviceRow;
  readonly life: number;
  readonly checksum: number;
  readonly names: MetricNames;
  /** A record beyond this offset has to renew the list of names. */
  readonly until: number;
  /** A later record of the device has made it void. */
  isVoid: boolean;
}

export class QuickReplay {
  /** Counts the readings that it has applied. */
  readings = 0;
  readonly message = new PackedReadings();
  readonly #interpreter: Interpreter;
  readonly #byDevice = new Map<string, Precedent>();
  readonly #byHash = new Map<number, Precedent>();
  /** These count from the next batch on, when the history has the readings before them. */
  #new: [hash: number, Precedent][] = [];
  #clock = OTHER_CLOCK;
  #correctionMs = 0;
  readonly #timed: { metric: string; unit: string; timeMs: number; value: number }[] = [];
  readonly #arrival = { wallMs: 0, isFixed: false, isBacklog: false, follows: () => true };

  constructor(interpreter: Interpreter) {
    this.#interpreter = interpreter;
  }

  /** Returns a precedent if apply() can take the record. `message` then has the record's contents. */
  match({ payload, offset }: LogRecord): Precedent | undefined {
    const { message } = this;
    const known = this.#byHash.get(deviceHashOf(payload));
    if (known === undefined || known.isVoid || offset > known.until || !message.read(payload))
      return undefined;
    const { life, clock, checksum } = message;
    if (life !== known.life || clock !== this.#clock || checksum !== known.checksum) return undefined;
    for (let at = 0; at < message.count; at += 1)
      if ((message.metrics[at] as number) >= known.names.length) return undefined;
    return isOfDevice(payload, known.row.id) ? known : undefined;
  }

  /** Applies the record that has matched last. */
  apply({ row, names, life }: Precedent, addToHistory: ReadingsAdder): void {
    const { message } = this;
    row.lastSeenMs = message.wallMs;
    if (!applySequence(row, message, life)) return;
    const originMs = message.originUs / 1000 + this.#correctionMs;
    const isOfBoard = !isAdapterBoot(message.boot);
    const timed = this.#timed;
    if (timed.length > message.count) timed.length = message.count;
    for (let at = 0; at < message.count; at += 1) {
      const declared = names[message.metrics[at] as number] as MetricNames[number];
      const stored = isOfBoard ? storedMetric(row, declared) : declared;
      if (at === timed.length) timed.push({ metric: "", unit: "", timeMs: Number.NaN, value: Number.NaN });
      const reading = timed[at] as (typeof timed)[number];
      reading.metric = stored.name;
      reading.unit = stored.unit;
      reading.timeMs = Math.round(originMs + (message.uptimeUs + (message.offsetsUs[at] as number)) / 1000);
      reading.value = storedValue(message.values[at] as number, declared, stored);
    }
    this.#arrival.wallMs = message.wallMs;
    applyReadings(row, timed, this.#arrival);
    addToHistory(row.id, keptReadings(timed));
    this.readings += timed.length;
  }

  /** Call it for each record that has taken the ordinary way. */
  follow({ device, body, origin, context, offset }: Positioned, payload: Uint8Array, row?: DeviceRow): void {
    const clock = origin === undefined ? (context?.clock ?? OTHER_CLOCK) : OTHER_CLOCK;
    if (body.type === "clock" || body.type === "run" || (clock !== OTHER_CLOCK && clock !== this.#clock)) {
      this.#forget();
      this.#clock = clock;
      this.#correctionMs = this.#interpreter.moves.correctionOf(clock).correctionMs;
    }
    // States and events change nothing that readings depend on.
    if (origin === undefined && body.type === "message" && body.message.kind !== "telemetry") return;
    const former = this.#byDevice.get(device);
    if (former !== undefined) former.isVoid = true;
    if (row === undefined || clock === OTHER_CLOCK || !this.message.read(payload)) return;
    const { life, checksum } = this.message;
    const list = this.#interpreter.keptNames(device, checksum);
    if (list === undefined || life === COMPUTED_LIFE || offset > list.until) return;
    const precedent = { row, life, checksum, names: list.names, until: list.until, isVoid: false };
    this.#byDevice.set(device, precedent);
    this.#new.push([deviceHashOf(payload), precedent]);
  }

  /** Call it after each batch. */
  advance(): void {
    for (const [hash, precedent] of this.#new.splice(0)) this.#byHash.set(hash, precedent);
  }

  #forget(): void {
    this.#byDevice.clear();
    this.#byHash.clear();
    this.#new = [];
  }
}
