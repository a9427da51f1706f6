/** Reads the passwords of virtual boards from a file with the output of `tardi device add ID --json`. */
import { readFile } from "node:fs/promises";
import { TardigradeError } from "../../../../protocols/error.ts";
import { savedText } from "../../../../protocols/saved-text.ts";

interface Login {
  readonly username: string;
  readonly password: string;
}

/** Returns a log-in for each id. A later entry replaces an earlier one. Throws ARGUMENT. */
export async function readLogins(file: string, ids: readonly string[]): Promise<ReadonlyMap<string, Login>> {
  const logins = new Map<string, Login>();
  for (const entry of savedText(await readFile(file), { name: file }).match(/\{[^{}]*\}/g) ?? []) {
    const { username, password } = parseEntry(entry);
    if (typeof username === "string" && typeof password === "string")
      logins.set(username, { username, password });
  }
  const missing = ids.find((id) => !logins.has(id));
  if (missing === undefined) return logins;
  throw new TardigradeError(
    "ARGUMENT",
    `${file} has no log-in for ${missing}. Append the output of \`tardi device add ${missing} --json\` to it.`,
  );
}

function parseEntry(text: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message could quote a password. The board is reported as missing instead.
    return {};
  }
}
