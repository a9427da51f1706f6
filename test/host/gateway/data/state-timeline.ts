import { MINUTE_MS } from "../../../../host/store/history/streams.ts";
import type { AutomatedSite } from "../../../support/automations/site.ts";

export const ALL = { fromMs: 0, toMs: Number.MAX_SAFE_INTEGER, limit: 1000 };

/** Returns the changes after the first, with their times in steps of five minutes. */
export function timelineSince(site: AutomatedSite, sinceMs: number, device: string, state: string): string[] {
  return site.gateway
    .stateHistory({ ...ALL, device, state })
    .changes.slice(1)
    .map(({ timeMs, value }) => `${Math.round((timeMs - sinceMs) / (5 * MINUTE_MS)) * 5}=${value ?? "?"}`);
}
