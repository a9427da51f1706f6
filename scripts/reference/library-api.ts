/** docs/reference/policies.md and library.md: what programs import, with every option. */
import { allOf, type Entry, entryTable } from "./exported-names.ts";
import { code, page } from "./markdown.ts";

const POLICY_INTRO =
  "These are the exports of `tardigrade/policy` and `tardigrade-core/policy`. [The guide](../library/policies.md) helps you to choose a policy. A `?` marks an optional argument or field.";
const LIBRARY_INTRO =
  "These are the exports of the [library's](../library/README.md) entry points that have no reference page of their own. A `?` marks an optional argument or field.";
const OTHERS = ["stats", "trace", "clock", "hash", "replica", "cluster", "sim"] as const;
/** Each of these has a guide of the same name in docs/library, and too few exports for a page of its own. */
const WITH_GUIDES = ["channels", "stm", "tasks", "locks", "services", "opentelemetry"] as const;
/** Every entry point has them. */
export const COMMON = ["TardigradeError", "isTardigradeError"];

export function policyPage(): string {
  const tables = tablesOf("policy", new Set(COMMON));
  return page("host/exports/policy.ts", "Policies: every option", [POLICY_INTRO, ...tables]);
}

export function libraryPage(): string {
  const told = new Set(COMMON);
  const sections = OTHERS.flatMap((name) => [`## ${code(`tardigrade/${name}`)}`, ...tablesOf(name, told)]);
  const guided = WITH_GUIDES.flatMap((name) => [
    `## ${code(`tardigrade/${name}`)}`,
    `[The guide](../library/${name}.md) explains how to use these exports.`,
    ...tablesOf(name, new Set(COMMON)),
  ]);
  return page("host/exports", "Library: every option", [LIBRARY_INTRO, ...sections, ...guided]);
}

/** What is called, then the types. Adds to `told`, and leaves out what is there. */
export function tablesOf(name: string, told: Set<string>): readonly string[] {
  const entries = allOf(`host/exports/${name}.ts`).filter((entry) => !told.has(entry.name));
  for (const entry of entries) told.add(entry.name);
  const isType = ({ name: type }: Entry) => /^[A-Z][a-z]/.test(type);
  const called = entries.filter((entry) => !isType(entry));
  return [called, entries.filter(isType)].filter(({ length }) => length > 0).map(entryTable);
}
