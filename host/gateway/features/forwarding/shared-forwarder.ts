/**
 * One forwarder for a site whose gateways copy each other's logs. Whoever holds the office goes on where the
 * last one stopped: what was on its way goes out under the packet ids that it had.
 */
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { LogAppender } from "../../ingest/log-appender.ts";
import { decodeRecord } from "../../ingest/record.ts";
import type { Forwarded, SharedFlow } from "../../state/forwarded.ts";
import type { SiteRuns } from "../../state/site-runs.ts";
import { Forwarder, type ForwarderOptions, flowEvents, publishOf } from "./forwarder.ts";
import { numberOf, type RestoredFlow, SharedJournal } from "./shared-journal.ts";

const READ_BYTES = 1024 * 1024;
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

/** To be called when the state has all that the other gateways know. */
export async function openSharedForwarder(options: SharedForwarderOptions): Promise<Forwarder> {
  const { random } = options;
  let forwarder: Forwarder | undefined;
  const unique = [random.u32(), random.u32()].map((part) => part.toString(36)).join("");
  const flows = await restored(options);
  const journal = new SharedJournal({ ...options, ...flowEvents(() => forwarder), unique }, flows);
  forwarder = new Forwarder(options, journal);
  options.logger.info("this gateway forwards for the site", {
    target: options.target,
    outstanding: flows.length,
  });
  return forwarder;
}

/** What was on its way, with the contents made again. What the log has no more goes nowhere. */
async function restored(options: SharedForwarderOptions): Promise<readonly RestoredFlow[]> {
  const { log, runs, forwarded } = options;
  const wanted = new Map<string, SharedFlow[]>();
  for (const flow of forwarded.flows) {
    const key = `${flow.run} ${flow.place}`;
    wanted.set(key, [...(wanted.get(key) ?? []), flow]);
  }
  const flows: RestoredFlow[] = [];
  for (let next = firstOffset(options); wanted.size > 0 && next < log.syncedEnd; ) {
    const page = await log.read(next, READ_BYTES);
    if (page.records.length === 0) break;
    for (const { offset, payload } of page.records) {
      const origin = runs.originAt(offset, payload);
      const key = `${origin?.run} ${origin?.place}`;
      const shared = wanted.get(key);
      if (origin === undefined || shared === undefined) continue;
      wanted.delete(key);
      const record = decodeRecord(payload);
      const stored = { offset, record, bytes: payload, source: runs.sourceAt(offset, record.origin) };
      const [boot, seq] = numberOf(record);
      const source = { ...origin, device: record.device, boot, seq };
      for (const flow of shared)
        flows.push({ offset, source, ...contentOf(flow, publishOf(options, stored)) });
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

function firstOffset({
  log,
  runs,
  forwarded,
}: {
  log: SegmentLog;
  runs: SiteRuns;
  forwarded: Forwarded;
}): number {
  const offsets = forwarded.flows.flatMap(({ run, place }) => {
    const known = runs.get(run);
    return known === undefined ? [] : [runs.offsetBehind(known, place - 1)];
  });
  return Math.max(log.start, Math.min(...offsets, log.syncedEnd));
}
