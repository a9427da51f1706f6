/**
 * The fields of each request on `bridge/request/<verb>`. A field of the wrong type and an unknown field are
 * refused, because a request that is carried out without them does something else than was meant.
 *
 * The nodes of a site send each other `command`, `shadow/set` and `config/step`, also during an upgrade. A
 * node may therefore send a new field only once every node of the site knows it.
 */
import { type Static, type TObject, type TProperties, Type } from "typebox";
import { Value } from "typebox/value";
import { TardigradeError } from "../../../protocols/error.ts";
import { VERBS, type Verb } from "../bridge-verbs.ts";
import { LEVELS, type Level } from "../log-search.ts";
import { problemsOf } from "../operations/problems.ts";
import { Count, closed, oneOf } from "../operations/schema-parts.ts";
import { parseObject } from "../outside-values.ts";
import {
  Acknowledgement,
  Decision,
  DevicePatch,
  NewRollout,
  NewSilence,
  RecoveryPatch,
  Steer,
} from "../requests/bodies.ts";

export const REQUEST_BYTES_MAX = 16_384;

const Text = Type.String({ minLength: 1, maxLength: 128 });
const OptionalText = Type.Optional(Text);
const Amount = Type.Number({ minimum: 0 });
/** Null stands for the default, as many JSON libraries write a value that was not set. */
const OptionalAmount = Type.Optional(Type.Unsafe<number | null>({ type: ["number", "null"], minimum: 0 }));
/** The shadow or the command checks the names and values, and has error codes of its own. */
const NamedValues = Type.Unsafe<Readonly<Record<string, boolean | number | string>>>({ type: "object" });

const fields = <T extends TProperties>(properties: T) => Type.Object(properties, closed);
/** A request that only reads may name a device, so that the node that owns the device answers. */
const query = <T extends TProperties>(properties: T) => fields({ device: OptionalText, ...properties });
const OfDevice = fields({ device: Text });
const DEVICE_OR_TAG = { device: OptionalText, tag: OptionalText };

export const VERB_SCHEMAS = {
  health: query({}),
  "health/history": query({}),
  "device/health": OfDevice,
  recovery: query({}),
  "recovery/set": fields({ ...RecoveryPatch.properties, device: OptionalText }),
  info: query({}),
  devices: query({}),
  device: OfDevice,
  "device/at": fields({ device: Text, timeMs: Amount }),
  "device/note": fields({ device: Text, ...DevicePatch.properties }),
  "device/rename": fields({ device: Text, label: Type.String({ maxLength: 128 }) }),
  "device/remove": OfDevice,
  history: fields({
    device: Text,
    metric: Text,
    fromMs: OptionalAmount,
    toMs: OptionalAmount,
    resolution: Type.Optional(oneOf(["raw", "minute", "hour"])),
    limit: OptionalAmount,
  }),
  logs: query({
    text: OptionalText,
    level: Type.Optional(Type.Unsafe<Level | null>({ enum: [...LEVELS, null] })),
    fromMs: OptionalAmount,
    toMs: OptionalAmount,
    limit: OptionalAmount,
    before: OptionalText,
  }),
  traces: query({}),
  trace: query({ id: Text }),
  topology: query({}),
  causes: query({ alert: Text }),
  outlook: query({}),
  forecast: fields({
    device: Text,
    metric: Text,
    above: Type.Optional(Type.Number()),
    below: Type.Optional(Type.Number()),
  }),
  oddities: query({}),
  tunings: query({}),
  "shadow/get": OfDevice,
  "shadow/set": fields({ ...DEVICE_OR_TAG, desired: NamedValues, ifVersion: Type.Optional(Count) }),
  "config/apply": fields({ tag: Text, desired: NamedValues, id: OptionalText }),
  "config/step": fields({ device: Text, id: Text }),
  command: fields({
    ...DEVICE_OR_TAG,
    name: Text,
    args: Type.Optional(NamedValues),
    timeoutMs: OptionalAmount,
    idempotencyKey: OptionalText,
  }),
  errors: query({}),
  alerts: query({}),
  "alert/acknowledge": Acknowledgement,
  silences: query({}),
  "silence/add": NewSilence,
  "silence/end": fields({ id: Text }),
  "receivers/test": fields({}),
  firmware: query({}),
  "release/part": fields({ upload: Text, offset: OptionalAmount, base64: Type.String() }),
  "release/add": fields({ upload: Text }),
  "rollout/start": NewRollout,
  "rollout/steer": fields({ id: Count, ...Steer.properties }),
  enrolment: query({}),
  "enrolment/decide": Decision,
  "enrolment/code": fields({ digest: Text }),
} satisfies Record<Verb, TObject>;

export type Request = Readonly<Record<string, unknown>>;
export type FieldsOf<V extends Verb> = Static<(typeof VERB_SCHEMAS)[V]>;
export type CheckedRequest = { [V in Verb]: { readonly verb: V; readonly fields: FieldsOf<V> } }[Verb];

/** Reads a request's JSON. Throws PAYLOAD_OVERSIZE or REQUEST_INVALID. */
export function parse(payload: Uint8Array): Request {
  if (payload.length > REQUEST_BYTES_MAX) {
    throw new TardigradeError("PAYLOAD_OVERSIZE", `A request can have at most ${REQUEST_BYTES_MAX} bytes.`);
  }
  if (payload.length === 0) return {};
  return parseObject(payload, "A request");
}

/** Checks a request against its verb's schema. Throws REQUEST_UNKNOWN or REQUEST_INVALID. */
export function checkedRequest(name: string, request: Request): CheckedRequest {
  const verb = VERBS.find((known) => known === name);
  if (verb === undefined)
    throw new TardigradeError(
      "REQUEST_UNKNOWN",
      `There is no request "${name}". The requests are: ${VERBS.join(", ")}.`,
    );
  const { transaction: _transaction, ...given } = request;
  const schema: TObject = VERB_SCHEMAS[verb];
  if (Value.Check(schema, given)) return { verb, fields: given } as CheckedRequest;
  const known = [...Object.keys(schema.properties), "transaction"].join(", ");
  const message = `${problemsOf(schema, given, "request")}. The fields of ${verb} are: ${known}.`;
  throw new TardigradeError("REQUEST_INVALID", message);
}
