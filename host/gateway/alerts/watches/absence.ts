/**
 * A gateway cannot report its failure while it is down, so it accounts for its absence afterwards.
 *
 * Each node notes the time in a small file once a minute. At a start, the time since that note is its gap, which
 * it puts into the site's records. The leader reports what the gaps of all running nodes have in common, because
 * one node's absence is BOX_GONE.
 *
 *   file   CRC-32 of the rest u32 │ milliseconds since 1970 f64
 */

import { crc32 } from "../../../../protocols/crc.ts";
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { dueWhile } from "../../../io/every.ts";
import type { Disk, Dispose } from "../../../io/seams.ts";
import { matches } from "../../../model/alerts/match.ts";
import { isOpen, SITE_GAP } from "../../../model/alerts/records.ts";
import { LAST_ALIVE } from "../../../model/ports.ts";
import { CLOCK_TOLERANCE_MS, passedMs } from "../../../model/wall-clock.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { WriteBehind } from "../write-behind.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

const CODE = "GATEWAY_ABSENT";
/** A reboot takes less than this, together with the age of the last note. */
const SHORT_MS = 5 * MINUTE_MS;
/** A machine without a clock chip starts where it has stopped, and usually learns the time within this long. */
const SETTING_MS = 15 * MINUTE_MS;
/** The alert reports an event, so it stays long enough to be escalated. */
const SHOWN_MS = 60 * MINUTE_MS;
/** An older gap only seems new because a node that did run then has gone. */
const RECENT_MS = 24 * 60 * MINUTE_MS;
const FILE_BYTES = 12;

/** Returns when the gateway has last run, or undefined if that is not known. */
export async function readLastAlive(disk: Disk): Promise<number | undefined> {
  const file = await disk.open(LAST_ALIVE).catch(ignoring(DISK_FAILURES, "NOT_FOUND"));
  const bytes = await file?.read(0, FILE_BYTES).catch(ignoring(DISK_FAILURES));
  await file?.close();
  if (bytes?.length !== FILE_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  return view.getUint32(0) === crc32(bytes.subarray(4)) ? view.getFloat64(4) : undefined;
}

/** The file is overwritten in place, which on most file systems needs no free space. */
async function writeLastAlive(disk: Disk, timeMs: number): Promise<void> {
  const bytes = new Uint8Array(FILE_BYTES);
  const view = new DataView(bytes.buffer);
  view.setFloat64(4, timeMs);
  view.setUint32(0, crc32(bytes.subarray(4)));
  const file = await disk.open(LAST_ALIVE, { create: true });
  try {
    const isNew = file.sizeBytes() === 0;
    file.write(0, bytes);
    await file.sync();
    if (isNew) await disk.syncFolder(".");
  } finally {
    await file.close();
  }
}

export function absenceWatch({ host, findings, alerting, site, lastAliveMs }: WatchParts): Watch {
  const { clock } = host;
  const { records } = alerting.site;
  const gaps = new WriteBehind(records, "gaps");
  const own = `node ${site?.gateway ?? ""}`;
  /** These times are by passedMs(), except `fromMs`. */
  let lookedMs = passedMs(clock);
  let back = lastAliveMs === undefined ? undefined : { fromMs: lastAliveMs, atMs: lookedMs };
  let notedMs = Number.NEGATIVE_INFINITY;
  let stopNote: Dispose | undefined;
  let noting: Promise<void> | undefined;
  const shownMs = new Map<string, number>();

  const measure = (nowMs: number): void => {
    // The machine has slept, or the process was stopped.
    if (nowMs - lookedMs >= SHORT_MS) back = { fromMs: clock.wallMs() - (nowMs - lookedMs), atMs: nowMs };
    lookedMs = nowMs;
    if (back === undefined) return;
    const { fromMs, atMs } = back;
    const toMs = Math.round(clock.wallMs() - (nowMs - atMs));
    const isLong = toMs - fromMs >= SHORT_MS;
    if (isLong) gaps.set(own, { fromMs: Math.round(fromMs), toMs });
    if (isLong || (nowMs - atMs >= SETTING_MS && toMs > fromMs - CLOCK_TOLERANCE_MS)) back = undefined;
  };

  /** The old note stays until the gap that it shows is stored. A disk that fails has its own alert. */
  const note = (): void => {
    if (!host.time.isSet || gaps.get(own)?.toMs !== records.all("gaps").get(own)?.toMs) return;
    notedMs = lookedMs;
    stopNote?.();
    // A simulation skips the looks while nothing happens, and the next note alone is not worth one.
    stopNote = clock.routineAlarm?.(MINUTE_MS, noteAgain, () => dueWhile(true));
    noting ??= records
      .flush()
      .catch(ignoring(OUTAGES, DISK_FAILURES))
      .then(() => writeLastAlive(host.disk, clock.wallMs()))
      .catch(ignoring(DISK_FAILURES))
      .finally(() => {
        noting = undefined;
      });
  };

  const noteAgain = (): void => {
    measure(passedMs(clock));
    note();
  };

  const report = (): void => {
    const nodes = site === undefined ? [""] : (host.ownership.state()?.gateways ?? [site.gateway]);
    // A node that has just started knows no members yet.
    if (nodes.length === 0) return;
    const all = nodes.map((name) => gaps.get(`node ${name}`) ?? { fromMs: 0, toMs: 0 });
    const fromMs = Math.max(...all.map((gap) => gap.fromMs));
    const toMs = Math.min(...all.map((gap) => gap.toMs));
    const isRecent = clock.wallMs() - toMs < RECENT_MS;
    const known = gaps.get(SITE_GAP);
    if (!(toMs - fromMs >= SHORT_MS) || !isRecent || (known && known.fromMs < toMs && fromMs < known.toMs))
      return;
    const isPlanned = [...alerting.silencesAt(fromMs + MINUTE_MS).values()].some(
      ({ match, ...span }) =>
        span.fromMs <= fromMs + MINUTE_MS &&
        toMs <= span.untilMs &&
        !match.alert &&
        matches(match, { code: CODE }),
    );
    if (!isPlanned)
      findings.ofSite(`absent since ${new Date(fromMs).toISOString().slice(0, 16)}`, {
        code: CODE,
        summary: `Nothing was watched for ${duration(toMs - fromMs)}, because the gateway was not running`,
        sinceMs: fromMs,
      });
    gaps.set(SITE_GAP, { fromMs, toMs });
  };

  const end = (nowMs: number): void => {
    for (const [key, { code, group, foundMs }] of findings.conditions.all()) {
      if (code !== CODE) continue;
      shownMs.set(key, shownMs.get(key) ?? nowMs);
      const isAnswered = [...records.all("alerts").values()].some(
        (alert) => alert.group === group && isOpen(alert) && alert.state === "acknowledged",
      );
      // A restart or a failover does not begin the hour again, but leaves the time to send the alert.
      const seenMs = nowMs - (shownMs.get(key) ?? nowMs);
      const ageMs = Math.max(seenMs, seenMs < SHORT_MS ? 0 : clock.wallMs() - foundMs);
      if (!isAnswered && ageMs < SHOWN_MS) continue;
      findings.clear(key);
      shownMs.delete(key);
    }
  };

  return {
    dueMs: () => dueWhile(back !== undefined || passedMs(clock) - notedMs >= MINUTE_MS),
    look: () => {
      const nowMs = passedMs(clock);
      measure(nowMs);
      void gaps.write();
      if (nowMs - notedMs >= MINUTE_MS) note();
      if (!alerting.leads) return;
      report();
      end(nowMs);
    },
    close: () => {
      stopNote?.();
      return noting;
    },
  };
}
