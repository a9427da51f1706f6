/**
 * Keeps records of the broker's journal in the gateway's log. They are never applied, forwarded or
 * replicated.
 */
import type { CarriedJournal } from "../../../io/journal-carrier.ts";
import type { Clock, Disk, Dispose } from "../../../io/seams.ts";
import { readLogFrom } from "../../../store/read-only-log.ts";
import type { LogAppender } from "./log-appender.ts";
import { encodeRecord, isCarried, rawMessage } from "./record.ts";
import { CARRIED_TYPE } from "./record-body.ts";

export function carryJournal(journal: CarriedJournal, appender: LogAppender, clock: Clock): Dispose {
  const { log, syncs } = appender;
  const carry = (bytes: Uint8Array): Promise<void> => {
    const body = { type: "unknown", number: CARRIED_TYPE, bytes } as const;
    return log.durable(
      log.stage(encodeRecord({ device: "", stamp: appender.lastStamp, wallMs: clock.wallMs(), body })),
    );
  };
  const stop = log.beforeCommit(() => journal.collect(carry));
  const detach = journal.attach({
    get end() {
      return log.end;
    },
    get isFilling() {
      return log.isFilling && log.state === "ok";
    },
    get willFill() {
      return syncs.hasWork && log.state === "ok";
    },
    get delayMs() {
      return syncs.delayMs;
    },
    hurry: () => syncs.now(),
  });
  return () => {
    stop();
    detach();
  };
}

/** Yields the carried records between two offsets. The broker reads them before the gateway opens its log. */
export async function* readCarried(disk: Disk, from: number, to: number): AsyncGenerator<Uint8Array> {
  for await (const records of readLogFrom(disk, "log", from, to))
    for (const { payload } of records) if (isCarried(payload)) yield rawMessage(payload);
}
