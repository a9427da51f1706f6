/** What a gateway takes up while it runs; for everything else it ends its work in order and starts again. */
import type { Change } from "../../config/versions.ts";

/** `proxy` is for a process of its own, which follows the settings itself. */
const LIVE_KEYS = /^(log\.level$|alerts\.|proxy\b)/;

export function isLive(changes: readonly Change[]): boolean {
  return changes.every(({ key }) => LIVE_KEYS.test(key));
}
