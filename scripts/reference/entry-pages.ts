/** The reference pages of the larger entry points, which have a guide of the same name in docs/library. */
import { COMMON, tablesOf } from "./library-api.ts";
import { code, page } from "./markdown.ts";

const ENTRIES = ["lockfree", "actors", "insight", "transactions", "gossip", "replication"];

export function virtualPage(): string {
  const intro =
    "These exports run virtual boards in a program of your own. For the tests of an app, [`tardigrade/testing`](testing.md) is simpler, and it has the simulated parts. A `?` marks an optional argument or field.";
  return page("host/exports/virtual.ts", code("tardigrade/virtual"), [
    intro,
    ...tablesOf("virtual", new Set(COMMON)),
  ]);
}

export function entryPages(): readonly (readonly [string, string])[] {
  return ENTRIES.map((name) => {
    const intro = `These are the exports of this entry point. [The guide](../library/${name}.md) explains how to use them. A \`?\` marks an optional argument or field.`;
    const parts = [intro, ...tablesOf(name, new Set(COMMON))];
    return [`docs/reference/${name}.md`, page(`host/exports/${name}.ts`, code(`tardigrade/${name}`), parts)];
  });
}
