/** Checks what a site has published. docs/reference/uplink.md describes the messages. */
import { hash } from "node:crypto";
import { type Static, type TProperties, Type } from "typebox";
import { Compile } from "typebox/compile";
import {
  ClockRevision,
  QUESTIONS,
  ReplacedRange,
  type Step,
} from "../../gateway/services/forwarding/comparison/questions.ts";
import { parseOutsideJson } from "../../io/outside-json.ts";
import { problemsOf } from "../../model/operations/problems.ts";

export const PAYLOAD_BYTES_MAX = 1024 * 1024;
const BEGINNING_CHARS = 1000;

const Name = Type.String({ maxLength: 256 });
const Text = Type.Optional(Type.String());
const Texts = Type.Optional(Type.Array(Type.String()));
const device = Type.String({ pattern: "^[a-z0-9][a-z0-9-]{0,30}$" });
const timeMs = Type.Number({ minimum: -1e13, maximum: 1e14 });
/** JSON writes NaN as null. */
const value = Type.Union([Type.Number(), Type.Null()]);
const Count = Type.Number({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
const clock = Type.Optional(ClockRevision);
const Figure = Type.Optional(Type.Number());
const listOf = <P extends TProperties>(properties: P) => Type.Optional(Type.Array(Type.Object(properties)));
const object = <P extends TProperties>(properties: P) => Type.Object({ type: Name, ...properties });
const Hours = Type.Array(
  Type.Object({
    lastMs: timeMs,
    last: Type.Number(),
    count: Type.Integer({ minimum: 1 }),
    min: Type.Number(),
    max: Type.Number(),
    sum: Type.Number(),
  }),
);
const Edit = Type.Object({
  ...ReplacedRange.properties,
  metric: Name,
  unit: Name,
  replaces: Type.Boolean(),
  hours: Hours,
  rest: Type.Optional(Hours),
});

const SCHEMAS = {
  telemetry: object({
    id: Name,
    otherId: Type.Optional(Name),
    device,
    clock,
    isTimeEstimated: Type.Optional(Type.Boolean()),
    storedMs: Type.Optional(timeMs),
    edit: Type.Optional(Edit),
    change: Type.Optional(Type.Object({ state: Name, timeMs })),
    readings: Type.Array(Type.Object({ metric: Name, unit: Name, timeMs, value })),
  }),
  status: object({
    device,
    timeMs,
    presence: Name,
    label: Text,
    place: Text,
    app: Text,
    version: Text,
    tags: Texts,
    commands: Texts,
    meanings: listOf({ name: Name, label: Text, above: Figure, below: Figure, wrapsAt: Figure }),
    states: listOf({ name: Name, label: Text, unit: Text }),
    pins: listOf({ pin: Count, mode: Count }),
    corrections: listOf({ metric: Name, kind: Name, timeMs, fromMs: timeMs, toMs: timeMs, value: Figure }),
    values: Type.Optional(Type.Record(Type.String(), Type.Object({ unit: Name, timeMs, value }))),
  }),
  alert: object({
    alert: Type.Object({
      id: Type.String({ maxLength: 512 }),
      severity: Name,
      message: Type.String(),
      summary: Text,
      devices: Texts,
      raisedMs: timeMs,
      clearedMs: Type.Optional(timeMs),
    }),
  }),
  site: object({
    state: Name,
    version: Text,
    devices: Count,
    online: Count,
    backlogBytes: Count,
    requests: Name,
    problems: Texts,
    timeZone: Text,
    log: Text,
  }),
  clock: object({ clocks: Type.Array(ClockRevision, { maxItems: 256 }) }),
  /** The further fields depend on the step. */
  compare: object({ number: Count, step: Type.Enum(Object.keys(QUESTIONS) as Step[]) }),
  /** Every other type, also one of a later version. */
  event: object({ id: Name, otherId: Type.Optional(Name), device, clock, timeMs: Type.Optional(timeMs) }),
};
type Kind = keyof typeof SCHEMAS;
const CHECKS = new Map(Object.entries(SCHEMAS).map(([kind, schema]) => [kind, Compile(schema)]));
const STEP_CHECKS = new Map(Object.entries(QUESTIONS).map(([step, schema]) => [step, Compile(schema)]));

/** A site's messages, by what becomes of them. */
export type Sorted = { readonly [K in Kind]: Static<(typeof SCHEMAS)[K]>[] } & {
  /** It comes from the topic, which the broker guards, and never from the payload. */
  readonly from: string;
  /** The name in the topic, once `from` has been replaced by the id of its site. */
  readonly sentAs?: string;
  readonly rejected: { readonly reason: string; readonly beginning: string }[];
};

/** Never throws. */
export function readPublish(from: string, payload: Buffer): Sorted {
  if (payload.length > PAYLOAD_BYTES_MAX)
    return rejectedWhole(from, payload, `It has more than ${PAYLOAD_BYTES_MAX} bytes.`);
  try {
    const { messages } = Object(parseOutsideJson(payload.toString()));
    if (Array.isArray(messages)) return sortMessages(from, messages);
  } catch {
    // It is set aside below.
  }
  return rejectedWhole(from, payload, "It is not a batch in JSON.");
}

function rejectedWhole(from: string, payload: Buffer, reason: string): Sorted {
  return {
    ...sortMessages(from, []),
    rejected: [{ reason, beginning: payload.toString("utf8", 0, BEGINNING_CHARS) }],
  };
}

export function sortMessages(from: string, messages: readonly unknown[]): Sorted {
  const sorted: Sorted = {
    from,
    telemetry: [],
    status: [],
    alert: [],
    site: [],
    clock: [],
    compare: [],
    event: [],
    rejected: [],
  };
  for (const message of messages) {
    const { type, step } = Object(message);
    const kind: Kind = CHECKS.has(type) ? type : "event";
    const checks = [CHECKS.get(kind), kind === "compare" ? STEP_CHECKS.get(step) : undefined];
    const failed = checks.find((check) => check?.Check(message) === false);
    if (failed === undefined) (sorted[kind] as unknown[]).push(message);
    else {
      // Explaining is slow, and a publish may hold a great many.
      const reason =
        sorted.rejected.length < 10 ? problemsOf(failed.Type(), message, "message") : "It is not valid.";
      sorted.rejected.push({ reason, beginning: beginningOf(message) });
    }
  }
  return sorted;
}

/** Divides messages that the database has refused into two halves, or rejects the only one. */
export function narrowDown(sorted: Sorted, reason: string): Sorted[] {
  const { from, rejected } = sorted;
  const messages = (Object.keys(SCHEMAS) as Kind[]).flatMap((kind): unknown[] => sorted[kind]);
  if (messages.length === 0) return [];
  if (messages.length === 1)
    return [
      { ...sortMessages(from, []), rejected: [...rejected, { reason, beginning: beginningOf(messages[0]) }] },
    ];
  const second = messages.splice(Math.ceil(messages.length / 2));
  return [{ ...sortMessages(from, messages), rejected }, sortMessages(from, second)];
}

function beginningOf(message: unknown): string {
  try {
    return JSON.stringify(message).slice(0, BEGINNING_CHARS);
  } catch {
    return "It is nested too deeply to be shown.";
  }
}

/** A series' number follows from its name, so a restore cannot change it. */
export function seriesOf(site: string, deviceId: string, metric: string): string {
  return String(
    BigInt.asIntN(64, BigInt(`0x${hash("sha256", `${site}/${deviceId}/${metric}`).slice(0, 16)}`)),
  );
}

/** Hashing would be a quarter of the work for a reading. This is by site, metric and device. */
const numbers = new Map<string, Map<string, Map<string, string>>>();
/** Beyond it, further series are hashed each time. */
const NUMBERS_BYTES_MAX = 36 * 2 ** 20;
const [NUMBER_BYTES, MAP_BYTES] = [90, 800];
let numbersBytes = 0;

export function cachedSeriesOf(site: string, deviceId: string, metric: string): string {
  const known = numbers.get(site)?.get(metric)?.get(deviceId);
  const series = known ?? seriesOf(site, deviceId, metric);
  if (known !== undefined || numbersBytes > NUMBERS_BYTES_MAX) return series;
  const ofSite = numbers.get(site) ?? new Map<string, Map<string, string>>();
  numbersBytes += NUMBER_BYTES + (ofSite.has(metric) ? 0 : MAP_BYTES);
  numbers.set(site, ofSite.set(metric, (ofSite.get(metric) ?? new Map()).set(deviceId, series)));
  return series;
}

/** Returns the words by which a search finds a text. */
export function wordsOf(text: string): string[] {
  return [
    ...new Set(
      text
        .normalize("NFKC")
        .toLowerCase()
        .match(/[\p{L}\p{M}\p{N}]{1,64}/gu),
    ),
  ];
}
