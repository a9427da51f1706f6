/**
 * The slots of a pool's tasks; assembly/lockfree/scheduler.ts has their states. Each has three fields here:
 * the task's name (or [name, trace context]), its input and its output. Small plain values lie in the field, where any thief finds them;
 * all others travel by message (parcels.ts).
 *
 *   field   kind u16, length u16, unused u32, then an f64 or UTF-16
 */
import { SharedEvent } from "../event.ts";
import { exportsOf, type ModelsExports, modelsSpace } from "../models-space.ts";
import { type Handle, Space } from "../space.ts";

export const SLOTS_EACH = 1024;
export const STATE = { free: 0, queued: 1, done: 2, lost: 3, crashed: 4, running: 8 } as const;
export const SUBMITTER_EVENT = 64;
export const WORKERS_EVENT = 128;
/** Stands in a field for a value that travels by message. */
export const PARCEL = Symbol("parcel");

const FIELD_BYTES = 256;
const HEADER_CHARS = 4;
export const CHARS_MAX = FIELD_BYTES / 2 - HEADER_CHARS;
const [UNDEFINED, NUMBER, TEXT, JSON_TEXT, ELSEWHERE] = [0, 1, 2, 3, 4];
/** Values within an object that is tried as JSON. */
const PARTS_MAX = 16;

export const nameField = (slot: number): number => slot * 3;
export const inputField = (slot: number): number => slot * 3 + 1;
export const outputField = (slot: number): number => slot * 3 + 2;

export class Slots {
  readonly handle: Handle;
  readonly raw: ModelsExports;
  readonly at: number;
  readonly submitter: SharedEvent;
  readonly workers: SharedEvent;
  readonly #chars: Uint16Array;
  readonly #numbers: Float64Array;
  #lastText = "";

  static create(workers: number): Slots {
    const threads = workers + 1;
    const fieldBytes = nameField(threads * SLOTS_EACH) * FIELD_BYTES;
    const space = modelsSpace((raw) => fieldBytes + raw.schedulerBytes(threads, SLOTS_EACH));
    const fieldsAt = space.allocate(fieldBytes);
    const at = space.allocate(exportsOf(space).schedulerBytes(threads, SLOTS_EACH));
    exportsOf(space).schedulerInit(at, threads, SLOTS_EACH);
    return new Slots(space.handle("tasks", at, fieldsAt));
  }

  constructor(handle: Handle) {
    const space = Space.of(handle);
    this.handle = handle;
    this.raw = exportsOf(space);
    this.at = handle.at;
    this.submitter = new SharedEvent(space, handle.at + SUBMITTER_EVENT);
    this.workers = new SharedEvent(space, handle.at + WORKERS_EVENT);
    this.#chars = new Uint16Array(space.bytes.buffer, handle.detail as number);
    this.#numbers = new Float64Array(space.bytes.buffer, handle.detail as number);
  }

  /** False when the value has to travel as a parcel. */
  write(field: number, value: unknown): boolean {
    const at = field * (FIELD_BYTES / 2);
    let kind = ELSEWHERE;
    if (value === undefined) kind = UNDEFINED;
    else if (typeof value === "number") {
      kind = NUMBER;
      this.#numbers[at / 4 + 1] = value;
    } else if (typeof value === "string") kind = this.#writeText(at, value) ? TEXT : ELSEWHERE;
    else if (survivesJson(value, []) && this.#writeText(at, JSON.stringify(value))) kind = JSON_TEXT;
    if (this.#chars[at] !== kind) this.#chars[at] = kind;
    return kind !== ELSEWHERE;
  }

  read(field: number): unknown {
    const at = field * (FIELD_BYTES / 2);
    const kind = this.#chars[at];
    if (kind === UNDEFINED) return undefined;
    if (kind === NUMBER) return this.#numbers[at / 4 + 1];
    if (kind === ELSEWHERE) return PARCEL;
    if (kind === JSON_TEXT) return JSON.parse(this.#readText(at));
    if (!this.#holds(at, this.#lastText)) this.#lastText = this.#readText(at);
    return this.#lastText;
  }

  isParcel(field: number): boolean {
    return this.#chars[field * (FIELD_BYTES / 2)] === ELSEWHERE;
  }

  #readText(at: number): string {
    const from = at + HEADER_CHARS;
    return Reflect.apply(
      String.fromCharCode,
      undefined,
      this.#chars.subarray(from, from + (this.#chars[at + 1] as number)),
    );
  }

  #writeText(at: number, text: string): boolean {
    if (text.length > CHARS_MAX) return false;
    // Names repeat, and a line that is not written stays in the cache of every core.
    if (this.#holds(at, text)) return true;
    this.#chars[at + 1] = text.length;
    for (let index = 0; index < text.length; index += 1)
      this.#chars[at + HEADER_CHARS + index] = text.charCodeAt(index);
    return true;
  }

  #holds(at: number, text: string): boolean {
    if (this.#chars[at + 1] !== text.length) return false;
    for (let index = 0; index < text.length; index += 1)
      if (this.#chars[at + HEADER_CHARS + index] !== text.charCodeAt(index)) return false;
    return true;
  }
}

/** Whether it is small, and JSON gives back just what structured clone would. */
function survivesJson(value: unknown, seen: unknown[]): boolean {
  if (seen.push(value) > PARTS_MAX) return false;
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value === "string") return value.length <= CHARS_MAX;
  if (typeof value === "boolean" || value === null) return true;
  if (typeof value !== "object" || seen.indexOf(value) < seen.length - 1) return false;
  const isPlain = Array.isArray(value)
    ? value.length < PARTS_MAX && Object.keys(value).length === value.length && !value.includes(undefined)
    : Object.getPrototypeOf(value) === Object.prototype;
  return isPlain && Object.values(value).every((part) => survivesJson(part, seen));
}
