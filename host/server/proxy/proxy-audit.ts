/** Adds a proxy's entries to the audit log of the data folder, once a second. */
import { resolve } from "node:path";
import { Audit, type AuditEntry } from "../../access/audit.ts";
import { appendAudit } from "../../io/audit/log.ts";
import { every } from "../../io/every.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import type { ProxyAudit } from "../../library/proxy/audit.ts";

const WRITE_MS = 1000;
/** Beyond this, entries are only counted, and the log gets their number. */
const WAITING_MAX = 20_000;

export function openProxyAudit(
  data: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): ProxyAudit & { close(): Promise<void> } {
  const waiting: AuditEntry[] = [];
  let lost = 0;
  let isFailing = false;
  let writing: Promise<void> | undefined;
  const audit = new Audit({
    clock,
    write: (entry) => {
      if (waiting.length < WAITING_MAX) waiting.push(entry);
      else lost += 1;
    },
  });
  const write = async (): Promise<void> => {
    const [count, more] = [waiting.length, lost];
    if (count + more === 0) return;
    const gap = {
      who: "others",
      via: "proxy",
      action: "not written down",
      target: "",
      outcome: "QUEUE_FULL",
    };
    try {
      await appendAudit(
        resolve(data),
        ...waiting,
        ...(more > 0 ? [{ timeMs: clock.wallMs(), ...gap, more }] : []),
      );
      waiting.splice(0, count);
      lost -= more;
      isFailing = false;
    } catch (error) {
      if (!isFailing) logger.error("the audit log cannot be written; the proxy keeps trying", { error });
      isFailing = true;
    }
  };
  const stop = every(WRITE_MS, clock, () => {
    writing ??= write().finally(() => (writing = undefined));
  });
  const close = async (): Promise<void> => {
    stop();
    audit.flush();
    await writing;
    await write();
  };
  return { audit, clock, close };
}
