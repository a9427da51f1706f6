/** The operations of all features in one table, and the types that a client takes from it. */

import type { AsJson, ListedOperation } from "../../model/operations/operation.ts";
import type { GroupReport, GroupRun } from "../../model/service/groups.ts";
import type { DeclaredFeature } from "../feature-api/declaration.ts";
import * as FEATURES from "./feature-list.ts";

export const OPERATIONS: readonly ListedOperation[] = Object.entries<DeclaredFeature>(FEATURES).flatMap(
  ([name, { operations, start, isBuiltIn }]) =>
    operations.map((row) => ({ ...row, feature: start === undefined || isBuiltIn ? undefined : name })),
);

type Row = NonNullable<(typeof FEATURES)[keyof typeof FEATURES]["types"]>["operation"];
export type Verb = Row["verb"];

const verbsOf = (rows: readonly ListedOperation[]): readonly Verb[] =>
  [...new Set(rows.map(({ mqtt }) => mqtt.verb as Verb))].sort();

export const VERBS = verbsOf(OPERATIONS);
/** The verbs that change nothing. */
export const READING_VERBS = verbsOf(OPERATIONS.filter(({ role }) => role === "viewer"));
export const ADMIN_VERBS = verbsOf(OPERATIONS.filter(({ role }) => role === "admin"));

/** Returns the role that a request needs. */
export function roleForVerb(verb: string): ListedOperation["role"] {
  if (ADMIN_VERBS.includes(verb as Verb)) return "admin";
  return READING_VERBS.includes(verb as Verb) ? "viewer" : "operator";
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
