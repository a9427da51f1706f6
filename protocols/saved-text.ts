/** Reads the text files that people save. They must be UTF-8, with or without a byte-order mark. */
import { TardigradeError } from "./error.ts";

/** UTF-16 without a mark can be valid UTF-8, but it then has a NUL beside each Latin letter and digit. */
export const UTF16_NULS: RegExp = /\0[^\0]\0/;

/** Returns the text with `\n` between its lines. Throws FILE_UNREADABLE, whose message begins with `name`. */
export function savedText(bytes: Uint8Array, { name }: { readonly name: string }): string {
  const unreadable = (problem: string): TardigradeError =>
    new TardigradeError("FILE_UNREADABLE", `${name} ${problem}. Save it as UTF-8.`);
  let text: string;
  try {
    text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw unreadable("is not valid UTF-8. It may be UTF-16 from PowerShell, or windows-1252 from Excel");
  }
  if (UTF16_NULS.test(text)) throw unreadable("has a NUL beside each letter, as UTF-16 has");
  return text.replace(/\r\n?/g, "\n");
}
