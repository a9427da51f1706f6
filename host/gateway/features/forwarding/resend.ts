/** Reads the log again, page by page, for a receiver that has lost what it was sent. */
import type { SegmentLog } from "../../../store/segment-log.ts";
import { decodeRecord } from "../../ingest/record.ts";
import { newId } from "../../operations/neighbours.ts";
import type { Serving } from "../declaration.ts";
import type { GatewayHost } from "../feature.ts";
import { NOTICE_MS } from "./forwarder-alerts.ts";
import { forwardedMessage } from "./forwarder-message.ts";

const READ_BYTES = 32 * 1024;
/** A page ends with the first read that has messages, or after so many without. */
const READS_MAX = 128;

export interface Resender {
  /** `next` is the cursor of the following page, and is absent after the last. */
  page(fromMs: number, cursor?: string): Promise<{ messages: unknown[]; next?: string }>;
}

/** Returns a cursor for everything from an offset on, whenever it was stored. It is valid after a restart. */
export function positionIn(log: Pick<SegmentLog, "id">, offset: number): string {
  return `log-${log.id}:${offset}:${Number.MAX_SAFE_INTEGER}`;
}

export const resender: Serving<Resender> = (host) => {
  const { log, projection } = host;
  // An offset means nothing at another node, so a cursor from elsewhere starts from the beginning.
  const own = newId(host.random);
  const parts = { row: host.row, interpreter: projection.interpreter, takesCorrections: true };
  const onDamage = (_offset: number, bytes: number): void =>
    host.monitor.report("LOG_DAMAGED", {
      component: "resend",
      message: `${bytes} bytes of the log are damaged, so their messages cannot be sent again. Check the disk.`,
    });
  const page: Resender["page"] = async (fromMs, cursor = "") => {
    const [, issuer, at, until] = /^(.+):(\d+):(\d+)$/.exec(cursor) ?? [];
    const isPosition = issuer === `log-${log.id}`;
    const isKnown = isPosition || issuer === own;
    const last = Math.min(isKnown ? Number(until) : Number.POSITIVE_INFINITY, projection.applied);
    let next = Math.max(isKnown ? Number(at) : 0, log.start);
    if (isPosition && Number(at) < log.start) reportDeleted(host, log.start - Number(at));
    const messages: unknown[] = [];
    for (let reads = 0; reads < READS_MAX && messages.length === 0 && next <= last; reads += 1) {
      const read = await log.read(next, READ_BYTES, onDamage);
      next = read.records.length === 0 ? last + 1 : read.next;
      for (const { offset, payload: bytes } of read.records) {
        const record = decodeRecord(bytes);
        const storedMs = record.wallMs + (parts.interpreter.correctionOf(record)?.correctionMs ?? 0);
        if (offset > last || (!isPosition && Math.max(storedMs, record.wallMs) < fromMs)) continue;
        const source = projection.runs.sourceAt(offset, record.origin);
        const message = forwardedMessage(parts, { offset, record, bytes, source });
        if (message !== undefined) messages.push(JSON.parse(message.json));
      }
    }
    return { messages, ...(next <= last && { next: `${isPosition ? issuer : own}:${next}:${last}` }) };
  };
  return { name: "resend", service: { page } };
};

function reportDeleted({ monitor, clock }: GatewayHost, bytes: number): void {
  monitor.raise("resend missed", {
    code: "FORWARD_BLOCKED",
    message:
      `The fleet server has asked again for ${bytes} bytes of the log that retention has deleted, so its ` +
      "database may lack readings. `tardi export` writes those that the history still has to a file.",
  });
  clock.alarm(NOTICE_MS, () => monitor.clear("resend missed"), { background: true });
}
