/**
 * Versions up to 0.2.0 ignored the fields of an MQTT request that they did not know. Their clients keep
 * working, unless ignoring a field would make the request do something other than what was meant.
 */
import { meantAsOption } from "../../../../protocols/options.ts";
import type { OperationTable } from "../../../model/operations/operation.ts";
import { findOperation, type Request, requestSchema } from "./requests.ts";

/** The verbs that ignored unknown fields. Do not add to them: every other verb has always refused those. */
const TOLERANT_VERBS: ReadonlySet<string> = new Set(
  `alert/acknowledge alerts causes command config/apply config/step device device/at device/health
  device/note device/remove device/rename devices enrolment enrolment/code enrolment/decide errors firmware
  forecast health health/history history info logs oddities outlook receivers/test recovery recovery/set
  release/add release/part rollout/steer shadow/get shadow/set silence/add silence/end silences topology
  trace traces tunings`.split(/\s+/),
);
/** Many JSON libraries write null for a value that was not set. */
const UNSET_BY_NULL = ["args", "ifVersion", "fromMs", "offset", "traceparent", "type"];
const ENVELOPE = ["transaction", "forwarded"];
/** Without these, a command would run with its defaults, or a trial would take effect. */
const INSTRUCTION = /^(arguments?|params?|parameters?|dry_?run)$/i;
/** Without these, a request that names no single target would apply to more than was meant. */
const SELECTOR = /^(devices?|tags?|place|code)$/;
/** More or longer unknown names are refused, which limits the search for misspellings. */
const IGNORED_MAX = 32;
const NAME_CHARS_MAX = 64;

export interface Tolerated {
  readonly request: Request;
  /** The names of the unknown fields that were removed. */
  readonly ignored: readonly string[];
}

/** Removes what is harmless. The rest stays, so that the check against the schema refuses it. */
export function withoutHarmlessFields(table: OperationTable, verb: string, given: Request): Tolerated {
  const operation = TOLERANT_VERBS.has(verb) ? findOperation(table, verb, given) : undefined;
  if (operation === undefined) return { request: given, ignored: [] };
  const { properties, required = [] } = requestSchema(operation);
  const names = Object.keys(properties);
  const request = { ...given };
  for (const name of [...UNSET_BY_NULL, ...(operation.role === "viewer" ? ["device"] : [])])
    if (request[name] === null) delete request[name];
  if (typeof request.timeoutMs === "string" && /^\d+$/.test(request.timeoutMs))
    request.timeoutMs = Number(request.timeoutMs);

  const unknown = Object.keys(request).filter((key) => !names.includes(key) && !ENVELOPE.includes(key));
  if (unknown.length > IGNORED_MAX || unknown.some(({ length }) => length > NAME_CHARS_MAX))
    return { request, ignored: [] };
  const hasTarget = required.some((name) => name === "id" || name === "device");
  const absent = names.filter((name) => !(name in request));
  const matters = (key: string): boolean =>
    INSTRUCTION.test(key) || (SELECTOR.test(key) && !hasTarget) || meantAsOption(key, absent) !== undefined;
  const ignored = unknown.filter((key) => request[key] === null || !matters(key));
  for (const key of ignored) delete request[key];
  return { request, ignored };
}
