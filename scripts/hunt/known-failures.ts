/**
 * Tells a known failure from a new one, by the table in test/known-failures.md.
 *
 * One piece plays many seeds, and one seed can go wrong in several ways. So neither a file nor a test counts as
 * known. Each line of each error must match a row of that file, and a single other line makes the piece's failure new.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../run-steps.ts";

export const KNOWN_FAILURES = "test/known-failures.md";

export interface KnownFailure {
  /** The test file that reports it. */
  readonly path: string;
  /** Each matches a whole line of an error's message. */
  readonly messages: readonly RegExp[];
  readonly cause: string;
}

export interface Verdict {
  readonly isKnown: boolean;
  /** The causes of the known lines, and the new lines themselves. */
  readonly causes: readonly string[];
  readonly newLines: readonly string[];
}

/** A heading names a test file in backticks. A row below it has a command, messages in backticks, and a cause. */
export function readKnownFailures(
  page: string = readFileSync(join(ROOT, KNOWN_FAILURES), "utf8"),
): readonly KnownFailure[] {
  return page.split(/^## /m).flatMap((section) => {
    const path = /^`(.+?)`/.exec(section)?.[1];
    if (path === undefined) return [];
    return (section.match(/^\| `.*/gm) ?? []).map((row) => {
      const [, , cell = "", cause = ""] = row.split("|").map((text) => text.trim());
      const messages = Array.from(cell.matchAll(/`(.+?)`/g), ([, text = ""]) => patternOf(text));
      if (messages.length === 0 || cause === "")
        throw new Error(
          `A row of ${KNOWN_FAILURES} needs a command, a message in backticks and a cause: ${row}`,
        );
      return { path, messages, cause };
    });
  });
}

/** `errors` has the message of each error. A piece that has failed without one has crashed, which is new. */
export function judgeFailure(
  path: string,
  errors: readonly string[],
  known: readonly KnownFailure[],
): Verdict {
  const causes = new Set<string>();
  const newLines: string[] = [];
  for (const line of errors.flatMap((message) => message.trim().split(/\n+/))) {
    const row = known.find((one) => one.path === path && one.messages.some((pattern) => pattern.test(line)));
    if (row === undefined) newLines.push(line);
    else causes.add(row.cause);
  }
  return { isKnown: errors.length > 0 && newLines.length === 0, causes: [...causes], newLines };
}

/** An asterisk stands for one word, such as a seed, a time or a device's name. */
function patternOf(message: string): RegExp {
  return new RegExp(`^${message.replace(/[^\w\s*]/g, "\\$&").replaceAll("*", "\\S+")}$`);
}
