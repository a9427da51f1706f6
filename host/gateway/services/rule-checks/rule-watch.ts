/** Checks the rules again when they change or a device describes itself, and raises RULE_MISMATCH. */

import { ANSWERS_STATE } from "../../../model/device-model.ts";
import { MINUTE_MS, type WatchParts } from "../../alerts/watches/watch.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { GatewayHost, OpenFeature } from "../../feature-api/feature.ts";
import { UNASKED } from "./answer-checks.ts";
import type { RuleDoubt } from "./check-rules.ts";
import type { RuleSettings } from "./site-model.ts";

/** A check reads every device, so a large site waits longer. A state's first value announces nothing. */
const PAUSE_MS = { least: 10_000, perDevice: 20, most: 10 * MINUTE_MS };
const SHOWN_MAX = 3;
const ID = "mismatch ";
const UNASKED_ID = "unasked inputs";

const CHANGES: readonly string[] = ["model", "hello", "edited"];

function isOfBridge({ type, row }: Applied): boolean {
  return type === "reported" && Object.hasOwn(row.reported.entries, ANSWERS_STATE);
}

/** `settings` must return another object after each change. */
export function watchRules(
  host: GatewayHost,
  settings: () => RuleSettings,
  check: () => readonly RuleDoubt[],
): OpenFeature {
  const { clock, projection, ownership } = host;
  let checked: RuleSettings | undefined;
  let checkedMs = 0;
  let hasNews = false;
  const follow = (applied: readonly Applied[]): void => {
    hasNews ||= applied.some(({ type }) => CHANGES.includes(type)) || applied.some(isOfBridge);
  };
  const dueMs = (): number =>
    checkedMs + (hasNews ? PAUSE_MS.least + PAUSE_MS.perDevice * projection.rows.size : PAUSE_MS.most);
  const tick = (): void => {
    const parts = host.serviceOf("alerts") as WatchParts | undefined;
    if (!parts?.alerting.site.records.isLoaded || !ownership.isSpokesman) {
      checked = undefined;
      return;
    }
    if (checked === settings() && clock.monotonicMs() < dueMs()) return;
    checked = settings();
    checkedMs = clock.monotonicMs();
    hasNews = false;
    const all = check();
    const sure = all.filter(({ isUnsure }) => !isUnsure);
    const unasked = all.filter(({ message }) => message.includes(UNASKED));
    if (unasked[0] === undefined) parts.findings.clear(UNASKED_ID);
    else
      parts.findings.ofSite(UNASKED_ID, {
        code: "BRIDGE_SETTING",
        summary: `The ${unasked[0].entry} would miss a change while the gateway restarts`,
        cause: unasked[0].message,
      });
    const byEntry = Map.groupBy(sure, ({ entry }) => entry);
    for (const [entry, doubts] of byEntry) {
      const cause = doubts
        .slice(0, SHOWN_MAX)
        .map(({ message }) => message)
        .join(" ");
      const summary = `The ${entry} may not mean what it says`;
      // A rule that only moves to another line, or to another place in its list, is no news.
      const version = doubts
        .slice(0, SHOWN_MAX)
        .map(({ message }) => message.replace(/^.*?\[\d+]/, ""))
        .join(" ");
      parts.findings.ofSite(ID + entry, { code: "RULE_MISMATCH", summary, cause, version });
    }
    for (const id of parts.findings.conditions.all().keys())
      if (id.startsWith(ID) && !byEntry.has(id.slice(ID.length))) parts.findings.clear(id);
  };
  return { name: "rule checks", applied: follow, copied: follow, dueMs, tick };
}
