/**
 * This is the one module of control that knows about a full disk. The logs then take neither decisions, nor runs,
 * nor the values that have caused them. A restart would forget all three, and could start a pump over a wet floor.
 * So they go into a file whose space was taken while there was room.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { NamedAlarms } from "../../io/named-alarms.ts";
import type { Dispose } from "../../io/seams.ts";
import { SlotFile } from "../../io/slot-file.ts";
import { mergeOutput, type Outputs, SLOTS } from "../../model/arbiter/decisions.ts";
import { CONTROL_RESERVE, codeOf, reportError } from "../../model/ports.ts";
import { RUNS_PREFIX } from "../../model/service/automations.ts";
import type { Unstored } from "./expressions/present-values.ts";
import type { Sources } from "./expressions/sources.ts";
import type { Book } from "./outputs/book.ts";
import { isAdopted } from "./outputs/desired-values.ts";

const SLOT_BYTES = 256 * 1024;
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
  readonly #file: SlotFile;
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
    this.#file = new SlotFile(sources.host.disk, CONTROL_RESERVE, SLOT_BYTES);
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
    const { row } = host;
    this.#text = (await this.#file.load()) ?? NOTHING;
    const { outputs, values, runs }: Saved = JSON.parse(this.#text);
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
    // A gateway that controls nothing needs no space.
    const isNeeded = this.#file.isPrepared ? this.isInUse || this.#hasContent : this.#book.isUsed;
    if (isNeeded && !this.#isClosed) this.#alarms.once("save", GATHER_MS, () => void this.#saveNow());
  }

  async close(): Promise<void> {
    this.#stopListening();
    if (this.#alarms.has("save")) void this.#saveNow();
    this.#isClosed = true;
    await this.#writing;
    await this.#file.close();
  }

  get #hasContent(): boolean {
    return this.#text !== NOTHING;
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
    await this.#file.prepare();
    if (!isNeeded && !this.isInUse && !this.#hasContent) return;
    const whole = this.#textOf([...this.inputs(), ...this.triggerInputs(), ...this.#restored]);
    const text = this.#file.fits(whole) ? whole : this.#textOf(this.inputs());
    if (text === this.#text) return;
    if (!this.#file.fits(text))
      throw new TardigradeError(
        "QUEUE_FULL",
        "Too many outputs and runs have changed while the disk is full, so a restart would forget the latest changes. Free some space first.",
      );
    this.#text = "";
    await this.#file.write(text);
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
}
