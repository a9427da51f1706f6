/**
 * While the disk is full, the log takes neither decisions nor the values that have caused them. A restart would
 * forget both, and could start a pump over a wet floor. So they go into a file whose space was taken while there
 * was room, and which is only ever overwritten in place.
 *
 * The file has two slots, which are written in turns, so a torn write leaves the other one.
 *
 *   slot   CRC-32 of the rest u32 │ serial u32 │ length u32 │ JSON
 */
import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { DiskFile, Dispose } from "../../io/seams.ts";
import { mergeOutput, type Outputs } from "../../model/arbiter/decisions.ts";
import { CONTROL_RESERVE, codeOf, reportError } from "../../model/ports.ts";
import type { GatewayHost } from "../feature-api/feature.ts";
import type { Unstored } from "./expressions/present-values.ts";
import type { Sources } from "./expressions/sources.ts";
import type { Book } from "./outputs/book.ts";

const SLOT_BYTES = 256 * 1024;
const HEAD_BYTES = 12;
/** The changes of this time are written together. */
const GATHER_MS = 200;

interface Saved {
  readonly outputs: readonly (readonly [device: string, outputs: Outputs])[];
  readonly values: readonly (readonly [device: string, values: Unstored])[];
}

const NOTHING = JSON.stringify({ outputs: [], values: [] } satisfies Saved);

export function isLogFull({ log, monitor }: Pick<GatewayHost, "log" | "monitor">): boolean {
  return log.state === "full" || monitor.isRaised("disk-full");
}

export class Reserve {
  readonly #sources: Sources;
  readonly #book: Book;
  /** Returns the devices whose values switch outputs. The values that only alert rules read would not fit. */
  readonly #inputs: () => readonly string[];
  readonly #stopListening: Dispose;
  #file: DiskFile | undefined;
  #serial = 0;
  /** The text of the newest slot. */
  #text = NOTHING;
  #stopAlarm: Dispose | undefined;
  #writing: Promise<void> = Promise.resolve();
  #isClosed = false;

  private constructor(sources: Sources, book: Book, inputs: () => readonly string[]) {
    this.#inputs = inputs;
    this.#sources = sources;
    this.#book = book;
    book.onChange = () => this.changed();
    this.#stopListening = sources.host.monitor.onAlert(({ id }) => {
      if (id !== "disk-full") return;
      this.changed();
      // A message that the disk has just refused may be the one that must switch something off.
      for (const device of sources.devices.keys()) sources.arrived(device);
    });
  }

  /** Gives the book and the table of present values back what the log has lacked. */
  static async open(sources: Sources, book: Book, inputs: () => readonly string[]): Promise<Reserve> {
    const reserve = new Reserve(sources, book, inputs);
    const { disk, row } = sources.host;
    if (!(await disk.list(".")).includes(CONTROL_RESERVE)) return reserve;
    const { outputs, values } = await reserve.#load(await disk.open(CONTROL_RESERVE));
    for (const [device, all] of outputs)
      for (const [state, saved] of row(device) ? Object.entries(all) : [])
        book.change(device, state, (output) => mergeOutput(output, saved));
    for (const [device, unstored] of values) sources.present.restore(device, unstored);
    return reserve;
  }

  changed(): void {
    const { host } = this.#sources;
    const isPrepared = this.#file?.sizeBytes() === 2 * SLOT_BYTES;
    const isNeeded = isPrepared ? isLogFull(host) || this.#hasContent : this.#book.isUsed;
    if (!isNeeded || this.#isClosed) return;
    this.#stopAlarm ??= host.clock.alarm(GATHER_MS, () => this.#saveSoon(), { background: true });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopListening();
    if (this.#stopAlarm !== undefined) this.#saveSoon();
    await this.#writing;
    await this.#file?.close();
  }

  get #hasContent(): boolean {
    return this.#text !== NOTHING;
  }

  async #load(file: DiskFile): Promise<Saved> {
    this.#file = file;
    for (const offset of [0, SLOT_BYTES]) {
      const slot = await file.read(offset, SLOT_BYTES);
      if (slot.length < HEAD_BYTES) continue;
      const head = new DataView(slot.buffer, slot.byteOffset);
      const [serial, end] = [head.getUint32(4), HEAD_BYTES + head.getUint32(8)];
      if (serial <= this.#serial || head.getUint32(0) !== crc32(slot.subarray(4, end))) continue;
      this.#serial = serial;
      this.#text = new TextDecoder().decode(slot.subarray(HEAD_BYTES, end));
    }
    return JSON.parse(this.#text);
  }

  #saveSoon(): void {
    this.#stopAlarm?.();
    this.#stopAlarm = undefined;
    this.#writing = this.#writing
      .then(() => this.#save())
      // A disk that was full before the file existed has an alert of its own.
      .catch(
        (error) => codeOf(error) === "DISK_FULL" || reportError(this.#sources.host.monitor, "outputs", error),
      )
      .then(() => undefined);
  }

  async #save(): Promise<void> {
    const { host, present } = this.#sources;
    const file = await this.#prepare();
    if (!isLogFull(host) && !this.#hasContent) return;
    const values = [...new Set(this.#inputs())].flatMap((device) => {
      const unstored = present.unstored(device);
      return unstored === undefined ? [] : [[device, unstored] as const];
    });
    const text = JSON.stringify({ outputs: this.#book.unapplied(), values } satisfies Saved);
    if (text === this.#text) return;
    const json = new TextEncoder().encode(text);
    if (HEAD_BYTES + json.length > SLOT_BYTES)
      throw new TardigradeError(
        "QUEUE_FULL",
        "Too many outputs have changed while the disk is full, so a restart would forget the latest changes. Free some space first.",
      );
    const slot = new Uint8Array(HEAD_BYTES + json.length);
    const head = new DataView(slot.buffer);
    slot.set(json, HEAD_BYTES);
    head.setUint32(4, this.#serial + 1);
    head.setUint32(8, json.length);
    head.setUint32(0, crc32(slot.subarray(4)));
    file.write((this.#serial % 2) * SLOT_BYTES, slot);
    await file.sync();
    this.#serial += 1;
    this.#text = text;
  }

  /** A gateway that controls nothing needs no space. */
  async #prepare(): Promise<DiskFile> {
    const { disk } = this.#sources.host;
    this.#file ??= await disk.open(CONTROL_RESERVE, { create: true });
    const sizeBytes = this.#file.sizeBytes();
    if (sizeBytes >= 2 * SLOT_BYTES) return this.#file;
    this.#file.write(sizeBytes, new Uint8Array(2 * SLOT_BYTES - sizeBytes));
    await this.#file.sync();
    await disk.syncFolder(".");
    return this.#file;
  }
}
