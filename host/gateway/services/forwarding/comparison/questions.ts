/**
 * What a site asks a fleet server in order to compare their data. A question is a message of the type
 * `compare` in an ordinary batch, and its answer comes with that batch's confirmation. So it needs no further
 * topic, and any instance of the server can answer. Asking twice does no harm.
 */
import { type Static, Type } from "typebox";

/** No list in a question or an answer is longer. */
export const LIST_MAX = 1000;
/** One question adds at most this many readings. */
export const ADDED_MAX = 20_000;
/**
 * The server's roll-ups leave larger values out, so they are not compared. Nor are NaN and the infinities.
 */
export const VALUE_MAX = 1e290;

const Time = Type.Number({ minimum: 0, maximum: 1e14 });
const Text = Type.String({ maxLength: 4096 });
const Count = Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1 });
const limit = Type.Integer({ minimum: 1, maximum: LIST_MAX });
const series = { device: Type.String({ pattern: "^[a-z0-9][a-z0-9-]{0,30}$" }), metric: Text };
const listed = { maxItems: LIST_MAX };

export const ClockRevision = Type.Object({
  id: Type.Integer({ minimum: 0, maximum: 2 ** 32 }),
  revision: Type.Integer({ minimum: 0, maximum: 2 ** 30 }),
  correctionMs: Type.Number({ minimum: -9e13, maximum: 9e13 }),
});

export const ReplacedRange = Type.Object({ fromMs: Time, toMs: Time, version: Type.Number() });

export const QUESTIONS = {
  begin: Type.Object({}),
  /** The log has been sent again up to the position `next`, or completely if that is absent. */
  resent: Type.Object({ epoch: Text, next: Type.Optional(Text) }),
  devices: Type.Object({ after: Text, limit }),
  alerts: Type.Object({ skip: Type.Integer({ minimum: 0, maximum: 1e6 }), limit }),
  /** Ends an alert that the site no longer knows. */
  forget: Type.Object({ id: Text, raisedMs: Type.Number({ minimum: -1e13, maximum: 1e14 }) }),
  replaced: Type.Object({ ...series, ranges: Type.Array(ReplacedRange, listed) }),
  totals: Type.Object({ series: Type.Array(Type.Object(series), listed), fromMs: Time, toMs: Time }),
  hours: Type.Object({ ...series, fromMs: Time, limit }),
  points: Type.Object({ ...series, hourMs: Time, skip: Type.Integer({ minimum: 0, maximum: 1e9 }), limit }),
  /** Each point is a time, a value, and how many such readings the site has. They all lie in one hour. */
  add: Type.Object({
    ...series,
    unit: Text,
    clock: Type.Optional(ClockRevision),
    isTimeEstimated: Type.Boolean(),
    /** The highest version among the replacements of the series that the site knows. */
    version: Type.Optional(Type.Number()),
    points: Type.Array(Type.Tuple([Time, Type.Number(), Count]), { ...listed, minItems: 1 }),
  }),
  /** Replaces the gaps in a span. Each is an hour, and the number of its readings that cannot be repaired. */
  gaps: Type.Object({
    ...series,
    fromMs: Time,
    toMs: Time,
    gaps: Type.Array(Type.Tuple([Time, Count]), listed),
  }),
  done: Type.Object({ epoch: Text, untilMs: Time, position: Type.Optional(Text) }),
};

export type Step = keyof typeof QUESTIONS;
export type Question<S extends Step> = Static<(typeof QUESTIONS)[S]>;
export type Gap = [hourMs: number, readings: number];

export interface Answers {
  readonly begin: {
    readonly epoch: string;
    /** The server no longer recognises the messages from before this time. */
    readonly keptMs: number;
    /** The first hour that can be compared. */
    readonly sinceMs: number;
    /** The time up to which the last round has compared, or 0. */
    readonly comparedMs: number;
    /** The raw readings are in another store, so only whole hours can be compared. */
    readonly isByHour: boolean;
    /** The position from which the database may have lost messages. An empty one is the log's start. */
    readonly resendFrom: string | null;
    /** A server that does not say so is too old for a comparison of readings. */
    readonly takesEdits?: boolean;
  };
  readonly resent: null;
  /** Those that are not removed, in the order of their ids. */
  readonly devices: readonly (readonly [device: string, presence: string])[];
  /** Those that are open. */
  readonly alerts: readonly Question<"forget">[];
  readonly forget: null;
  /** The parts of the ranges that the server has not replaced. */
  readonly replaced: Question<"replaced">["ranges"];
  /** It is null while the server is still moving readings to their corrected times. */
  readonly totals: readonly (readonly [count: number, sum: number, hasGaps: boolean])[] | null;
  readonly hours: readonly (readonly [hourMs: number, count: number, sum: number])[];
  /** It is null if the database does not have all of the hour's raw readings. */
  readonly points: readonly (readonly [timeMs: number, value: number])[] | null;
  /** The number of readings that were added. */
  readonly add: number;
  /** The part of the gaps that was not known before. */
  readonly gaps: readonly Gap[];
  readonly done: null;
}
