/** Finds the lines of new crashes, tells listeners of each boot and crash, and raises the alert of a crash that is new. */
import { dueWhile } from "../../../io/every.ts";
import { reportError } from "../../../model/ports.ts";
import type { CrashService } from "../../../model/service/crashes.ts";
import type { AlertParts } from "../../control/alert-parts.ts";
import type { WrittenRestart } from "../../data/state/restart-records.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { CrashViews } from "./crash-views.ts";
import { hasNewCrashAlerts, showNewCrashes } from "./new-crashes.ts";
import { SourceFrames } from "./source-frames.ts";

/** A record is told this long after its first message, because the following ones complete it. */
const COMPLETE_MS = 2000;
/** Beyond this, listeners miss the newest records. Those are still stored. */
const UNTOLD_MAX = 20_000;
/** So many are told in one turn, so that a fleet in a crash loop holds nothing else up. */
const TOLD_A_TURN = 200;
/** The alerts are compared with the crashes this often at most. */
const LOOK_MS = 15_000;

export const crashes: Feature<keyof CrashService> = (host) => {
  const { clock, events, projection } = host;
  const frames = new SourceFrames(host);
  const views = new CrashViews(host, frames);
  const untold = new Map<string, WrittenRestart & { readonly dueMs: number }>();
  let lookMs = 0;
  let hasNews = true;
  let isBusy = false;
  let isClosed = false;

  const written = (one: WrittenRestart): void => {
    hasNews = true;
    if (!one.isNew || one.isCopy || untold.size >= UNTOLD_MAX) return;
    untold.set(`${one.device} ${one.subject}`, { ...one, dueMs: clock.monotonicMs() + COMPLETE_MS });
  };
  const recordOf = ({ device, subject }: WrittenRestart) =>
    projection.restarts.find(host.state, device, subject);

  async function inTurns(
    all: readonly WrittenRestart[],
    visit: (one: WrittenRestart) => void,
  ): Promise<void> {
    for (const [at, one] of all.entries()) {
      if (at > 0 && at % TOLD_A_TURN === 0) await new Promise<void>((resolve) => clock.alarm(0, resolve));
      if (!isClosed) visit(one);
    }
  }

  async function tell(): Promise<void> {
    const due = [...untold.values()].filter(({ dueMs }) => dueMs <= clock.monotonicMs());
    for (const { device, subject } of due) untold.delete(`${device} ${subject}`);
    await inTurns(due, (one) => {
      const record = recordOf(one);
      if (record !== undefined) frames.of(record);
    });
    if (await frames.find()) hasNews = true;
    const idOf = due.length > 0 && events.isWatched ? views.groupIds() : undefined;
    await inTurns(idOf ? due : [], (one) => {
      const record = recordOf(one);
      if (record !== undefined)
        events.emit({ type: "restart", offset: -1, restart: views.viewOf(one.device, record, idOf) });
    });
  }

  async function look(): Promise<void> {
    const alerts = host.serviceOf("alerts") as AlertParts;
    if (clock.monotonicMs() < lookMs || !host.ownership.isSpokesman || !alerts.alerting.site.records.isLoaded)
      return;
    if (!hasNews && !hasNewCrashAlerts(alerts)) return;
    hasNews = false;
    lookMs = clock.monotonicMs() + LOOK_MS;
    let report = views.report();
    // The frames decide which crashes are the same.
    if (await frames.find()) report = views.report();
    if (frames.isSettled && !isClosed) showNewCrashes(alerts, report, clock.wallMs());
    else hasNews = true;
  }

  projection.restarts.listeners.add(written);
  return {
    name: "crashes",
    answers: {
      crashes: (isCounted) => views.report(isCounted),
      restarts: (query, isCounted) => views.restarts(query, isCounted),
    },
    dueMs: () => dueWhile(projection.restarts.boards.size > 0),
    tick: () => {
      if (isBusy || projection.restarts.boards.size === 0) return;
      isBusy = true;
      tell()
        .then(() => (isClosed ? undefined : look()))
        .catch((error: unknown) => isClosed || reportError(host.monitor, "crashes", error))
        .finally(() => {
          isBusy = false;
        });
    },
    close: () => {
      isClosed = true;
      projection.restarts.listeners.delete(written);
    },
  };
};
