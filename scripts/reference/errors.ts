/** docs/reference/errors.md: every code of protocols/table.ts, with the HTTP status that it answers with. */
import { statusOf } from "../../host/api/error-status.ts";
import { CATEGORIES, ERRORS, type ErrorCode, type ErrorRow } from "../../protocols/table.ts";
import { code, page, prose, table } from "./markdown.ts";

const INTRO = `Programs match on the code, which is never used again for something else; a number's hundred is its category. \`recovery\` is what to do by default ([the
ladder](../library/policies.md#recovery)). How to read an error, and what travels of it: [operate](../guides/service.md#read-an-error).`;

export function errorPage(): string {
  const sections = CATEGORIES.map((category, index) => {
    const rows = (Object.entries(ERRORS) as [ErrorCode, ErrorRow][])
      .filter(([, row]) => row.category === category)
      .sort(([, one], [, other]) => one.number - other.number);
    const columns = [
      { title: "code", of: ([name]: (typeof rows)[number]) => code(name) },
      { title: "number", of: ([, row]: (typeof rows)[number]) => String(row.number) },
      { title: "severity", of: ([, row]: (typeof rows)[number]) => row.severity },
      { title: "recovery", of: ([, row]: (typeof rows)[number]) => row.recovery },
      { title: "HTTP", of: ([name]: (typeof rows)[number]) => String(statusOf(name)) },
      { title: "what happened, what to do", of: ([, row]: (typeof rows)[number]) => prose(row.help) },
    ];
    return `## ${index + 1}xx ${category}\n\n${table(rows, columns)}`;
  });
  return page("protocols/table.ts", "Error codes", [INTRO, ...sections]);
}
