/**
 * Measures a workbook before the library opens it. The library streams a sheet, but it holds the texts, the styles and
 * the lists of parts in memory, where they take about 25 times their size. So all of those share one budget.
 */
import { posix } from "node:path";
import { inflateRawSync } from "node:zlib";
import { requestError } from "../../protocols/error.ts";

/** This is about 100,000 different texts, and the styles of any usual workbook. */
const UNPACKED_MB_MAX = 5;
const ENTRY = Buffer.from("PK\u0003\u0004");
/** These places in an entry's header are from section 4.3.7 of the ZIP format's APPNOTE.TXT. */
const AT = { method: 8, nameBytes: 26, extraBytes: 28, name: 30 };
const LISTS = /^(\[Content_Types\]\.xml|\.rels)$/;

interface Entry {
  /** It is without its folder. */
  readonly name: string;
  readonly isDeflated: boolean;
  readonly dataAt: number;
}

/** Returns how many sheets the workbook has. Throws REQUEST_INVALID beyond the budget, or zlib's error. */
export function countSheets(zip: Buffer): number {
  const entries = entriesOf(zip);
  let bytesLeft = UNPACKED_MB_MAX * 2 ** 20;
  const unpack = (isWanted: (name: string) => boolean): string[] =>
    entries
      .filter(({ name }) => isWanted(name))
      .map((entry) => {
        const bytes = bytesOf(zip, entry, bytesLeft);
        if (bytes === undefined || bytes.length > bytesLeft)
          throw requestError(
            `The workbook has too many different texts or styles, with more than ${UNPACKED_MB_MAX} MB in all. Save its sheet as CSV, and use that.`,
          );
        bytesLeft -= bytes.length;
        return bytes.toString();
      });
  const books = targetsIn(
    unpack((name) => LISTS.test(name)),
    /\/officeDocument["']/,
  );
  const links = unpack((name) => books.includes(name.replace(/\.rels$/, "")) && name.endsWith(".rels"));
  const held = new Set([...books, ...targetsIn(links, /\/(sharedStrings|styles)["']/)]);
  unpack((name) => held.has(name));
  return targetsIn(links, /\/\w*sheet["']/i).length;
}

/** The sizes that a file states may be missing or wrong, so its entries are found by their signature. */
function entriesOf(zip: Buffer): Entry[] {
  const entries: Entry[] = [];
  for (
    let at = zip.indexOf(ENTRY);
    at >= 0 && at + AT.name <= zip.length;
    at = zip.indexOf(ENTRY, at + AT.name)
  ) {
    const nameBytes = zip.readUInt16LE(at + AT.nameBytes);
    const nameEnd = at + AT.name + nameBytes;
    entries.push({
      name: posix.basename(zip.toString("utf8", Math.max(at + AT.name, nameEnd - 255), nameEnd)),
      isDeflated: zip.readUInt16LE(at + AT.method) !== 0,
      dataAt: nameEnd + zip.readUInt16LE(at + AT.extraBytes),
    });
  }
  return entries;
}

/** Returns undefined if the entry unpacks to more than `bytesMax`. */
function bytesOf(zip: Buffer, { isDeflated, dataAt }: Entry, bytesMax: number): Buffer | undefined {
  const rest = zip.subarray(dataAt);
  // XML has no control characters, so a stored part ends at the next signature.
  if (!isDeflated) return rest.subarray(0, rest.includes(ENTRY) ? rest.indexOf(ENTRY) : undefined);
  try {
    return inflateRawSync(rest, { maxOutputLength: bytesMax + 1 });
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Returns the names of the parts that the relationships of one type point to. */
function targetsIn(lists: readonly string[], type: RegExp): string[] {
  return lists
    .flatMap((xml) => xml.split("<"))
    .filter((tag) => type.test(tag))
    .map((tag) => posix.basename(/Target ?= ?["']([^"']*)/.exec(tag)?.[1] ?? ""));
}
