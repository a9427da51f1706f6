/** The place of a value in a YAML file, and how a message shows it. */
import { withoutSecrets } from "./secrets.ts";

export type Path = readonly (string | number)[];

export function dotted(path: Path): string {
  let text = "";
  for (const part of path) {
    if (typeof part === "number") text += `[${part}]`;
    else text += text === "" ? shown(part) : `.${shown(part)}`;
  }
  return text;
}

/** Prepares a key or value of the file for a message: without secrets, and not too long. */
export function shown(given: string): string {
  const text = withoutSecrets(given);
  return text.length <= 60 ? text : `${text.slice(0, 60)}…`;
}
