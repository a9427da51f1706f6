/** What a gateway takes up while it runs; for everything else it ends its work in order and starts again. */
import type { Change } from "./versions.ts";

const LIVE_KEYS: ReadonlySet<string> = new Set(["log.level", "alerts.thresholds"]);

export function isLive(changes: readonly Change[]): boolean {
  return changes.every(({ key }) => LIVE_KEYS.has(key));
}
