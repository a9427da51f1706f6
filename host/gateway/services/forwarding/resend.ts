/** Reads the log again, page by page, for a receiver that has lost what it was sent. */

import { stampMs } from "../../../core/hybrid-clock.ts";
import { decodeRecord, type LogRecord, type Origin } from "../../data/ingest/record.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { newId } from "../../feature-api/neighbours.ts";
import { forwardedMessage, type UplinkMessage } from "./forwarder-message.ts";

const READ_BYTES = 32 * 1024;
/** A page ends with the first read that has messages, or after so many without. */
const READS_MAX = 128;

export interface Resender {
  /** `next` is the cursor of the following page, and is absent after the last. */
  page(fromMs: number, cursor?: string): Promise<{ messages: unknown[]; next?: string }>;
}

/** Answers the request `uplink/resend`. */
export const resender: Serving<Resender> = (host) => {
  // An offset means nothing at another node, so a cursor from elsewhere starts from the beginning.
  const own = newId(host.random);
  const page: Resender["page"] = async (fromMs, cursor = "") => {
    const [, issuer, at, until] = /^(.+):(\d+):(\d+)$/.exec(cursor) ?? [];
    const last = Math.min(issuer === own ? Number(until) : Number.POSITIVE_INFINITY, host.projection.applied);
    const { messages, next } = await readAgain(host, {
      offset: issuer === own ? Number(at) : 0,
      last,
      fromMs,
    });
    return {
      messages: messages.map(({ json }) => JSON.parse(json)),
      ...(next <= last && { next: `${own}:${next}:${last}` }),
    };
  };
  return { name: "resend", service: { page } };
};

/** Returns a page of the messages between two offsets that were stored since `fromMs`. */
export async function readAgain(
  { log, projection: { interpreter, runs }, row, monitor }: GatewayHost,
  {
    offset: first,
    last,
    fromMs,
    withoutStates = false,
  }: {
    readonly offset: number;
    readonly last: number;
    readonly fromMs: number;
    readonly withoutStates?: boolean;
  },
  isWanted: (offset: number, origin: Origin | undefined) => boolean = () => true,
): Promise<{ readonly messages: readonly UplinkMessage[]; readonly next: number }> {
  const parts = { row, interpreter, takesCorrections: true, isResent: true, withoutStates };
  const onDamage = (_offset: number, bytes: number): void =>
    monitor.report("LOG_DAMAGED", {
      component: "resend",
      message: `${bytes} bytes of the log are damaged, so their messages cannot be sent again. Check the disk.`,
    });
  const messages: UplinkMessage[] = [];
  let next = Math.max(first, log.start);
  for (let reads = 0; reads < READS_MAX && messages.length === 0 && next <= last; reads += 1) {
    const read = await log.read(next, READ_BYTES, onDamage);
    next = read.records.length === 0 ? last + 1 : read.next;
    for (const { offset, payload: bytes } of read.records) {
      if (offset > last || !isWanted(offset, runs.originAt(offset, bytes))) continue;
      const record = decodeRecord(bytes);
      const correctionMs = interpreter.correctionOf(record)?.correctionMs ?? 0;
      if (storedMsOf(record) + Math.max(correctionMs, 0) < fromMs) continue;
      const source = runs.sourceAt(offset, record.origin);
      const message = forwardedMessage(parts, { offset, record, bytes, source });
      if (message !== undefined && !(withoutStates && message.type === "state")) messages.push(message);
    }
  }
  return { messages, next };
}

/** A report of states has the time of its payload, so only its stamp says when it was stored. */
function storedMsOf({ body, wallMs, stamp }: LogRecord): number {
  const isReport = body.type === "message" && body.message.kind === "shadow";
  return isReport ? Math.max(wallMs, stampMs(stamp)) : wallMs;
}
