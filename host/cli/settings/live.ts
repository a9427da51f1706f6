/** What a gateway takes up while it runs; for everything else it ends its work in order and starts again. */
import type { Change } from "./versions.ts";

const LIVE_KEYS = /^(log\.level$|alerts\.)/;

export function isLive(changes: readonly Change[]): boolean {
  return changes.every(({ key }) => LIVE_KEYS.test(key));
}
