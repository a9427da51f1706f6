/**
 * Reads a request on `bridge/request/<verb>`, and checks it against its operation's schema.
 *
 * The nodes of a site send each other requests, also during an upgrade, and an unknown field is refused.
 * A node may therefore send a new field only once every node knows it.
 */
import { type TObject, Type } from "typebox";
import { Value } from "typebox/value";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import type { Delivery } from "../../../io/seams.ts";
import { type ListedOperation, type OperationTable, verbsOf } from "../../../model/operations/operation.ts";
import { problemsOf } from "../../../model/operations/problems.ts";
import { fields, OptionalWord } from "../../../model/operations/schema-parts.ts";
import { parseObject } from "../../../model/outside-values.ts";
import type { Forwarded } from "../../feature-api/dispatcher.ts";

export const REQUEST_BYTES_MAX = 16_384;

/** The audit log cuts long names, and the mark after this one must survive that. */
const UNVERIFIED_CHARS_MAX = 64;

/** In these fields null selects the default, because many JSON libraries write it for a value that is not set. */
const NULL_IS_DEFAULT = ["args", "ifVersion", "fromMs", "toMs", "limit", "level", "timeoutMs"];

export type Request = Readonly<Record<string, unknown>>;

const Name = Type.String({ maxLength: 256 });
const ForwardedField = Type.Object({
  by: Name,
  from: Type.Optional(Name),
  node: Name,
  untilMs: Type.Number(),
});

/** Reads a request's JSON. Throws PAYLOAD_OVERSIZE or REQUEST_INVALID. */
export function parse(payload: Uint8Array): Request {
  if (payload.length > REQUEST_BYTES_MAX) {
    throw new TardigradeError("PAYLOAD_OVERSIZE", `A request can have at most ${REQUEST_BYTES_MAX} bytes.`);
  }
  if (payload.length === 0) return {};
  return parseObject(payload, "A request");
}

/** Returns the operation that a request is for, or undefined if the verb is unknown. */
export function findOperation(
  table: OperationTable,
  verb: string,
  request: Request,
): ListedOperation | undefined {
  const rows = table.filter(({ mqtt }) => mqtt.verb === verb);
  return rows.find(({ isForGroup = false }) => isForGroup === "tag" in request) ?? rows[0];
}

/** A request that only reads may name a device, so that the node that owns the device answers. */
export function requestSchema({ role, input }: ListedOperation): TObject {
  return role === "viewer" ? fields({ device: OptionalWord, ...input.properties }) : input;
}

/** Returns the operation and its input. Throws REQUEST_UNKNOWN or REQUEST_INVALID. */
export function checkedRequest(
  table: OperationTable,
  verb: string,
  request: Request,
): { readonly operation: ListedOperation; readonly input: Request } {
  const operation = findOperation(table, verb, request);
  if (operation === undefined)
    throw new TardigradeError(
      "REQUEST_UNKNOWN",
      `There is no request "${verb}". The requests are: ${verbsOf(table).join(", ")}.`,
    );
  const { transaction: _transaction, forwarded: _forwarded, ...given }: Record<string, unknown> = request;
  for (const name of NULL_IS_DEFAULT) if (given[name] === null) delete given[name];
  const schema = requestSchema(operation);
  if (operation.isForGroup) mustFitGroup(table, operation, given);
  if (!Value.Check(schema, given)) {
    const message = `${problemsOf(schema, given, "request")}. The fields of ${verb} are: ${fieldsText(table, verb)}.`;
    throw requestError(message);
  }
  const { device: _device, ...withoutDevice } = given;
  const input = "device" in operation.input.properties ? given : withoutDevice;
  return { operation, input: operation.mqtt.limit?.(input) ?? input };
}

/**
 * Returns who asked the node that has passed the request on, or undefined for a client's own request.
 * Throws FORBIDDEN or REQUEST_INVALID.
 */
export function forwardedBy({ forwarded }: Request, delivery: Delivery): Forwarded | undefined {
  if (forwarded === undefined) return undefined;
  // The embedded broker names the sender of every message that does not come from a node.
  if (delivery.sender !== undefined)
    throw new TardigradeError("FORBIDDEN", 'Only the nodes of a site may send the field "forwarded".');
  if (!Value.Check(ForwardedField, forwarded))
    throw requestError(problemsOf(ForwardedField, forwarded, "request/forwarded"));
  // An external broker names no sender, so any of its clients could have written this.
  return delivery.storeAt === "elsewhere"
    ? forwarded
    : { ...forwarded, by: `${forwarded.by.slice(0, UNVERIFIED_CHARS_MAX)} (unverified)` };
}

/** Refuses the fields that the verb has only for a single device. */
function mustFitGroup(table: OperationTable, { mqtt, input }: ListedOperation, given: Request): void {
  const single = findOperation(table, mqtt.verb, {})?.input.properties ?? {};
  const field = Object.keys(given).find((name) => Object.hasOwn(single, name) && !(name in input.properties));
  if (field === undefined || typeof given.tag !== "string") return;
  throw requestError(
    field === "device"
      ? 'Give either "device", for one device, or "tag", for a group.'
      : `"${field}" works only with "device", and not for the devices of a tag.`,
  );
}

function fieldsText(table: OperationTable, verb: string): string {
  const rows = table.filter(({ mqtt }) => mqtt.verb === verb);
  const names = new Set(rows.flatMap((row) => Object.keys(requestSchema(row).properties)));
  const targets = ["device", "tag"].filter((name) => names.has(name));
  return [...new Set([...targets, ...names, "transaction"])].join(", ");
}
