/** The operations of all features in one table, and the types that a client takes from it. */

import type { AsJson, ListedOperation } from "../../model/operations/operation.ts";
import { type OperationTable, verbsOf } from "../../model/operations/operation.ts";
import type { GroupReport, GroupRun } from "../../model/service/groups.ts";
import { DECLARED, type FEATURES } from "./feature-list.ts";

export const OPERATIONS: OperationTable = DECLARED.flatMap(([name, { operations, start, load }]) =>
  operations.map((row) => ({
    ...row,
    feature: start === undefined || load !== undefined ? undefined : name,
  })),
);

type Row = NonNullable<(typeof FEATURES)[keyof typeof FEATURES]["types"]>["operation"];
export type Verb = Row["verb"];

export const VERBS = verbsOf(OPERATIONS) as readonly Verb[];
/** The verbs that change nothing. */
export const READING_VERBS = verbsOf(OPERATIONS.filter(({ role }) => role === "viewer"));
export const ADMIN_VERBS = verbsOf(OPERATIONS.filter(({ role }) => role === "admin"));

/** Returns the role that a request needs. */
export function roleForVerb(verb: string): ListedOperation["role"] {
  if (ADMIN_VERBS.includes(verb)) return "admin";
  return READING_VERBS.includes(verb) ? "viewer" : "operator";
}

type PartsOf<V extends Verb> = Extract<Row, { readonly verb: V }>;

/** The fields of a request. `device` chooses the node that answers a request that has no such field. */
export type InputOf<V extends Verb> = AsJson<PartsOf<V>["input"]> & { readonly device?: string | undefined };

/** The `data` of the response to these fields. */
export type OutputOf<V extends Verb, Input = unknown> = GroupRun extends PartsOf<V>["output"]
  ? Input extends { readonly tag: string }
    ? GroupReport
    : Exclude<PartsOf<V>["output"], GroupRun>
  : V extends "history"
    ? Extract<PartsOf<V>["output"], { readonly points: unknown }>["points"]
    : PartsOf<V>["output"];
