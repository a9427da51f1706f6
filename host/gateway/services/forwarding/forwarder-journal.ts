/**
 * The forwarder's memory across a crash: every packet of an open QoS 2 flow with its packet id, and the log
 * offset up to which packets were made. An append-only file, synced in groups; when it has grown it is
 * written anew with what is still open. Its bytes are in forwarder-records.ts.
 *
 * Why a packet must be on disk before it is sent: after a crash the receiver may have it or not, and only the
 * same packet id lets it tell a repetition from a new message (MQTT 3.1.1, section 4.3.3). Why its offset
 * stands in the same record: a packet made and an offset moved are one fact.
 *
 * Packets that the receiver refused stay here too, set aside, until it takes them or there are too many.
 */

import { concat } from "../../../../protocols/bytes.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { replaceFile } from "../../../io/replace-file.ts";
import type { Clock, Disk, DiskFile, OutgoingPacket, Random } from "../../../io/seams.ts";
import { ignoreFullDisk } from "../../../store/disk-space.ts";
import { type Done, FlowBook, type FlowChange, type FlowEvents, hasContent } from "./flow-book.ts";
import {
  encodeCursor,
  encodeFlow,
  imageOf,
  NOTHING,
  type Recovered,
  replay,
  resalted,
  TYPE,
  withoutContent,
} from "./forwarder-records.ts";

/** Written anew when it is this large and mostly of closed flows. */
export const COMPACT_BYTES = 4 * 1024 * 1024;
const FULL_RETRY_MS = 1000;

interface Pending {
  readonly bytes: Uint8Array;
  readonly done: Done | undefined;
}

export interface ForwarderJournalOptions extends FlowEvents {
  readonly disk: Disk;
  readonly folder: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly compactBytes?: number;
  /** The journal cannot be read; it was set aside, and what it knew is forgotten. */
  readonly onDamaged?: () => void;
  /** A sync failed; nothing more is sent. */
  readonly onFailed: (error: Error) => void;
}

export class ForwarderJournal extends FlowBook {
  readonly #options: ForwarderJournalOptions;
  readonly unique: string;
  #session: string | undefined;
  #file: DiskFile;
  /** It is false if a full disk had no room for this process's file. Nothing may be appended to the old one. */
  #isFresh: boolean;
  #salt: number;
  #sizeBytes: number;
  #compactAtBytes: number;
  #pending: Pending[] = [];
  /** Written, not yet synced. */
  #committing: Pending[] = [];
  #writing = false;
  #idle: (() => void)[] = [];
  #retryNow: (() => void) | undefined;
  #isClosing = false;
  #failure: Error | undefined;
  #closed = false;

  /** For openForwarderJournal(). */
  constructor(
    options: ForwarderJournalOptions,
    opened: {
      readonly file: DiskFile;
      readonly isFresh: boolean;
      readonly salt: number;
      readonly sizeBytes: number;
      readonly recovered: Recovered & { readonly unique: string };
    },
  ) {
    const { flows, lastOffset, session, unique } = opened.recovered;
    super(options, flows.values(), lastOffset);
    this.#options = options;
    this.#file = opened.file;
    this.#isFresh = opened.isFresh;
    this.#salt = opened.salt;
    this.#sizeBytes = opened.sizeBytes;
    this.#compactAtBytes = this.#compactAfter(opened.sizeBytes);
    this.#session = session;
    this.unique = unique;
  }

  get session(): string | undefined {
    return this.#session;
  }

  setSession(clientId: string, done: (error?: Error) => void): void {
    this.#session = clientId;
    this.#append([encodeCursor(this.#content(), this.#salt)], done);
  }

  outstanding(done: (packets: readonly OutgoingPacket[]) => void): void {
    if (this.#writing) this.#idle.push(() => done([...this.flows.values()]));
    else done([...this.flows.values()]);
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#retryNow?.();
    if (this.#writing) await new Promise<void>((resolve) => this.#idle.push(resolve));
    this.#closed = true;
    await this.#file.close();
  }

  #content(): Recovered {
    return {
      flows: this.flows,
      lastOffset: this.lastOffset,
      session: this.#session,
      unique: this.unique,
    };
  }

  protected write(changes: readonly FlowChange[], done?: Done): void {
    this.#append(
      changes.map(({ type, flow }) =>
        encodeFlow(TYPE[type], hasContent(type) ? flow : withoutContent(flow), this.#salt),
      ),
      done,
    );
  }

  /** Records of one call get into one write. */
  #append(records: readonly Uint8Array[], done: ((error?: Error) => void) | undefined): void {
    if (this.#failure !== undefined || this.#closed) {
      done?.(this.#failure ?? new TardigradeError("LINK_DOWN", "The forwarder is closed."));
      return;
    }
    for (const [at, bytes] of records.entries()) {
      this.#pending.push({ bytes, done: at === records.length - 1 ? done : undefined });
    }
    if (this.#writing) return;
    this.#writing = true;
    this.#commit().catch((error: unknown) => this.#fail(error));
  }

  /** One write and one sync for everything that came meanwhile. */
  async #commit(): Promise<void> {
    while (this.#pending.length > 0) {
      if (!this.#isFresh) await this.#compact();
      const group = this.#pending;
      const bytes = concat(group.map((one) => one.bytes));
      if (!this.#isFresh || !this.#tryWrite(bytes)) {
        // The log still has the records of these packets.
        if (this.#isClosing) break;
        await this.#roomLater();
        continue;
      }
      this.#pending = [];
      this.#committing = group;
      await this.#file.sync();
      this.#committing = [];
      this.#sizeBytes += bytes.length;
      for (const { done } of group) done?.();
      if (this.#sizeBytes > this.#compactAtBytes) await this.#compact();
    }
    this.#writing = false;
    for (const call of this.#idle.splice(0)) call();
  }

  /** Returns false if the disk is full. */
  #tryWrite(bytes: Uint8Array): boolean {
    try {
      this.#file.write(this.#sizeBytes, bytes);
      return true;
    } catch (error) {
      ignoreFullDisk(error);
      return false;
    }
  }

  /** What is still open may itself be large. */
  #compactAfter(imageBytes: number): number {
    return Math.max(this.#options.compactBytes ?? COMPACT_BYTES, 2 * imageBytes);
  }

  #roomLater(): Promise<void> {
    return new Promise((resolve) => {
      const stop = this.#options.clock.alarm(FULL_RETRY_MS, resolve, { background: true });
      this.#retryNow = () => {
        stop();
        resolve();
      };
    });
  }

  async #compact(): Promise<void> {
    // Flows put since are in both; a later record wins.
    const salt = this.#options.random.u32();
    const image = imageOf(this.#content(), salt);
    const { disk, folder } = this.#options;
    // Windows does not replace a file that is open.
    await this.#file.close();
    try {
      this.#file = await writeImage(disk, folder, image);
    } catch (error) {
      ignoreFullDisk(error);
      // Without room the old file goes on growing record by record, which fails or not by itself.
      this.#file = await disk.open(`${folder}/journal`);
      return;
    }
    this.#isFresh = true;
    this.#salt = salt;
    this.#sizeBytes = image.length;
    this.#compactAtBytes = this.#compactAfter(image.length);
    this.#pending = this.#pending.map(({ bytes, done }) => ({ bytes: resalted(bytes, salt), done }));
  }

  #fail(error: unknown): void {
    const failure = error instanceof Error ? error : new Error(String(error));
    this.#failure = failure;
    const waiting = [...this.#committing.splice(0), ...this.#pending.splice(0)];
    this.#writing = false;
    for (const { done } of waiting) done?.(failure);
    for (const call of this.#idle.splice(0)) call();
    this.#options.onFailed(failure);
  }
}

/** Rejects with FORMAT_VERSION or a disk error. A file that was never whole counts as none. */
export async function openForwarderJournal(options: ForwarderJournalOptions): Promise<ForwarderJournal> {
  const { disk, folder, random } = options;
  await disk.makeFolder(folder);
  // The folder's own name must survive too, or the journal goes with it.
  for (const above of foldersAbove(folder)) await disk.syncFolder(above);
  const found = await recover(options);
  const recovered = { ...found, unique: found.unique ?? uniqueText(random) };
  // A fresh file: nothing of an earlier life can follow what this one writes.
  const salt = random.u32();
  const image = imageOf(recovered, salt);
  const fresh = await writeImage(disk, folder, image).catch(ignoreFullDisk);
  const file = fresh ?? (await disk.open(`${folder}/journal`, { create: true }));
  return new ForwarderJournal(options, {
    file,
    isFresh: file === fresh,
    salt,
    sizeBytes: image.length,
    recovered,
  });
}

/** Returns the offset of the newest record that the journal has made a packet of, and -1 without any. */
export async function journalOffset(disk: Disk, folder: string): Promise<number> {
  const names = await disk.list(folder).catch((): readonly string[] => []);
  return names.includes("journal") ? replay(await bytesAt(disk, `${folder}/journal`)).lastOffset : -1;
}

async function bytesAt(disk: Disk, path: string): Promise<Uint8Array<ArrayBuffer>> {
  const file = await disk.open(path);
  return file.read(0, file.sizeBytes()).finally(() => file.close());
}

/** 62 random bits, 12 characters. */
function uniqueText(random: Random): string {
  return [random.u32(), random.u32()].map((part) => (part % 36 ** 6).toString(36).padStart(6, "0")).join("");
}

function foldersAbove(folder: string): string[] {
  const names = folder.split("/").slice(0, -1);
  return [".", ...names.map((_, depth) => names.slice(0, depth + 1).join("/"))];
}

async function recover({ disk, folder, onDamaged }: ForwarderJournalOptions): Promise<Recovered> {
  if (!(await disk.list(folder)).includes("journal")) return NOTHING;
  const path = `${folder}/journal`;
  const bytes = await bytesAt(disk, path);
  const recovered = replay(bytes);
  if (recovered === NOTHING && bytes.length > 0) {
    await disk.rename(path, `${path}.set-aside`);
    onDamaged?.();
  }
  return recovered;
}

async function writeImage(disk: Disk, folder: string, image: Uint8Array): Promise<DiskFile> {
  await replaceFile(disk, `${folder}/journal`, image);
  return disk.open(`${folder}/journal`);
}
