/**
 * The state of a site's forwarder, derived from its records in the log. Those are replicated, so another node
 * can continue with the same packet ids, and sends nothing twice.
 *
 * A packet is sent only when its record is on two disks, so the next forwarder knows every such record. Its
 * first record has a *cut*, which names the last record that it knows. Later records of its predecessor are
 * void, because their packets were never sent.
 *
 *   term 4, run 7   ● ● ● ● ○ ○        ○ not copied in time: void
 *   term 5, run 9           ▲ cut: run 7 up to the fourth
 *
 * A term may itself turn out void, and its cut with it. So the newest records are kept as they are, of
 * whichever term, and the newest term's cuts say which of them count.
 */

import { jsonBytes } from "../../../../protocols/bytes.ts";
import { crc32 } from "../../../../protocols/crc.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import type { Positioned } from "./apply-message.ts";
import type { DeviceRow } from "./device-row.ts";
import { ensureLife, lifeAt } from "./lives.ts";
import { storeNumbers } from "./stored-numbers.ts";

/** An open packet. If it has no `text`, its content is rebuilt from the log. */
export interface SharedFlow {
  readonly id: number;
  readonly state: "publish" | "pubrel" | "refused";
  readonly run: number;
  readonly place: number;
  /**
   * Identifies the message in case its record is lost with a disk, and the device sends it to another node.
   */
  readonly message?: Begun;
  /** All records of a batch. The fields above name the last of them. */
  readonly batch?: readonly Member[];
  readonly topic?: string;
  readonly text?: string;
}

/** `seq` is 0 for a record without a number. */
export type Member = readonly [run: number, place: number, ...message: Begun];

/** Identifies a message. Version 0.3.0 stored no life. */
export type Begun = readonly [device: string, boot: number, seq: number, life?: number];

/** The position of a term's last valid record. */
export type Cut = readonly [term: number, run: number, place: number];

export interface TermCut {
  readonly term: number;
  readonly before: Cut | null;
}

export interface ForwardRecord {
  /** Each later forwarder has a higher term. */
  readonly term: number;
  /** In a term's first record: the newest earlier record that the new forwarder knows. */
  readonly cut?: Cut;
  /** The cuts of the earlier terms, which a reader may lack because runs are copied in any order. */
  readonly cuts?: readonly TermCut[];
  /** In a term's first record: all open packets. */
  readonly flows?: readonly SharedFlow[];
  readonly changed?: readonly SharedFlow[];
  readonly removed?: readonly number[];
  /** Messages that became packets. */
  readonly begun?: readonly Begun[];
  /** Places of runs up to which all has become packets. */
  readonly seen?: readonly (readonly [run: number, place: number])[];
  /** The client id of the open packets, and the random end of the site's own id. */
  readonly session?: string;
  readonly unique?: string;
  /**
   * A piece of a record that is too large for the log. That record counts when its last piece has come. The
   * term of a piece is 0.
   */
  readonly piece?: {
    readonly index: number;
    readonly of: number;
    readonly checksum: number;
    readonly text: string;
  };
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
  /** The cut of each term, oldest first. */
  cuts: TermCut[];
  /** The newest record. */
  last: Cut | null;
  /** The pieces so far of the records that are not complete. */
  unfinished?: { readonly run: number; readonly texts: string[] }[];
}

const KEY = "gateway/forward";
const FLOW_PREFIX = "gateway/forward/";
const FLOW_END = "gateway/forward0";
const RECENT_PREFIX = "gateway/forward-recent/";
const RECENT_END = "gateway/forward-recent0";
/** After this time a record's validity is final, because a forwarder that is cut off has stopped by then. */
const SETTLED_MS = 600_000;
/** So many records always stay recent, so that a step of the clock cannot settle those of open packets. */
const RECENT_MIN = 256;
const RECENT_MAX = 1_000;
const CUTS_MAX = 32;
/** A crash can leave a record unfinished for good. Beyond this many, the oldest is forgotten. */
const UNFINISHED_MAX = 3;

export class Forwarded {
  #head: Head = { term: 0, seen: {}, cuts: [], last: null };
  /** The records whose validity is not final yet, sorted by term and place. */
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
    this.#isChanged = true;
    const record = this.#completed(JSON.parse(json) as ForwardRecord, run);
    if (record === undefined) return;
    const { term, flows, changed = [], removed = [], begun, seen, session, unique } = record;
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
    // A record of an earlier term does not change the open packets.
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

  /** Notes a gap in a run. If that run forwards, the missing records have completed its open packets. */
  hole(run: number): void {
    if (this.#head.last?.[1] === run) this.#endFlows();
  }

  /** Returns the whole record, or undefined if pieces of it are still to come. */
  #completed(record: ForwardRecord, run: number): ForwardRecord | undefined {
    const { piece } = record;
    if (piece === undefined) return record;
    const { own = [], others = [] } = Object.groupBy(this.#head.unfinished ?? [], (one) =>
      one.run === run ? "own" : "others",
    );
    const texts = [...(piece.index === 0 ? [] : (own[0]?.texts ?? [])), piece.text];
    this.#head.unfinished = others.slice(1 - UNFINISHED_MAX);
    // Damage or retention has taken a piece.
    if (texts.length !== piece.index + 1) return undefined;
    if (texts.length === piece.of)
      return checksumOf(texts.join("")) === piece.checksum ? JSON.parse(texts.join("")) : undefined;
    this.#head.unfinished.push({ run, texts });
    return undefined;
  }

  #endFlows(): void {
    for (const id of this.#flows.keys()) this.#changed.add(id);
    this.#flows.clear();
    this.#isChanged = true;
  }

  #begin({ term, cut, cuts }: ForwardRecord, rowOf: (device: string) => DeviceRow): void {
    const head = this.#head;
    const next = [...(cuts ?? head.cuts), { term, before: cut ?? null }].slice(-CUTS_MAX);
    // The new list of cuts no longer covers these records.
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

  /**
   * Returns whether a record is valid. If the next forwarder did not know it, its packets were never sent.
   */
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
    transaction.put(KEY, jsonBytes(this.#head));
    for (const id of this.#changed) {
      const flow = this.#flows.get(id);
      if (flow === undefined) transaction.delete(FLOW_PREFIX + id);
      else transaction.put(FLOW_PREFIX + id, jsonBytes(flow));
    }
    this.#changed.clear();
    for (const [key, recent] of this.#recentChanged)
      if (recent === undefined) transaction.delete(key);
      else transaction.put(key, jsonBytes(recent));
    this.#recentChanged.clear();
  }
}

/** Returns a record's position in the form that is the same at every node. */
export function standsAt(record: Positioned, run: number): Pick<Recent, "run" | "place" | "wallMs"> {
  return { run, place: record.origin?.place ?? record.offset, wallMs: record.wallMs };
}

export function checksumOf(json: string): number {
  return crc32(new TextEncoder().encode(json));
}

function keyOf({ term, place }: Recent): string {
  return `${RECENT_PREFIX}${term}/${place}`;
}

function decode(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}
