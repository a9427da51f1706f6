/**
 * The forwarder's flows where the gateways of a site copy each other's logs: its journal is records of the
 * log (state/forwarded.ts), durable when two disks have them. Packets are told by the record that they were
 * made of, not by their content, which the next forwarder makes again.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock, Dispose, OutgoingPacket } from "../../../io/seams.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { LogAppender } from "../../ingest/log-appender.ts";
import type { LogRecord, Origin } from "../../ingest/record.ts";
import type { DeviceRow } from "../../state/device-row.ts";
import type { Begun, Forwarded, ForwardRecord, Member, SharedFlow } from "../../state/forwarded.ts";
import { findLife, lifeAt } from "../../state/lives.ts";
import { isPast, type SiteRuns } from "../../state/site-runs.ts";
import { isStored, type StoredNumbers, storeNumbers } from "../../state/stored-numbers.ts";
import { type Done, FlowBook, type FlowChange, type FlowEvents } from "./flow-book.ts";
import type { StoredRecord } from "./forwarder-message.ts";
import type { Flow } from "./forwarder-records.ts";

const AGAIN_MS = 100;

/** What a packet was made of. */
export interface Source extends Origin {
  readonly device: string;
  readonly boot: number;
  /** 0 for what has no number. */
  readonly seq: number;
  /** It is absent in a flow that version 0.3.0 has begun. */
  readonly life?: number | undefined;
}

export interface RestoredFlow extends Flow {
  readonly sources: readonly Source[];
  readonly isBatch: boolean;
  /** Told with its content. */
  readonly isWhole: boolean;
}

export interface SharedJournalParts extends FlowEvents {
  readonly clock: Clock;
  readonly log: SegmentLog;
  readonly appender: LogAppender;
  readonly runs: SiteRuns;
  readonly forwarded: Forwarded;
  readonly row: (device: string) => DeviceRow | undefined;
  /** Resolves when this gateway has the office for certain, also where it hears no other gateway. */
  readonly confirm: () => Promise<void>;
  /** Of the forwarder's office. */
  readonly term: number;
  /** Drawn for a site that has forwarded nothing yet. */
  readonly unique: string;
  /** Flows whose content this log lacks so far: they keep their ids, and are handed on. */
  readonly waiting?: readonly SharedFlow[];
}

interface Pending {
  readonly changes: readonly FlowChange[];
  readonly done: Done | undefined;
}

export class SharedJournal extends FlowBook {
  readonly #parts: SharedJournalParts;
  readonly unique: string;
  /** Under ONE_COPY a forwarder sends what its own disk alone knows of. */
  readonly mayLackFlows = true;
  #session: string | undefined;
  /** By their offsets in this log. Those of a batch are all under the offset of its last record. */
  readonly #sources = new Map<number, readonly Source[]>();
  readonly #batches = new WeakSet<readonly Source[]>();
  /** Reported states. A node of an earlier version could not make their packets again. */
  readonly #states = new WeakSet<readonly Source[]>();
  readonly #numbers = new Map<string, StoredNumbers>();
  /** Places that are looked at, and those up to which all has been begun, by run. */
  readonly #looked: Map<number, number>;
  readonly #seen = new Map<number, number>();
  /** Packets whose content no record gives again. */
  readonly #whole = new Set<number>();
  #pending: Pending[] = [];
  /** Records that the log has not taken yet, in their order. */
  readonly #queue: { readonly json: string; readonly done: Done | undefined }[] = [];
  #writing = 0;
  #idle: (() => void)[] = [];
  #again: Dispose | undefined;
  #isClosed = false;

  /** `flows` with their contents, as the last forwarder left them. */
  constructor(parts: SharedJournalParts, flows: readonly RestoredFlow[]) {
    super(parts, flows, startOf(parts) - 1);
    const { forwarded, waiting = [] } = parts;
    this.#parts = parts;
    this.#looked = new Map(forwarded.seen);
    // Said again: another gateway may lack the record that began them, or take it as void.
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

  /** Whether a record is nothing that this forwarder has to begin. */
  override isDone({ offset, record, bytes }: StoredRecord): boolean {
    const origin = this.#parts.runs.originAt(offset, bytes);
    // From before the site kept copies: its gateway had a forwarder of its own.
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

  /** It became no packet. */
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

  /** One record for everything that came in a turn. */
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
    this.#writing += 1;
    if (this.#queue.push({ json, done }) === 1) this.#drain();
  }

  /** None may overtake another: a term that begins without its cut makes all before it void. */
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

/** Offset in this log from which on there may be something to begin. Retention may have deleted it. */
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
