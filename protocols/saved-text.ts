/**
 * Text as people save it: Windows editors begin a file with a byte-order mark or write UTF-16, older programs
 * write a code page. What the file itself marks is taken; a code page it does not tell, so bytes beyond ASCII
 * that are no UTF-8 are an error that names the line.
 */
import { TardigradeError } from "./error.ts";

const MARKS = [
  ["utf-8", [0xef, 0xbb, 0xbf]],
  ["utf-16le", [0xff, 0xfe]],
  ["utf-16be", [0xfe, 0xff]],
] as const;
/** Enough to see where the zeros of UTF-16 without a mark stand. */
const LOOK_BYTES = 64;

/**
 * Without the mark, with `\n` between lines. Throws FILE_UNREADABLE, whose message begins with `name`.
 */
export function savedText(bytes: Uint8Array, { name }: { readonly name: string }): string {
  const encoding = encodingShownBy(bytes);
  try {
    return lines(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch (cause) {
    const message = `${name}${encoding === "utf-8" ? `:${badLine(bytes)}` : ""} contains bytes that are not valid ${encoding.toUpperCase()}: save the file as UTF-8.`;
    throw new TardigradeError("FILE_UNREADABLE", message, { cause });
  }
}

/** Returns the encoding that a file's first bytes show. Without any sign, that is UTF-8. */
export function encodingShownBy(start: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  return MARKS.find(([, mark]) => mark.every((byte, at) => start[at] === byte))?.[0] ?? unmarked(start);
}

function lines(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

/** A text in UTF-16 has a zero in every second byte of what is ASCII. */
function unmarked(bytes: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  const zeros = [0, 0];
  const end = Math.min(bytes.length, LOOK_BYTES) & ~1;
  for (let at = 0; at < end; at += 1) if (bytes[at] === 0) zeros[at & 1] = (zeros[at & 1] ?? 0) + 1;
  const [even = 0, odd = 0] = zeros;
  if (odd > end / 4 && even === 0) return "utf-16le";
  return even > end / 4 && odd === 0 ? "utf-16be" : "utf-8";
}

function badLine(bytes: Uint8Array): number {
  const text = new TextDecoder("utf-8").decode(bytes);
  return text.slice(0, text.indexOf("\ufffd")).split(/\r\n?|\n/).length;
}
