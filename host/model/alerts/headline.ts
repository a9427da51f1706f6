/** The line that people read first of an alert. */
import type { AlertView } from "../service/alerts.ts";

/** Returns whether the summary belongs among the details: it quotes a rule's expression, or has a title. */
export function isSummaryDetail({ rule, code, notice, deviceCount = 0 }: AlertView): boolean {
  return notice?.title !== undefined || (rule !== undefined && code === "CONDITION" && deviceCount < 2);
}

/** Returns the summary, a notice's title, or for a rule's alert a line that begins with the rule's name. */
export function headlineOf(alert: AlertView): string {
  const { rule, message, summary = message } = alert;
  if (rule === undefined) return alert.notice?.title ?? summary;
  const about = isSummaryDetail(alert)
    ? summary.replace(/ (meets|met) the condition .*/s, "")
    : summary.replace(` (${rule})`, "").replace(` the rule ${rule}`, " the rule");
  return about === "The site" ? rule : `${rule}: ${about}`;
}
