/**
 * Commits the sites' publishes in groups, and confirms each after its commit. Whatever goes wrong, it need
 * only forget them, because a site repeats what is not confirmed.
 */
import type { Confirmation } from "../../protocols/uplink.ts";
import { payloadDigest } from "../io/mqtt/payload-digest.ts";
import { type Database, isDataError } from "./database.ts";
import { PAYLOAD_BYTES_MAX, readPublish, rejectedWhole, type Sorted } from "./messages.ts";
import { type RawSink, writeMessages } from "./write-messages.ts";

const QUEUED_BYTES_MAX = 32 * 1024 * 1024;
/** One site cannot fill the queue. This is more than a site leaves unconfirmed. */
const SITE_BYTES_MAX = 8 * 1024 * 1024;
const ENTRY_BYTES = 300;
const GROUP_BYTES = 1024 * 1024;
/** One group is parsed while the database works on the other. */
const WRITERS = 2;

interface Received {
  readonly site: string;
  readonly digest: string;
  readonly payload: Buffer;
}

export interface IngestOptions {
  readonly database: Database;
  readonly sink: RawSink | undefined;
  readonly confirm: (site: string, confirmation: Confirmation) => void;
  readonly onError: (error: unknown) => void;
}

export class Ingest {
  readonly #options: IngestOptions;
  /** By site and digest, so that a repetition takes no room. */
  readonly #queue = new Map<string, Received>();
  readonly #siteBytes = new Map<string, number>();
  readonly #writers = new Set<Promise<void>>();
  #bytes = 0;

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

  write(sorted: readonly Sorted[]): Promise<ReadonlySet<string>> {
    const { database, sink } = this.#options;
    return database.transaction((query) => writeMessages(query, sorted, sink));
  }

  async close(): Promise<void> {
    this.#queue.clear();
    await Promise.all(this.#writers);
  }

  #wake(): void {
    if (this.#writers.size >= WRITERS || this.#queue.size === 0) return;
    const [group, before]: [Received[], number] = [[], this.#bytes];
    for (const [key, one] of this.#queue) {
      if (before - this.#bytes >= GROUP_BYTES) break;
      this.#queue.delete(key);
      this.#count(one, -1);
      group.push(one);
    }
    const writer = this.#commit(group)
      .catch(this.#options.onError)
      .finally(() => {
        this.#writers.delete(writer);
        this.#wake();
      });
    this.#writers.add(writer);
  }

  async #commit(group: readonly Received[]): Promise<void> {
    let unknown: ReadonlySet<string>;
    try {
      unknown = await this.write(group.map(({ site, payload }) => readPublish(site, payload)));
    } catch (error) {
      // JSON that is nested too deeply to be written again throws a RangeError.
      if (!isDataError(error) && !(error instanceof RangeError)) throw error;
      if (group.length > 1) {
        for (const one of group) await this.#commit([one]);
        return;
      }
      unknown = await this.write(
        group.map(({ site, payload }) => rejectedWhole(site, payload, String(error))),
      );
    }
    for (const [site, own] of Map.groupBy(group, (one) => one.site))
      this.#options.confirm(site, {
        digests: own.map(({ digest }) => digest),
        ...(unknown.has(site) && { refresh: true }),
      });
  }

  #count({ site, payload }: Received, sign: 1 | -1): void {
    const change = sign * (payload.length + ENTRY_BYTES);
    const bytes = (this.#siteBytes.get(site) ?? 0) + change;
    this.#bytes += change;
    if (bytes === 0) this.#siteBytes.delete(site);
    else this.#siteBytes.set(site, bytes);
  }
}
