/** Tells which changes of the settings apply while a gateway runs. For any other, the gateway restarts. */
import { FEATURE_SECTIONS } from "../../config/feature-sections.ts";
import type { Change } from "../../config/versions.ts";

export function isLive(changes: readonly Change[]): boolean {
  return changes.every(({ key }) => {
    const [section = ""] = key.split(/[.[ ]/);
    const { isLive: isSectionLive = false, liveKeys = [] } = FEATURE_SECTIONS[section] ?? {};
    if (liveKeys.includes(key.replace(/[[ ].*/s, ""))) return true;
    // The proxy is a process of its own, which follows the settings itself.
    return key === "log.level" || section === "proxy" || isSectionLive;
  });
}
