/**
 * Opens what a gateway keeps on its disk: the log, from which all else can be built anew, and the bound of
 * its stamps.
 */
import { DISK_FAILURES, ignoring } from "../../../protocols/dropped-errors.ts";
import { openSegmentLog, type SegmentLog } from "../../store/segment-log.ts";
import { LOG_DEFAULTS } from "../../store/segment-log-types.ts";
import type { LogAppender } from "../data/ingest/log-appender.ts";
import { type DurableStamps, openStamps, wallStampClock } from "../data/ingest/stamps.ts";
import { appliedEnd } from "../data/state/checkpoint.ts";
import type { GatewayOptions } from "./options.ts";

export interface Storage {
  readonly log: SegmentLog;
  readonly stamps: DurableStamps;
}

/** `appender` returns what writes to the log, as soon as that is made. */
export async function openStorage(
  options: GatewayOptions,
  appender: () => Pick<LogAppender, "introduce"> | undefined,
): Promise<Storage> {
  const { clock, meter, logger, disk, random, state } = options;
  const syncedEnd = appliedEnd(state);
  const log = await openSegmentLog({
    ...{ folder: "log", ...options.log, disk, clock, random, meter, logger },
    onDamage: "skip",
    syncedEnd,
    // The start needs only what follows the checkpoint. The older segments are checked afterwards.
    checkedFrom: syncedEnd - (options.log?.segmentBytes ?? LOG_DEFAULTS.segmentBytes),
    introduce: (device, base) => appender()?.introduce(device, base),
    compresses: true,
  });
  let loggedMs = Number.NEGATIVE_INFINITY;
  try {
    const stamps = await openStamps({
      disk,
      clock,
      clockFrom: options.stampClock ?? ((floor) => wallStampClock(clock, floor)),
      onError: (error) => {
        // On a full disk it fails again for each record.
        if (clock.monotonicMs() - loggedMs < 60_000) return;
        loggedMs = clock.monotonicMs();
        logger.error("the logical clock's upper limit could not be saved", { error: String(error) });
      },
    });
    return { log, stamps };
  } catch (error) {
    await log.close().catch(ignoring(DISK_FAILURES));
    throw error;
  }
}
