/**
 * The forwarder's journal in a site. It consists of log records (state/forwarded.ts), which are durable when
 * two disks have them. They name each packet's records, from which the next forwarder rebuilds it.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock, Dispose, OutgoingPacket } from "../../../io/seams.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { LogAppender } from "../../data/ingest/log-appender.ts";
import type { LogRecord, Origin } from "../../data/ingest/record.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import {
  type Begun,
  checksumOf,
  type Forwarded,
  type ForwardRecord,
  type Member,
  type SharedFlow,
} from "../../data/state/forwarded.ts";
import { findLife, lifeAt } from "../../data/state/lives.ts";
import { isPast, type SiteRuns } from "../../data/state/site-runs.ts";
import { isStored, type StoredNumbers, storeNumbers } from "../../data/state/stored-numbers.ts";
import { type Done, FlowBook, type FlowChange, type FlowEvents } from "./flow-book.ts";
import { bytesOf } from "./format.ts";
import type { StoredRecord } from "./forwarder-message.ts";
import type { Flow } from "./forwarder-records.ts";

const AGAIN_MS = 100;
/** The room for a record's head, for its origin in another node's log, and for the frame of a piece. */
const HEAD_BYTES = 1024;
/** Another node's segments may be smaller than this one's, down to a megabyte. */
const RECORD_BYTES_MAX = 1_000_000;

/** A record from which a packet was made. */
export interface Source extends Origin {
  readonly device: string;
  readonly boot: number;
  /** It is 0 for a record without a sequence number. */
  readonly seq: number;
  /** It is absent in a flow that version 0.3.0 has begun. */
  readonly life?: number | undefined;
}

export interface RestoredFlow extends Flow {
  readonly sources: readonly Source[];
  readonly isBatch: boolean;
  /** The journal has the packet's content, and not only the names of its records. */
  readonly isWhole: boolean;
}

export interface SharedJournalParts extends FlowEvents {
  readonly clock: Clock;
  readonly log: SegmentLog;
  readonly appender: LogAppender;
  readonly runs: SiteRuns;
  readonly forwarded: Forwarded;
  readonly row: (device: string) => DeviceRow | undefined;
  /** Resolves when this node is sure to still have the role, even if it reaches no other node. */
  readonly confirm: () => Promise<void>;
  /** The term of this forwarder. */
  readonly term: number;
  /** A random end for the client id, in case the site has none yet. */
  readonly unique: string;
  /** The packets whose records this log lacks so far. They keep their ids, and pass to the next term. */
  readonly waiting?: readonly SharedFlow[];
}

interface Pending {
  readonly changes: readonly FlowChange[];
  readonly done: Done | undefined;
}

export class SharedJournal extends FlowBook {
  readonly #parts: SharedJournalParts;
  readonly unique: string;
  /** While a site has only one copy, a forwarder sends packets that its successor may never learn of. */
  readonly mayLackFlows = true;
  #session: string | undefined;
  /** By their offsets in this log. Those of a batch are all under the offset of its last record. */
  readonly #sources = new Map<number, readonly Source[]>();
  readonly #batches = new WeakSet<readonly Source[]>();
  /** Reported states. */
  readonly #states = new WeakSet<readonly Source[]>();
  readonly #numbers = new Map<string, StoredNumbers>();
  /** For each run, the last place that was read, and the last up to which everything has been begun. */
  readonly #looked: Map<number, number>;
  readonly #seen = new Map<number, number>();
  /** The packets that cannot be rebuilt from their records. */
  readonly #whole = new Set<number>();
  #pending: Pending[] = [];
  /** Records that the log has not taken yet, in their order. */
  readonly #queue: { readonly json: string; readonly done: Done | undefined }[] = [];
  #writing = 0;
  #idle: (() => void)[] = [];
  #again: Dispose | undefined;
  #isClosed = false;

  /** `flows` are the packets that the last forwarder has left open. */
  constructor(parts: SharedJournalParts, flows: readonly RestoredFlow[]) {
    super(parts, flows, startOf(parts) - 1);
    const { forwarded, waiting = [] } = parts;
    this.#parts = parts;
    this.#looked = new Map(forwarded.seen);
    // They are listed again, because another node may lack the record that began them, or consider it void.
    const begun = numbered([...flows.flatMap(({ sources }) => sources), ...waiting.flatMap(sourcesOf)]);
    for (const [device, boot, seq, life = lifeAt(parts.row(device), parts.clock.wallMs())] of [
      ...forwarded.recent(parts.row),
      ...begun,
    ])
      storeNumbers(this.#numbersOf(device, life), boot, [seq, seq]);
    this.#session = forwarded.session;
    this.unique = forwarded.unique ?? parts.unique;
    for (const { offset, sources, messageId, isWhole, isBatch } of flows) {
      this.#sources.set(offset, sources);
      if (isBatch) this.#batches.add(sources);
      if (isWhole) this.#whole.add(messageId);
    }
    const cut = forwarded.last === undefined ? {} : { cut: forwarded.last, cuts: forwarded.cuts };
    const open = [...waiting, ...flows.map((flow) => this.#shared(flow))];
    this.#append({ ...cut, begun, flows: open, unique: this.unique });
  }

  override get(messageId: number): OutgoingPacket | undefined {
    const state = this.#parts.waiting?.find(({ id }) => id === messageId)?.state;
    return state === undefined
      ? super.get(messageId)
      : { state, messageId, topic: "", payload: new Uint8Array(0) };
  }

  get session(): string | undefined {
    return this.#session;
  }

  setSession(clientId: string, done: Done): void {
    this.#session = clientId;
    this.#append({ session: clientId }, done);
  }

  /** Returns whether the record's message has been begun already, or belongs to another forwarder. */
  override isDone({ offset, record, bytes }: StoredRecord): boolean {
    const origin = this.#parts.runs.originAt(offset, bytes);
    // Its gateway stored it before joining the site, and forwards it with its own journal.
    if (origin === undefined || isPast(origin.run)) return true;
    const { run, place } = origin;
    if (place <= (this.#looked.get(run) ?? -1)) return true;
    this.#looked.set(run, place);
    const { device } = record;
    const [boot, seq] = numberOf(record);
    const life = record.context?.life ?? lifeAt(this.#parts.row(device), record.wallMs);
    if (seq > 0) {
      const numbers = this.#numbersOf(device, life);
      if (isStored(numbers, { boot, seq })) return true;
      storeNumbers(numbers, boot, [seq, seq]);
    }
    const sources = [{ ...origin, device, boot, seq, life }];
    this.#sources.set(offset, sources);
    if (record.body.type === "message" && record.body.message.kind === "shadow") this.#states.add(sources);
    return false;
  }

  /** Notes a record that is not forwarded. */
  override passed(offset: number): void {
    this.#begin(offset);
    this.#sources.delete(offset);
  }

  override batched(offsets: readonly number[]): void {
    const sources = offsets.flatMap((offset) => this.#sources.get(offset) ?? []);
    for (const offset of offsets) this.#sources.delete(offset);
    this.#sources.set(Math.max(...offsets), sources);
    this.#batches.add(sources);
  }

  #begin(offset: number): readonly Source[] {
    const sources = this.#sources.get(offset) ?? [];
    for (const { run, place } of sources) this.#seen.set(run, Math.max(this.#seen.get(run) ?? -1, place));
    return sources;
  }

  outstanding(done: (packets: readonly OutgoingPacket[]) => void): void {
    const call = (): void => done([...this.flows.values()]);
    if (this.#writing > 0 || this.#pending.length > 0) this.#idle.push(call);
    else call();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#again?.();
    this.#idle = [];
  }

  protected write(changes: readonly FlowChange[], done?: Done): void {
    if (this.#isClosed) {
      done?.(new TardigradeError("LINK_DOWN", "The forwarder is closed."));
      return;
    }
    this.#pending.push({ changes, done });
    if (this.#pending.length === 1) queueMicrotask(() => this.#flush());
  }

  /** Writes all changes of this turn of the event loop as one record. */
  #flush(): void {
    const pending = this.#pending;
    if (pending.length === 0 || this.#isClosed) return;
    this.#pending = [];
    const changed = new Map<number, SharedFlow>();
    const removed = new Set<number>();
    const begun: Begun[] = [];
    for (const { type, flow } of pending.flatMap(({ changes }) => changes)) {
      if (type === "removed") {
        changed.delete(flow.messageId);
        removed.add(flow.messageId);
        this.#whole.delete(flow.messageId);
        if (![...this.flows.values()].some(({ offset }) => offset === flow.offset))
          this.#sources.delete(flow.offset);
        continue;
      }
      if (type === "part") this.#whole.add(flow.messageId);
      changed.set(flow.messageId, this.#shared(flow));
      removed.delete(flow.messageId);
      if (type === "publish") begun.push(...numbered(this.#begin(flow.offset)));
    }
    this.#append({ changed: [...changed.values()], removed: [...removed], begun }, (error) => {
      for (const { done } of pending) done?.(error);
    });
  }

  #append(record: Omit<ForwardRecord, "term">, done?: Done): void {
    const { term } = this.#parts;
    const seen = [...this.#seen];
    const json = JSON.stringify({ term, ...record, ...(seen.length === 0 ? {} : { seen }) });
    const texts = piecesOf(json, Math.min(this.#parts.log.recordBytesMax, RECORD_BYTES_MAX) - HEAD_BYTES);
    const wasEmpty = this.#queue.length === 0;
    this.#writing += texts.length;
    this.#queue.push(
      ...texts.map((text, at) => ({ json: text, done: at === texts.length - 1 ? done : undefined })),
    );
    if (wasEmpty) this.#drain();
  }

  /** Appends the records in order. A term that began without its cut would make the earlier terms void. */
  #drain(): void {
    const { appender, clock } = this.#parts;
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      try {
        this.#whenDurable(appender.append({ type: "forward", json: next.json }, { device: "" }), next.done);
      } catch {
        // The log is full or behind.
        this.#again = clock.alarm(AGAIN_MS, () => this.#drain());
        return;
      }
      this.#queue.shift();
    }
  }

  #whenDurable(offset: number, done: Done | undefined): void {
    const written = (error?: Error): void => {
      this.#writing -= 1;
      if (!this.#isClosed) done?.(error);
      if (this.#writing === 0 && this.#pending.length === 0) for (const call of this.#idle.splice(0)) call();
    };
    this.#parts.appender
      .durable(offset)
      .then(() => this.#parts.confirm())
      .then(
        () => written(),
        (error: Error) => written(error),
      );
  }

  #shared({ messageId, state, offset, topic, payload }: Flow): SharedFlow {
    const sources = this.#sources.get(offset) ?? [];
    if (!this.#whole.has(messageId) && !this.#states.has(sources))
      return { id: messageId, state, ...namesOf(sources, this.#batches.has(sources)) };
    return {
      id: messageId,
      state,
      ...namesOf(sources, false),
      topic,
      text: new TextDecoder().decode(payload),
    };
  }

  #numbersOf(device: string, life: number): StoredNumbers {
    const key = `${device} ${life}`;
    let numbers = this.#numbers.get(key);
    if (numbers === undefined) {
      numbers = structuredClone(findLife(this.#parts.row(device), life)?.forwarded ?? []);
      this.#numbers.set(key, numbers);
    }
    return numbers;
  }
}

/** Returns the record itself if it fits into the log, and otherwise its pieces. */
function piecesOf(json: string, bytesMax: number): string[] {
  if (bytesOf(json) <= bytesMax) return [json];
  // Inside a JSON string, a character of JSON takes at most three bytes.
  const chars = Math.floor(bytesMax / 3);
  const [of, checksum] = [Math.ceil(json.length / chars), checksumOf(json)];
  return Array.from({ length: of }, (_, index) => {
    const piece = { index, of, checksum, text: json.slice(index * chars, (index + 1) * chars) };
    return JSON.stringify({ term: 0, piece } satisfies ForwardRecord);
  });
}

/** Returns the fields with which a flow names its records. */
export function namesOf(sources: readonly Source[], isBatch: boolean): Omit<SharedFlow, "id" | "state"> {
  const last = sources.at(-1) ?? { run: 0, place: 0, device: "", boot: 0, seq: 0 };
  const batch = sources.map((one): Member => [one.run, one.place, ...identityOf(one)]);
  return {
    run: last.run,
    place: last.place,
    ...(last.seq > 0 && { message: identityOf(last) }),
    ...(isBatch && { batch }),
  };
}

/** Returns the records that a flow names. */
export function sourcesOf(flow: SharedFlow): readonly Source[] {
  const members: readonly Member[] = flow.batch ?? [[flow.run, flow.place, ...(flow.message ?? ["", 0, 0])]];
  return members.map(([run, place, device, boot, seq, life]) => ({ run, place, device, boot, seq, life }));
}

function numbered(sources: readonly Source[]): Begun[] {
  return sources.filter(({ seq }) => seq > 0).map(identityOf);
}

function identityOf({ device, boot, seq, life }: Source): Begun {
  return life === undefined ? [device, boot, seq] : [device, boot, seq, life];
}

/** Returns the first offset that may have an unsent message. Retention may have deleted it. */
function startOf({ log, runs, forwarded }: Pick<SharedJournalParts, "log" | "runs" | "forwarded">): number {
  let start = log.syncedEnd;
  const { seen } = forwarded;
  for (const run of runs.all) {
    if (isPast(run.run)) continue;
    const place = seen.get(run.run) ?? -1;
    if (place < run.place) start = Math.min(start, runs.offsetBehind(run, place));
  }
  return start;
}

export function numberOf({ body }: LogRecord): readonly [boot: number, seq: number] {
  if ((body.type !== "message" && body.type !== "later") || !("seq" in body.message)) return [0, 0];
  return [body.message.boot, body.message.seq];
}
