/**
 * This is the one module of control that knows about a full disk. The logs then take neither decisions, nor runs,
 * nor the values that have caused them. A restart would forget all three, and could start a pump over a wet floor.
 * So they go into a file whose space was taken while there was room, and which is only ever overwritten in place.
 *
 * The file has two slots, which are written in turns, so a torn write leaves the other one.
 *
 *   slot   CRC-32 of the rest u32 │ serial u32 │ length u32 │ JSON
 */
import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { NamedAlarms } from "../../io/named-alarms.ts";
import type { DiskFile, Dispose } from "../../io/seams.ts";
import { mergeOutput, type Outputs, SLOTS } from "../../model/arbiter/decisions.ts";
import { CONTROL_RESERVE, codeOf, reportError } from "../../model/ports.ts";
import { RUNS_PREFIX } from "../../model/service/automations.ts";
import type { Unstored } from "./expressions/present-values.ts";
import type { Sources } from "./expressions/sources.ts";
import type { Book } from "./outputs/book.ts";
import { isAdopted } from "./outputs/desired-values.ts";

const SLOT_BYTES = 256 * 1024;
const ENCODER = new TextEncoder();
const HEAD_BYTES = 12;
/** The changes of this time are written together, unless somebody waits for them. */
const GATHER_MS = 200;

interface Saved {
  readonly outputs: readonly (readonly [device: string, outputs: Outputs])[];
  readonly values: readonly (readonly [device: string, values: Unstored])[];
  readonly runs: readonly (readonly [key: string, record: string | null])[];
}

const NOTHING = JSON.stringify({ outputs: [], values: [], runs: [] } satisfies Saved);
const NO_ROOM =
  "The change applies, but the gateway cannot write it to its log yet. Free some space on its disk.";

export class Reserve {
  /** The records of runs that their folder lacks (automations/runs/reserved-store.ts). Null stands for a removal. */
  readonly runs = new Map<string, string | null>();
  readonly #sources: Sources;
  readonly #book: Book;
  /** Returns the devices whose values switch outputs. The values that only alert rules read would not fit. */
  inputs: () => Iterable<string> = () => [];
  /** Returns the devices that triggers read. Without their values, a stored latch would meet the value before. */
  triggerInputs: () => Iterable<string> = () => [];
  /** No trigger is armed just after a start, and their values must stay meanwhile. */
  #restored: readonly string[] = [];
  readonly #stopListening: Dispose;
  #file: DiskFile | undefined;
  #serial = 0;
  /** They wait for a log, and are told if it has no room. */
  readonly #waiting = new Set<(isLogged: false) => void>();
  /** The text of the newest slot. It is empty while a write leaves that open. */
  #text = NOTHING;
  readonly #alarms: NamedAlarms;
  #writing: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(sources: Sources, book: Book) {
    this.#sources = sources;
    this.#book = book;
    this.#alarms = new NamedAlarms(sources.host.clock);
    book.reserve = this;
    this.#stopListening = sources.host.monitor.onAlert(({ id }) => {
      if (id !== "disk-full") return;
      this.changed();
      for (const resolve of this.isInUse ? this.#waiting : []) resolve(false);
      // A message that the disk has just refused may be the one that must switch something off.
      for (const device of sources.devices.keys()) sources.arrived(device);
    });
  }

  /** Gives the book and the table of present values back what the log has lacked. */
  async restore(): Promise<void> {
    const { host, present } = this.#sources;
    const { disk, row } = host;
    if (!(await disk.list(".")).includes(CONTROL_RESERVE)) return;
    const { outputs, values, runs } = await this.#load(await disk.open(CONTROL_RESERVE));
    for (const [device, all] of outputs)
      for (const [state, saved] of row(device) ? Object.entries(all) : []) {
        // A desired value that the stored shadow lacks would be replaced by the one before.
        const id = isAdopted(saved, row(device)?.desired.entries[state]) ? SLOTS.desired : "unstored";
        const decisions = saved.decisions.map((one) => (one.id === SLOTS.desired ? { ...one, id } : one));
        this.#book.change(device, state, (output) => mergeOutput(output, { ...saved, decisions }));
      }
    for (const [key, record] of runs ?? []) this.runs.set(key, record);
    for (const [device, unstored] of values) present.restore(device, unstored);
    this.#restored = values.map(([device]) => device);
  }

  /** The logs take nothing now. */
  get isInUse(): boolean {
    const { log, monitor } = this.#sources.host;
    return log.state === "full" || monitor.isRaised("disk-full");
  }

  /**
   * Resolves when a change is on disk: in its log, or here. `toLog` resolves when the log has it, and returns undefined
   * if the log refuses it. In a site, the reserve alone is not enough, so this then rejects with DISK_FULL.
   */
  async keep(toLog: () => Promise<void> | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const logged = this.isInUse ? undefined : toLog();
    this.#book.isUsed = true;
    this.#waiting.add(resolve);
    if (logged === undefined) resolve(false);
    else logged.then(() => resolve(true), reject);
    const isLogged = await promise.finally(() => this.#waiting.delete(resolve));
    // An older record in the file would win after a restart.
    if (isLogged && !this.#hasContent) return this.changed();
    const isSaved = await this.#saveNow(true);
    if (!isLogged && (!isSaved || this.#sources.host.copies)) throw new TardigradeError("DISK_FULL", NO_ROOM);
  }

  changed(): void {
    const isPrepared = this.#file?.sizeBytes() === 2 * SLOT_BYTES;
    const isNeeded = isPrepared ? this.isInUse || this.#hasContent : this.#book.isUsed;
    if (isNeeded && !this.#isClosed) this.#alarms.once("save", GATHER_MS, () => void this.#saveNow());
  }

  async close(): Promise<void> {
    this.#stopListening();
    if (this.#alarms.has("save")) void this.#saveNow();
    this.#isClosed = true;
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

  /** Never rejects, and says whether it has succeeded. */
  #saveNow(isNeeded = false): Promise<boolean> {
    this.#alarms.cancel("save");
    if (this.#isClosed) return Promise.resolve(false);
    const saved = this.#writing
      .then(() => this.#save(isNeeded))
      .then(() => true)
      .catch((error: unknown) => {
        // A disk that was full before the file existed has an alert of its own.
        if (codeOf(error) !== "DISK_FULL") reportError(this.#sources.host.monitor, "outputs", error);
        return false;
      });
    this.#writing = saved;
    return saved;
  }

  async #save(isNeeded: boolean): Promise<void> {
    const file = await this.#prepare();
    if (!isNeeded && !this.isInUse && !this.#hasContent) return;
    const whole = this.#textOf([...this.inputs(), ...this.triggerInputs(), ...this.#restored]);
    const fits = HEAD_BYTES + ENCODER.encode(whole).length <= SLOT_BYTES;
    const text = fits ? whole : this.#textOf(this.inputs());
    if (text === this.#text) return;
    const json = ENCODER.encode(text);
    if (HEAD_BYTES + json.length > SLOT_BYTES)
      throw new TardigradeError(
        "QUEUE_FULL",
        "Too many outputs and runs have changed while the disk is full, so a restart would forget the latest changes. Free some space first.",
      );
    const slot = new Uint8Array(HEAD_BYTES + json.length);
    const head = new DataView(slot.buffer);
    slot.set(json, HEAD_BYTES);
    head.setUint32(4, this.#serial + 1);
    head.setUint32(8, json.length);
    head.setUint32(0, crc32(slot.subarray(4)));
    this.#text = "";
    file.write((this.#serial % 2) * SLOT_BYTES, slot);
    await file.sync();
    this.#serial += 1;
    this.#text = text;
  }

  #textOf(devices: Iterable<string>): string {
    const values = [...new Set(devices)].flatMap((device) => {
      const unstored = this.#sources.present.unstored(device);
      return unstored === undefined ? [] : [[device, unstored] as const];
    });
    // The list of ended runs is not worth the space.
    const runs = [...this.runs].filter(([key]) => !key.startsWith(RUNS_PREFIX));
    return JSON.stringify({ outputs: this.#book.unapplied(), values, runs } satisfies Saved);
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
