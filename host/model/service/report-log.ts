/**
 * The log that goes with a report: readings by hand, notes and alerts. Users' own receivers get it, so its types do
 * not come from TypeBox, which is not installed with the package. schemas/saved-reports.ts describes each field.
 */
import type { Severity } from "../../../protocols/table.ts";

export interface LogEntry {
  readonly kind: "reading" | "note" | "alert";
  readonly fromMs: number;
  readonly toMs?: number | undefined;
  readonly isOpen?: boolean | undefined;
  readonly devices: readonly string[];
  readonly text: string;
  readonly metric?: string | undefined;
  readonly value?: number | undefined;
  readonly unit?: string | undefined;
  readonly severity?: Severity | undefined;
  readonly by?: string | undefined;
}

export interface ReportLog {
  readonly timeZone: string;
  readonly entries: readonly LogEntry[];
  readonly lacksAlertsUntilMs?: number;
  readonly lacksEntriesUntilMs?: number;
}
