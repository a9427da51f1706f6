/** Reads single keys of a fleet.yaml that has a mistake somewhere, so that rights can still be taken away. */
import { parseDocument } from "yaml";

/** Returns the unchecked value of a key at the top level, or undefined. */
export function salvageKey(text: string, key: string): unknown {
  const lines = text.split("\n");
  const start = lines.findLastIndex((line) => line.startsWith(`${key}:`));
  const end = lines.findIndex((line, at) => at > start && /^\w/.test(line));
  // An open quote or bracket can swallow the rest of a file, so the key is first read by itself.
  const own = start < 0 ? [] : [lines.slice(start, end < 0 ? undefined : end).join("\n")];
  for (const part of [...own, text])
    try {
      return Object(parseDocument(part, { logLevel: "silent" }).toJS())[key];
    } catch {
      // The value may use an anchor that is elsewhere in the file.
    }
  return undefined;
}
