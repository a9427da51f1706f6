/**
 * What a site's forwarder has begun to send to the other broker, as its records in the log tell it. They are
 * copied like all others, so another gateway goes on where the last one stopped: with the same packet ids,
 * and with nothing twice.
 *
 * A packet goes out when its record is on two disks. Who takes over knows all such records; its own first one
 * says which were the last. What its predecessor wrote beyond that was never sent, wherever it turns up
 * later.
 *
 *   term 4, run 7   ● ● ● ● ○ ○        ○ not copied in time: void
 *   term 5, run 9           ▲ cut: run 7 up to the fourth
 *
 * A term may itself turn out void, and its cut with it. So the newest records are kept as they are, of
 * whichever term, and the newest term's cuts say which of them count.
 */

import type { StateReader, StateTransaction } from "../../store/state-store.ts";
import type { Positioned } from "./apply-message.ts";
import type { DeviceRow } from "./device-row.ts";
import { ensureLife, lifeAt } from "./lives.ts";
import { storeNumbers } from "./stored-numbers.ts";

/** A packet of an open flow. Its content comes from the log, where it is not here. */
export interface SharedFlow {
  readonly id: number;
  readonly state: "publish" | "pubrel" | "refused";
  readonly run: number;
  readonly place: number;
  /** Where that record is gone with its disk, the device says the same to another gateway. */
  readonly message?: Begun;
  /** All records of a batch. The fields above name the last of them. */
  readonly batch?: readonly Member[];
  readonly topic?: string;
  readonly text?: string;
}

/** `seq` is 0 for a record without a number. */
export type Member = readonly [run: number, place: number, ...message: Begun];

/** Identifies a message. Version 0.3.0 wrote no life, and ignores it. */
export type Begun = readonly [device: string, boot: number, seq: number, life?: number];

/** Where the last record of a term stands that counts. */
export type Cut = readonly [term: number, run: number, place: number];

export interface TermCut {
  readonly term: number;
  readonly before: Cut | null;
}

export interface ForwardRecord {
  /** Token of the forwarder's office: a later one has a higher. */
  readonly term: number;
  /** Of a term's first record: the newest that it knows. */
  readonly cut?: Cut;
  /** With it, the cuts of the terms before: runs are copied in any order, so those may not have come yet. */
  readonly cuts?: readonly TermCut[];
  /** Of a term's first record: all that is on its way. */
  readonly flows?: readonly SharedFlow[];
  readonly changed?: readonly SharedFlow[];
  readonly removed?: readonly number[];
  /** Messages that became packets. */
  readonly begun?: readonly Begun[];
  /** Places of runs up to which all has become packets. */
  readonly seen?: readonly (readonly [run: number, place: number])[];
  /** Client id of the flows, and the end of it that is the site's own. */
  readonly session?: string;
  readonly unique?: string;
}

interface Recent extends Pick<ForwardRecord, "term" | "begun" | "seen"> {
  readonly run: number;
  readonly place: number;
  readonly wallMs: number;
}

interface Head {
  term: number;
  session?: string;
  unique?: string;
  seen: Record<string, number>;
  /** Of each term, oldest first: what came before it and counts. */
  cuts: TermCut[];
  /** The newest record. */
  last: Cut | null;
}

const KEY = "gateway/forward";
const FLOW_PREFIX = "gateway/forward/";
const FLOW_END = "gateway/forward0";
const RECENT_PREFIX = "gateway/forward-recent/";
const RECENT_END = "gateway/forward-recent0";
/** Longer than a forwarder goes on that nobody hears any more. */
const SETTLED_MS = 600_000;
/** More than the records of all flows in flight: a wall clock that leaps settles none of those. */
const RECENT_MIN = 256;
const RECENT_MAX = 1_000;
const CUTS_MAX = 32;

export class Forwarded {
  #head: Head = { term: 0, seen: {}, cuts: [], last: null };
  /** By term and place; whether they count is not for certain yet. */
  readonly #recent: Recent[] = [];
  /** Those that came and went since the state was written, by their keys. */
  readonly #recentChanged = new Map<string, Recent | undefined>();
  readonly #flows = new Map<number, SharedFlow>();
  readonly #changed = new Set<number>();
  #isChanged = false;

  get flows(): readonly SharedFlow[] {
    return [...this.#flows.values()];
  }
  /** The newest term; 0 before the first. */
  get term(): number {
    return this.#head.term;
  }
  get session(): string | undefined {
    return this.#head.session;
  }
  get unique(): string | undefined {
    return this.#head.unique;
  }
  /** Places up to which all has been begun, by run. */
  get seen(): ReadonlyMap<number, number> {
    const seen = new Map(Object.entries(this.#head.seen).map(([run, place]) => [Number(run), place]));
    for (const recent of this.#counting())
      for (const [run, place] of recent.seen ?? []) seen.set(run, Math.max(seen.get(run) ?? -1, place));
    return seen;
  }
  /** Returns the messages that were begun and that the devices' rows do not have yet. */
  recent(row: (device: string) => DeviceRow | undefined): readonly Required<Begun>[] {
    return this.#counting().flatMap(({ begun = [], wallMs }) =>
      begun.map(
        ([device, boot, seq, life]) => [device, boot, seq, life ?? lifeAt(row(device), wallMs)] as const,
      ),
    );
  }
  get cuts(): readonly TermCut[] {
    return this.#head.cuts;
  }
  /** Where the newest record stands. */
  get last(): Cut | undefined {
    return this.#head.last ?? undefined;
  }

  apply(
    json: string,
    { run, place, wallMs }: Pick<Recent, "run" | "place" | "wallMs">,
    rowOf: (device: string) => DeviceRow,
  ): void {
    const head = this.#head;
    const record = JSON.parse(json) as ForwardRecord;
    const { term, flows, changed = [], removed = [], begun, seen, session, unique } = record;
    this.#isChanged = true;
    if (term > head.term) this.#begin(record, rowOf);
    const recent: Recent = {
      ...{ term, run, place, wallMs },
      ...(begun?.length ? { begun } : {}),
      ...(seen?.length ? { seen } : {}),
    };
    this.#recent.splice(this.#recent.findLastIndex((one) => one.term <= term) + 1, 0, recent);
    this.#recentChanged.set(keyOf(recent), recent);
    const { length } = this.#recent;
    const old = this.#recent.findIndex(({ wallMs: atMs }) => atMs >= wallMs - SETTLED_MS);
    this.#settleOldest(Math.max(Math.min(old, length - RECENT_MIN), length - RECENT_MAX), rowOf);
    // It comes late.
    if (term < head.term) return;
    head.last = [term, run, place];
    if (session !== undefined) head.session = session;
    if (unique !== undefined) head.unique = unique;
    for (const flow of [...(flows ?? []), ...changed]) {
      this.#flows.set(flow.id, flow);
      this.#changed.add(flow.id);
    }
    for (const id of removed) {
      this.#flows.delete(id);
      this.#changed.add(id);
    }
  }

  /** Records of the run are missing: if it forwards, they have ended the flows that were open. */
  hole(run: number): void {
    if (this.#head.last?.[1] === run) this.#endFlows();
  }

  #endFlows(): void {
    for (const id of this.#flows.keys()) this.#changed.add(id);
    this.#flows.clear();
    this.#isChanged = true;
  }

  #begin({ term, cut, cuts }: ForwardRecord, rowOf: (device: string) => DeviceRow): void {
    const head = this.#head;
    const next = [...(cuts ?? head.cuts), { term, before: cut ?? null }].slice(-CUTS_MAX);
    // The new cuts no longer tell of these.
    const first = next[0]?.before?.[0] ?? 0;
    this.#settleOldest(this.#recent.findLastIndex((one) => one.term < first) + 1, rowOf);
    head.term = term;
    head.cuts = next;
    this.#endFlows();
  }

  #settleOldest(count: number, rowOf: (device: string) => DeviceRow): void {
    for (const recent of this.#recent.splice(0, count)) {
      this.#recentChanged.set(keyOf(recent), undefined);
      if (this.#counts(recent)) this.#settle(recent, rowOf);
    }
  }

  #counting(): readonly Recent[] {
    return this.#recent.filter((recent) => this.#counts(recent));
  }

  /** Whether the next forwarder knew a record of a term that is over; else it was never sent. */
  #counts({ term, run, place }: Pick<Recent, "term" | "run" | "place">): boolean {
    if (term === this.#head.term) return true;
    const next = this.#head.cuts.find((cut) => cut.term > term);
    if (next?.before == null || next.before[0] < term) return false;
    return next.before[0] > term || (next.before[1] === run && place <= next.before[2]);
  }

  #settle({ begun = [], seen = [], wallMs }: Recent, rowOf: (device: string) => DeviceRow): void {
    for (const [device, boot, seq, life] of begun) {
      const row = rowOf(device);
      const numbers = ensureLife(row, life ?? lifeAt(row, wallMs));
      numbers.forwarded ??= [];
      storeNumbers(numbers.forwarded, boot, [seq, seq]);
    }
    for (const [run, place] of seen) this.#head.seen[run] = Math.max(this.#head.seen[run] ?? -1, place);
  }

  load(state: StateReader): void {
    const head = state.get(KEY);
    if (head !== undefined) this.#head = decode(head) as Head;
    for (const [, value] of state.range({ from: FLOW_PREFIX, to: FLOW_END })) {
      const flow = decode(value) as SharedFlow;
      this.#flows.set(flow.id, flow);
    }
    for (const [key, value] of state.range({ from: RECENT_PREFIX, to: RECENT_END })) {
      const recent = decode(value) as Recent;
      this.#recent.push(recent);
      // Older versions kept one term, by place.
      if (key !== keyOf(recent)) this.#recentChanged.set(key, undefined).set(keyOf(recent), recent);
    }
    this.#recent.sort((one, other) => one.term - other.term || one.place - other.place);
  }

  save(transaction: StateTransaction): void {
    if (!this.#isChanged) return;
    this.#isChanged = false;
    transaction.put(KEY, encode(this.#head));
    for (const id of this.#changed) {
      const flow = this.#flows.get(id);
      if (flow === undefined) transaction.delete(FLOW_PREFIX + id);
      else transaction.put(FLOW_PREFIX + id, encode(flow));
    }
    this.#changed.clear();
    for (const [key, recent] of this.#recentChanged)
      if (recent === undefined) transaction.delete(key);
      else transaction.put(key, encode(recent));
    this.#recentChanged.clear();
  }
}

/** Where a record stands, as all gateways of the site name it. */
export function standsAt(record: Positioned, run: number): Pick<Recent, "run" | "place" | "wallMs"> {
  return { run, place: record.origin?.place ?? record.offset, wallMs: record.wallMs };
}

function keyOf({ term, place }: Recent): string {
  return `${RECENT_PREFIX}${term}/${place}`;
}

function encode(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
function decode(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}
