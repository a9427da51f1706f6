/** A secret comes by standard input: arguments stand in the list of processes and in the shell's history. */
import { savedText } from "../../../protocols/saved-text.ts";

/** A longer line is cut where its last piece ends. */
const LINE_BYTES_MAX = 65_536;
const NEWLINE = 0x0a;

export async function firstLine(): Promise<string> {
  for await (const line of inputLines()) return line;
  return "";
}

/** Yields the lines of standard input. Throws FILE_UNREADABLE unless they are UTF-8. */
export async function* inputLines(): AsyncGenerator<string, undefined> {
  const textOf = (line: Buffer): string => savedText(line, { name: "Standard input" }).replace(/\n$/, "");
  let rest = Buffer.alloc(0);
  for await (const piece of process.stdin) {
    rest = Buffer.concat([rest, Buffer.from(piece)]);
    for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
      yield textOf(rest.subarray(0, end));
      rest = rest.subarray(end + 1);
    }
    if (rest.length > LINE_BYTES_MAX) break;
  }
  if (rest.length > 0) yield textOf(rest);
}
