/**
 * An error record of a device, in words and as context. Its stamp is the device's own where it sent one that
 * counts, else that of the log's record.
 */

import { hexOf } from "../../../../protocols/bytes.ts";
import { type ErrorContext, errorCodeOf } from "../../../../protocols/error.ts";
import type { Error as ErrorRecord } from "../../../../protocols/messages.generated.ts";
import {
  CAPABILITIES,
  ERRORS,
  type ErrorCode,
  RESET_REASONS,
  SEVERITIES,
  type Severity,
} from "../../../../protocols/table.ts";
import { trapDetailText } from "../../../../protocols/trap-detail.ts";
import { shownStamp } from "../ingest/record.ts";

const RESTARTED = ERRORS.RESTARTED.number;
const CRASH_COUNT_MAX = 255;

export interface DeviceError {
  readonly code: ErrorCode;
  readonly component: string;
  readonly severity: Severity;
  readonly message: string;
  readonly boot: number;
  /** How often since that boot. */
  readonly count: number;
  readonly context: ErrorContext;
}

/** `stamp` is the one of the log's record. */
export function deviceErrorOf(record: ErrorRecord, stamp: bigint): DeviceError {
  const { boot, uptimeUs, count, operation, detail, trace, hlc, before } = record;
  return {
    // A code of a newer version; its number is in the context.
    code: errorCodeOf(record.code) ?? "ERROR_UNKNOWN",
    component: record.component,
    severity: SEVERITIES[record.severity] ?? "error",
    message: textOf(record),
    boot,
    count,
    context: {
      ...{ number: record.code, count, boot, uptimeUs },
      ...(operation === undefined ? {} : { operation }),
      ...(detail === undefined ? {} : { detail }),
      ...(trace === undefined ? {} : { traceId: hexOf(trace) }),
      ...shownStamp(hlc, stamp),
      ...(before === undefined ? {} : { before: beforeOf(before) }),
    },
  };
}

/** An error record in a sentence. */
export function textOf(record: ErrorRecord): string {
  const code = errorCodeOf(record.code);
  const where =
    record.operation === undefined ? record.component : `${record.component} in ${record.operation}`;
  if (record.code === RESTARTED) return `${record.component}: ${restartOf(record)}`;
  const help = code === undefined ? `error ${record.code}` : ERRORS[code].help;
  if (record.detail === undefined) return `${where}: ${help}`;
  const trap = code === "APP_TRAP" ? trapDetailText(record.detail) : undefined;
  const callback = record.operation === undefined ? "" : ` in its ${record.operation} callback`;
  if (trap !== undefined) return `The app had a runtime error (${trap})${callback}.`;
  return `${where}: ${help} (${detailText(code, record.detail)})`;
}

/** Explains the details that the system firmware defines. An app's own detail stays a number. */
function detailText(code: ErrorCode | undefined, detail: number): string {
  switch (code) {
    case "APP_TRAP":
      return trapDetailText(detail) ?? `${detail}`;
    case "APP_ISOLATED":
      // A small number counts the board's crashes. Otherwise the detail is that of the last trap.
      if (detail > 0 && detail <= CRASH_COUNT_MAX) return `the board crashed ${detail} times in a row`;
      return `last error: ${trapDetailText(detail) ?? detail}`;
    case "BOARD_PANIC":
      return `0x${detail.toString(16)}`;
    case "CAPABILITY_DENIED":
      return Object.entries(CAPABILITIES).find(([, bit]) => bit === detail)?.[0] ?? `${detail}`;
    case "OUTPUT_TRIPPED":
      return `pin ${detail}`;
    default:
      return `${detail}`;
  }
}

function restartOf({ detail, count, before = [] }: ErrorRecord): string {
  const reason = RESET_REASONS[detail ?? 0] ?? `reason ${detail}`;
  const crashes = count > 1 ? `, crash ${count} in a row` : "";
  return `The board restarted (${reason}${crashes})${before.length === 0 ? "." : `; before: ${beforeOf(before)}.`}`;
}

/** The crash log in a line, newest first. */
function beforeOf(before: NonNullable<ErrorRecord["before"]>): string {
  return before
    .map(({ code, component, count, uptimeUs, detail }) => {
      const when = uptimeUs === 0 ? "" : ` at ${(uptimeUs / 1e6).toFixed(1)} s`;
      const more = detail === 0 ? "" : ` (${detailText(errorCodeOf(code), detail)})`;
      return `${errorCodeOf(code) ?? code} in ${component || "?"}${when}, ${count} in all${more}`;
    })
    .join("; ");
}
