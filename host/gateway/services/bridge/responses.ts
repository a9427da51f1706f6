/** What requests have in common, whether they come from the site's own broker or down the uplink. */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { wireErrorJson } from "../../../../protocols/error-json.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { type AuditEntry, auditOf } from "../../../access/audit.ts";
import { groupOutcome } from "../../../model/group-report.ts";
import type { ListedOperation } from "../../../model/operations/operation.ts";
import type { GroupReport } from "../../../model/service/groups.ts";
import type { Request } from "./requests.ts";

export const VERB_PATTERN = /^[a-z]+(\/[a-z]+)?$/;

export interface Response {
  readonly status: "ok" | "error" | "progress" | "part";
  readonly transaction: unknown;
  readonly [field: string]: unknown;
}

export function okResponse({ mqtt }: ListedOperation, transaction: unknown, output: unknown): Response {
  if (mqtt.data === undefined) return { status: "ok", transaction, data: output };
  const { [mqtt.data]: data, ...beside } = output as Request;
  return { status: "ok", transaction, data, ...beside };
}

export function errorResponse(transaction: unknown, error: unknown): Response {
  // A bug's message may hold anything: others are told only that there is one.
  const told =
    isTardigradeError(error) && error.code !== "INTERNAL"
      ? error
      : new TardigradeError("INTERNAL", ERRORS.INTERNAL.help);
  return { status: "error", transaction, error: wireErrorJson(told) };
}

/** Returns how an operation that did not throw has ended, for the audit log. */
export function outcomeOf(operation: ListedOperation, output: unknown): string {
  return operation.isForGroup ? groupOutcome(output as GroupReport) : (operation.outcome?.(output) ?? "ok");
}

export function auditEntryOf(
  caller: Parameters<typeof auditOf>[0],
  verb: string,
  request: Request,
): Omit<AuditEntry, "timeMs" | "outcome"> {
  const { transaction: _transaction, forwarded: _forwarded, tag, device, ...args } = request;
  const textOf = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));
  const target = device ?? (tag === undefined ? "" : `tag:${textOf(tag)}`);
  const what = typeof args.name === "string" ? `${verb} ${args.name}` : verb;
  return { ...auditOf(caller, what, textOf(target)), args };
}
