/**
 * One forwarder for a site whose gateways copy each other's logs. Whoever holds the office goes on where the
 * last one stopped: what was on its way goes out under the packet ids that it had.
 *
 * A flow may be known before the record that it was made of, which is in another run. It waits until that
 * record is here, or the same message in another; then a new term takes it up.
 */
import type { LogAppender } from "../../ingest/log-appender.ts";
import { decodeRecord, deviceOf } from "../../ingest/record.ts";
import type { Forwarded, SharedFlow } from "../../state/forwarded.ts";
import type { SiteRuns } from "../../state/site-runs.ts";
import { isStored } from "../../state/stored-numbers.ts";
import { Forwarder, type ForwarderOptions, flowEvents, publishOf } from "./forwarder.ts";
import { numberOf, type RestoredFlow, SharedJournal } from "./shared-journal.ts";

const READ_BYTES = 1024 * 1024;
/** Beyond it the oldest are given up: their messages were lost with a disk and the device's power. */
const WAITING_MAX = 256;
const NOTHING = new Uint8Array(0);

export interface SharedForwarderOptions extends ForwarderOptions {
  readonly appender: LogAppender;
  readonly runs: SiteRuns;
  readonly forwarded: Forwarded;
  /** Resolves when this gateway has the office for certain. */
  readonly confirm: () => Promise<void>;
  /** Of the office: a later forwarder has a higher one. */
  readonly term: number;
}

export interface SharedForwarder {
  readonly forwarder: Forwarder;
  /** The content of a flow that waits has come. */
  readonly needsNewTerm: () => boolean;
}

/** To be called when the state has all that the other gateways know. */
export async function openSharedForwarder(options: SharedForwarderOptions): Promise<SharedForwarder> {
  const { random, forwarded } = options;
  let forwarder: Forwarder | undefined;
  const unique = [random.u32(), random.u32()].map((part) => part.toString(36)).join("");
  const isHere = (flow: SharedFlow): boolean => hasRecord(options, flow) || hasMessage(options, flow);
  const waiting = forwarded.flows.filter((flow) => !isHere(flow)).slice(-WAITING_MAX);
  const flows = await restored(options, forwarded.flows.filter(isHere));
  const journal = new SharedJournal({ ...options, ...flowEvents(() => forwarder), unique, waiting }, flows);
  forwarder = new Forwarder(options, journal);
  options.logger.info("this gateway is now the site's forwarder", {
    target: options.target,
    outstanding: flows.length,
  });
  return { forwarder, needsNewTerm: () => waiting.some(isHere) };
}

function hasRecord({ runs }: SharedForwarderOptions, { run, place }: SharedFlow): boolean {
  return place <= (runs.get(run)?.place ?? -1);
}

function hasMessage({ row }: SharedForwarderOptions, { message }: SharedFlow): boolean {
  if (message === undefined) return false;
  const [device, boot, seq] = message;
  return isStored(row(device)?.numbers ?? [], { boot, seq });
}

/** What was on its way, with the contents made again. What the log has no more goes nowhere. */
async function restored(
  options: SharedForwarderOptions,
  open: readonly SharedFlow[],
): Promise<readonly RestoredFlow[]> {
  const { log, runs } = options;
  const byNumber = open.filter((flow) => !hasRecord(options, flow));
  const devices = new Set(byNumber.map(({ message }) => message?.[0]));
  const wanted = Map.groupBy(open, (flow) =>
    byNumber.includes(flow) ? `${flow.message}` : `${flow.run} ${flow.place}`,
  );
  const flows: RestoredFlow[] = [];
  let next = byNumber.length > 0 ? log.start : firstOffset(options, open);
  while (wanted.size > 0 && next < log.syncedEnd) {
    const page = await log.read(next, READ_BYTES);
    if (page.records.length === 0) break;
    for (const { offset, payload } of page.records) {
      const origin = runs.originAt(offset, payload);
      const place = `${origin?.run} ${origin?.place}`;
      if (!wanted.has(place) && !devices.has(deviceOf(payload))) continue;
      const record = decodeRecord(payload);
      const stored = { offset, record, bytes: payload, source: runs.sourceAt(offset, record.origin) };
      const { device } = record;
      const [boot, seq] = numberOf(record);
      const key = wanted.has(place) ? place : `${[device, boot, seq]}`;
      for (const flow of wanted.get(key) ?? []) {
        const source = { run: flow.run, place: flow.place, device, boot, seq };
        flows.push({ offset, source, ...contentOf(flow, publishOf(options, stored)) });
      }
      wanted.delete(key);
    }
    next = page.next;
  }
  return flows.sort((a, b) => a.offset - b.offset);
}

function contentOf(
  { id, state, topic, text }: SharedFlow,
  publish: ReturnType<typeof publishOf>,
): Omit<RestoredFlow, "offset" | "source"> {
  const own = { state, messageId: id } as const;
  if (topic !== undefined && text !== undefined)
    return { ...own, topic, payload: new TextEncoder().encode(text), isWhole: true };
  return { ...own, topic: publish?.topic ?? "", payload: publish?.payload ?? NOTHING, isWhole: false };
}

function firstOffset({ log, runs }: SharedForwarderOptions, open: readonly SharedFlow[]): number {
  const offsets = open.flatMap(({ run, place }) => {
    const known = runs.get(run);
    return known === undefined ? [] : [runs.offsetBehind(known, place - 1)];
  });
  return Math.max(log.start, Math.min(...offsets, log.syncedEnd));
}
