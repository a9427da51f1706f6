/**
 * Commits the sites' publishes in groups, and confirms each after its commit. Whatever goes wrong, it need
 * only forget them, because a site repeats what is not confirmed.
 */

import type { Confirmation } from "../../../protocols/uplink.ts";
import { payloadDigest } from "../../io/mqtt/payload-digest.ts";
import type { Meter } from "../../io/seams.ts";
import { type Connections, isDataError } from "../storage/database.ts";
import {
  narrowDown,
  PAYLOAD_BYTES_MAX,
  readPublish,
  type Sorted,
  sortMessages,
} from "../storage/messages.ts";
import type { RawSink } from "../storage/write-readings.ts";
import { answer } from "./comparison.ts";
import { type Written, writeMessages } from "./write-messages.ts";

const QUEUED_BYTES_MAX = 32 * 1024 * 1024;
/** One site cannot fill the queue. This is more than a site leaves unconfirmed. */
const SITE_BYTES_MAX = 8 * 1024 * 1024;
const ENTRY_BYTES = 300;
/** The objects of a larger group would outlive the young generation, and cost a third more CPU time. */
const GROUP_BYTES = 128 * 1024;
/** One group is parsed while the database works on the others. */
const WRITERS = 3;
/** The sites' questions take at most this many connections, so that they never hold up the writers. */
const ANSWERERS = 2;
const QUESTIONS_MAX = 1000;

interface Received {
  readonly site: string;
  readonly digest: string;
  readonly payload: Buffer;
}

export interface IngestOptions {
  readonly database: Connections;
  readonly sink: RawSink | undefined;
  /** Returns the time before which retention may have deleted readings and ids. */
  readonly keptMs: () => number;
  readonly confirm: (site: string, confirmation: Confirmation) => void;
  readonly meter?: Meter;
  readonly onError: (error: unknown) => void;
}

export class Ingest {
  readonly #options: IngestOptions;
  /** By site and digest, so that a repetition takes no room. */
  readonly #queue = new Map<string, Received>();
  readonly #siteBytes = new Map<string, number>();
  readonly #writers = new Set<Promise<void>>();
  /** A second writer would only wait for the lock of these sites. */
  readonly #busySites = new Set<string>();
  /** Each site's newest question that waits. */
  readonly #questions = new Map<string, () => Promise<void>>();
  readonly #answerers = new Set<Promise<void>>();
  #bytes = 0;
  /** The last group could not be committed. */
  isFailing = false;

  constructor(options: IngestOptions) {
    this.#options = options;
  }

  receive(site: string, payload: Buffer): void {
    if (this.#bytes > QUEUED_BYTES_MAX || (this.#siteBytes.get(site) ?? 0) > SITE_BYTES_MAX) return;
    // The copy frees the socket's buffer. Of an oversized payload, it keeps enough to show that.
    const one = {
      site,
      digest: payloadDigest(payload),
      payload: Buffer.from(payload.subarray(0, PAYLOAD_BYTES_MAX + 1)),
    };
    if (!this.#queue.has(site + one.digest)) this.#count(one, 1);
    this.#queue.set(site + one.digest, one);
    this.#wake();
  }

  get queuedBytes(): number {
    return this.#bytes;
  }

  get keptMs(): number {
    return this.#options.keptMs();
  }

  /** Commits the messages. If the database refuses one, it sets that one aside and commits the others. */
  async write(all: readonly Sorted[]): Promise<Written> {
    const { database, sink } = this.#options;
    try {
      return await database.transaction((query) => writeMessages(query, all, sink));
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const parts = all.length > 1 ? all : all.flatMap((one) => narrowDown(one, String(error)));
      if (parts.length === 0) throw error;
      const written: Written[] = [];
      for (const part of parts) written.push(await this.write([part]));
      return written.reduce((all, one) => ({
        epoch: one.epoch,
        readings: all.readings + one.readings,
        accepted: new Map([...all.accepted, ...one.accepted]),
        unknown: new Set([...all.unknown, ...one.unknown]),
      }));
    }
  }

  /** Resolves when everything that was received has been dealt with. */
  async idle(): Promise<void> {
    while (this.#writers.size + this.#answerers.size > 0)
      await Promise.all([...this.#writers, ...this.#answerers]);
  }

  close(): Promise<void> {
    this.#queue.clear();
    this.#questions.clear();
    return this.idle();
  }

  #wake(): void {
    if (this.#writers.size >= WRITERS || this.#queue.size === 0) return;
    const [group, before]: [Received[], number] = [[], this.#bytes];
    for (const [key, one] of this.#queue) {
      if (before - this.#bytes >= GROUP_BYTES) break;
      if (this.#busySites.has(one.site)) continue;
      this.#queue.delete(key);
      this.#count(one, -1);
      group.push(one);
    }
    if (group.length === 0) return;
    for (const { site } of group) this.#busySites.add(site);
    const writer = this.#commit(group)
      .catch((error: unknown) => {
        this.isFailing = true;
        this.#options.onError(error);
      })
      .finally(() => {
        for (const { site } of group) this.#busySites.delete(site);
        this.#writers.delete(writer);
        this.#wake();
      });
    this.#writers.add(writer);
    this.#wake();
  }

  async #commit(group: readonly Received[]): Promise<void> {
    const read = group.map((one) => ({ ...one, sorted: readPublish(one.site, one.payload) }));
    const { epoch, unknown, accepted, readings } = await this.write(read.map(({ sorted }) => sorted));
    this.isFailing = false;
    this.#options.meter?.count("fleet_readings", undefined, readings);
    for (const [site, own] of Map.groupBy(read, (one) => one.site)) {
      this.#options.meter?.count(
        "fleet_batches",
        { outcome: accepted.has(site) ? "stored" : "retired" },
        own.length,
      );
      const id = accepted.get(site);
      if (id === undefined) continue;
      const digests: string[] = [];
      for (const { digest, sorted } of own) {
        const question = sorted.compare.at(-1);
        if (question === undefined) digests.push(digest);
        else if (this.#questions.size < QUESTIONS_MAX)
          this.#questions.set(site, () => this.#answer(site, id, question, digest));
      }
      this.#options.confirm(site, { digests, epoch, ...(unknown.has(id) && { refresh: true }) });
    }
    this.#wakeAnswerers();
  }

  #wakeAnswerers(): void {
    for (const [site, work] of this.#questions) {
      if (this.#answerers.size >= ANSWERERS) return;
      this.#questions.delete(site);
      const answerer = work()
        .catch(this.#options.onError)
        .finally(() => {
          this.#answerers.delete(answerer);
          this.#wakeAnswerers();
        });
      this.#answerers.add(answerer);
    }
  }

  /** A batch with a question is confirmed together with its answer, so the site repeats it until then. */
  async #answer(
    site: string,
    id: string,
    question: Sorted["compare"][number],
    digest: string,
  ): Promise<void> {
    const { database, sink, confirm } = this.#options;
    try {
      const body = await database.transaction((query) =>
        answer(question, { query, site: id, sink, keptMs: this.keptMs }),
      );
      confirm(site, { digests: [digest], answer: { number: question.number, body } });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      await this.write(narrowDown(sortMessages(site, [question]), String(error)));
      confirm(site, { digests: [digest] });
    }
  }

  #count({ site, payload }: Received, sign: 1 | -1): void {
    const change = sign * (payload.length + ENTRY_BYTES);
    const bytes = (this.#siteBytes.get(site) ?? 0) + change;
    this.#bytes += change;
    if (bytes === 0) this.#siteBytes.delete(site);
    else this.#siteBytes.set(site, bytes);
  }
}

/**
 * Returns whether a retry would fail again. JSON that is nested too deeply to be written throws a RangeError.
 */
function isRefusal(error: unknown): boolean {
  return isDataError(error) || error instanceof RangeError;
}
