/** docs/reference/errors.md: every code of protocols/table.ts, with the HTTP status that it answers with. */
import { statusOf } from "../../host/api/error-status.ts";
import { CATEGORIES, ERRORS, type ErrorCode, type ErrorRow } from "../../protocols/table.ts";
import { code, page, prose, table } from "./markdown.ts";

const INTRO =
  "Programs should match on an error's code, which never changes its meaning. The first digit of an error's number is its category. The column `recovery` is the default [recovery strategy](../library/policies.md#escalate-recovery). [Troubleshooting](../guides/monitoring.md#read-an-error-message) explains the parts of an error message.";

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
      { title: "meaning and remedy", of: ([, row]: (typeof rows)[number]) => prose(row.help) },
    ];
    return `## ${index + 1}xx ${category}\n\n${table(rows, columns)}`;
  });
  return page("protocols/table.ts", "Error codes", [INTRO, ...sections]);
}
