/** Tells once of a crash that a release has brought. Its alert stands for a day from the crash's first time. */
import type { CrashReport } from "../../../model/service/crashes.ts";
import type { AlertParts } from "../../control/alert-parts.ts";

const KEY = "new-crash ";
const STANDS_MS = 86_400_000;
/** A release with more new crashes than this has been noticed. */
const ALERTS_MAX = 10;

export function hasNewCrashAlerts({ findings }: AlertParts): boolean {
  return [...findings.conditions.all().keys()].some((key) => key.startsWith(KEY));
}

export function showNewCrashes({ findings }: AlertParts, { crashes }: CrashReport, nowMs: number): void {
  const news = crashes
    .filter(({ newIn, firstMs }) => newIn !== undefined && nowMs - firstMs < STANDS_MS)
    .sort((a, b) => a.firstMs - b.firstMs)
    .slice(0, ALERTS_MAX);
  for (const key of [...findings.conditions.all().keys()])
    if (key.startsWith(KEY) && !news.some(({ id }) => key === KEY + id)) findings.clear(key);
  for (const { id, app, newIn, text, calledAt, firstMs } of news)
    findings.ofSite(KEY + id, {
      code: "CRASH_NEW",
      summary: `${app} ${newIn || "in a release on trial"} has a crash that earlier releases did not have`,
      cause: calledAt === undefined ? text : `${text} It was called at ${calledAt}.`,
      advice: `Run \`tardi crashes ${id}\` to see its units and its callers.`,
      sinceMs: firstMs,
    });
}
