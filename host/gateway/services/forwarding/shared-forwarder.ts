/**
 * Opens the forwarder of a site whose nodes replicate their logs. It continues where the last one stopped,
 * and repeats the open packets under their old ids.
 *
 * A packet's record may be in a run that has not been copied yet. The packet then waits until this log has
 * that message, and a new term sends it.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { OnDamage } from "../../../store/segment-reader.ts";
import type { LogAppender } from "../../data/ingest/log-appender.ts";
import { decodeRecord, deviceOf } from "../../data/ingest/record.ts";
import type { Forwarded, SharedFlow } from "../../data/state/forwarded.ts";
import { findLife, lifeAt } from "../../data/state/lives.ts";
import type { SiteRuns } from "../../data/state/site-runs.ts";
import { isStored } from "../../data/state/stored-numbers.ts";
import { Forwarder, type ForwarderOptions, flowEvents, formatOf } from "./forwarder.ts";
import { ForwarderAlerts } from "./forwarder-alerts.ts";
import { forwardedMessage, type StoredRecord } from "./forwarder-message.ts";
import {
  namesOf,
  numberOf,
  type RestoredFlow,
  SharedJournal,
  type Source,
  sourcesOf,
} from "./shared-journal.ts";

const READ_BYTES = 1024 * 1024;
/** At most this many packets wait. The oldest are dropped, because their records were lost with a disk. */
const WAITING_MAX = 256;
/** The link takes its own packet ids from the blocks below the highest. */
const SPARE_ID_MAX = 65_534;
const NOTHING = new Uint8Array(0);

export interface SharedForwarderOptions extends ForwarderOptions {
  readonly appender: LogAppender;
  readonly runs: SiteRuns;
  readonly forwarded: Forwarded;
  /** Resolves when this node is sure to still have the role. */
  readonly confirm: () => Promise<void>;
  /** Each later forwarder has a higher term. */
  readonly term: number;
}

export interface SharedForwarder {
  readonly forwarder: Forwarder;
  /** Returns whether the record of a waiting packet has arrived. */
  readonly needsNewTerm: () => boolean;
}

/** Call it only when this node has caught up with the others. */
export async function openSharedForwarder(options: SharedForwarderOptions): Promise<SharedForwarder> {
  const { random, forwarded } = options;
  let forwarder: Forwarder | undefined;
  const unique = [random.u32(), random.u32()].map((part) => part.toString(36)).join("");
  const isHere = (source: Source): boolean => hasRecord(options, source) || hasMessage(options, source);
  const { ready, waiting } = divided(forwarded.flows, isHere);
  let damagedBytes = 0;
  const flows = await restored(options, ready, (_offset, bytes) => {
    damagedBytes += bytes;
  });
  if (damagedBytes > 0 && options.handOver?.() === true)
    throw new TardigradeError("LOG_CORRUPT", "This node's log is damaged, so another node forwards.");
  if (damagedBytes > 0) new ForwarderAlerts(options).damaged(damagedBytes);
  const journal = new SharedJournal({ ...options, ...flowEvents(() => forwarder), unique, waiting }, flows);
  forwarder = new Forwarder(options, journal);
  options.logger.info("this gateway is now the site's forwarder", {
    target: options.target,
    outstanding: flows.length,
  });
  return { forwarder, needsNewTerm: () => waiting.flatMap(sourcesOf).some(isHere) };
}

/**
 * Divides the flows into those whose records are here, and those that wait. A record that never comes must
 * not hold up the rest of its batch, so what a batch lacks waits as a flow of its own. If the broker had
 * received the whole batch, that part arrives twice.
 */
export function divided(
  flows: readonly SharedFlow[],
  isHere: (source: Source) => boolean,
): { readonly ready: readonly SharedFlow[]; readonly waiting: readonly SharedFlow[] } {
  const [ready, waiting]: [SharedFlow[], SharedFlow[]] = [[], []];
  const used = new Set(flows.map(({ id }) => id));
  let freeId = SPARE_ID_MAX;
  for (const flow of flows) {
    const { here, missing } = Object.groupBy(sourcesOf(flow), (one) => (isHere(one) ? "here" : "missing"));
    if (missing === undefined) ready.push(flow);
    else if (here === undefined) waiting.push(flow);
    else {
      ready.push({ id: flow.id, state: flow.state, ...namesOf(here, true) });
      if (flow.state === "pubrel") continue;
      while (used.has(freeId)) freeId -= 1;
      used.add(freeId);
      waiting.push({ id: freeId, state: flow.state, ...namesOf(missing, true) });
    }
  }
  return { ready, waiting: waiting.slice(-WAITING_MAX) };
}

function hasRecord({ runs }: SharedForwarderOptions, { run, place }: Source): boolean {
  return place <= (runs.get(run)?.place ?? -1);
}

function hasMessage({ row }: SharedForwarderOptions, source: Source): boolean {
  return source.seq > 0 && isStored(findLife(row(source.device), source.life)?.numbers ?? [], source);
}

/** Rebuilds the open packets from their records. It leaves out those that the log no longer has. */
async function restored(
  options: SharedForwarderOptions,
  open: readonly SharedFlow[],
  onDamage: OnDamage,
): Promise<readonly RestoredFlow[]> {
  const named = open.map((flow) => ({ flow, sources: sourcesOf(flow) }));
  const found = await recordsOf(
    options,
    named.flatMap(({ sources }) => sources),
    onDamage,
  );
  const flows = named.flatMap(({ flow, sources }) => {
    const records = sources.flatMap((source) => found.get(source) ?? []);
    if (records.length === 0) return [];
    const offset = Math.max(...records.map((one) => one.offset));
    const { id: messageId, state, batch } = flow;
    return {
      offset,
      sources,
      messageId,
      state,
      isBatch: batch !== undefined,
      ...contentOf(options, flow, records),
    };
  });
  return flows.sort((a, b) => a.offset - b.offset);
}

async function recordsOf(
  options: SharedForwarderOptions,
  sources: readonly Source[],
  onDamage: OnDamage,
): Promise<ReadonlyMap<Source, StoredRecord>> {
  const { log, runs, row, clock } = options;
  const byNumber = new Set(sources.filter((source) => !hasRecord(options, source)));
  const devices = new Set([...byNumber].map(({ device }) => device));
  const wanted = Map.groupBy(sources, (one) =>
    byNumber.has(one)
      ? `${[one.device, one.boot, one.seq, one.life ?? lifeAt(row(one.device), clock.wallMs())]}`
      : `${one.run} ${one.place}`,
  );
  const found = new Map<Source, StoredRecord>();
  let next = byNumber.size > 0 ? log.start : firstOffset(options, sources);
  while (wanted.size > 0 && next < log.syncedEnd) {
    const page = await log.read(next, READ_BYTES, onDamage);
    if (page.records.length === 0) break;
    for (const { offset, payload } of page.records) {
      const origin = runs.originAt(offset, payload);
      const place = `${origin?.run} ${origin?.place}`;
      if (!wanted.has(place) && !devices.has(deviceOf(payload))) continue;
      const record = decodeRecord(payload);
      const stored = { offset, record, bytes: payload, source: runs.sourceAt(offset, record.origin) };
      const life = record.context?.life ?? lifeAt(row(record.device), record.wallMs);
      const key = wanted.has(place) ? place : `${[record.device, ...numberOf(record), life]}`;
      for (const source of wanted.get(key) ?? []) found.set(source, stored);
      wanted.delete(key);
    }
    next = page.next;
  }
  return found;
}

function contentOf(
  options: SharedForwarderOptions,
  { topic, text, batch }: SharedFlow,
  records: readonly StoredRecord[],
): Pick<RestoredFlow, "topic" | "payload" | "isWhole"> {
  if (topic !== undefined && text !== undefined)
    return { topic, payload: new TextEncoder().encode(text), isWhole: true };
  const messages = records.flatMap((stored) => forwardedMessage(options, stored) ?? []);
  if (messages.length === 0 && batch === undefined) return { topic: "", payload: NOTHING, isWhole: false };
  return { ...formatOf(options).stored(messages, batch !== undefined), isWhole: false };
}

function firstOffset({ log, runs }: SharedForwarderOptions, open: readonly Source[]): number {
  const offsets = open.flatMap(({ run, place }) => {
    const known = runs.get(run);
    return known === undefined ? [] : [runs.offsetBehind(known, place - 1)];
  });
  return Math.max(log.start, Math.min(...offsets, log.syncedEnd));
}
