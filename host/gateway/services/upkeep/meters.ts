/** Keeps what the consumption of meters needs when their readings expire (store/history/key-readings.ts). */
import { zoneOffsetMs } from "../../../core/time-zone.ts";
import { isMeter } from "../../../model/service/consumption.ts";
import { ignoreFullDisk } from "../../../store/disk-space.ts";
import { headerOf } from "../../../store/history/chunk.ts";
import { correctionOf } from "../../../store/history/clocks.ts";
import { isDamage } from "../../../store/history/damage.ts";
import { hasKeyReadings, keepKeyReadings, type Meters } from "../../../store/history/key-readings.ts";
import { keysOf, type PeriodFile, spanOf } from "../../../store/history/periods.ts";
import { placeOf } from "../../../store/history/streams.ts";
import { pagesIn, type StateStore } from "../../../store/state-store.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** A step reads this many chunks, which takes a few milliseconds if they are all of meters. */
const STEP_CHUNKS = 32;

export function metersOf(host: Pick<GatewayHost, "row" | "meanings" | "timeZone">): Meters {
  return {
    has: (series) => {
      const [device = "", metric = ""] = series.split("/");
      const row = host.row(device);
      return row !== undefined && isMeter(host.meanings.ofMetric(row, decodeURIComponent(metric)));
    },
    offsetMs: (timeMs) => zoneOffsetMs(host.timeZone, timeMs),
  };
}

/**
 * Saves the key readings of a file that is about to be deleted, and yields after each step. It gives up on a
 * damaged file and on a full disk, because the file must go then all the more.
 */
export async function* keepMetersOf(
  { period }: PeriodFile,
  state: StateStore,
  meters: Meters,
): AsyncGenerator<void> {
  const { stream } = spanOf(period);
  if (stream.unitMs > 1 || stream.keptAs === "hour") return;
  let hasWritten = false;
  try {
    for (const page of pagesIn(state, keysOf(period), STEP_CHUNKS)) {
      const chunks = page.flatMap(([key, chunk]) => {
        const place = placeOf(key);
        if (place === undefined || !hasKeyReadings(place, meters)) return [];
        return { place, chunk, offMs: correctionOf(state, headerOf(chunk).clock) };
      });
      hasWritten ||= chunks.length > 0;
      if (chunks.length > 0)
        await state.transaction((transaction) => {
          for (const one of chunks) keepKeyReadings(transaction, one, meters);
        });
      yield;
    }
    if (hasWritten) await state.flush();
  } catch (error) {
    if (!isDamage(error)) ignoreFullDisk(error);
  }
}
