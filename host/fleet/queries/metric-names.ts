/** Finds the names under which a fleet's sites have stored a metric, which differ with their versions. */
import { isSameMetric, mayHaveTwoNames, SHARED_CHARS } from "../../model/metric-names.ts";
import type { Query } from "../storage/database.ts";

/** Returns the given names, and their other forms that any device has. */
export async function withOtherNames(query: Query, given: readonly string[]): Promise<string[]> {
  const starts = given.filter(mayHaveTwoNames).map((name) => name.slice(0, SHARED_CHARS));
  if (starts.length === 0) return [...given];
  const rows = await query<{ metric: string }>(
    `select distinct metric from fleet.latest where left(metric, ${SHARED_CHARS}) = any($1::text[])`,
    [starts],
  );
  const others = rows
    .map(({ metric }) => metric)
    .filter((one) => given.some((name) => isSameMetric(one, name)));
  return [...new Set([...given, ...others])];
}
