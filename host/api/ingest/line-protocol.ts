/** Reads InfluxDB's line protocol: `measurement,tag=text field=1.5,count=3i 1700000000000000000`. */
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { numberOf } from "../../gateway/devices/plain/payload.ts";

/** A request with more points is refused whole. */
export const POINTS_MAX = 10_000;
/** The nanoseconds in each precision of the versions 1 and 2. */
const PRECISIONS: ReadonlyMap<string, number> = new Map(
  Object.entries({ ns: 1, n: 1, us: 1e3, u: 1e3, ms: 1e6, s: 1e9, m: 60e9, h: 3600e9 }),
);
/** The years 2001 to 2286. A timestamp in the wrong precision lies outside them. */
const TIME_MS = { min: 1e12, max: 1e13 };

export interface Point {
  readonly measurement: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly fields: Readonly<Record<string, Value>>;
  readonly timeMs: number | undefined;
}

/** Throws REQUEST_INVALID with the number of the first wrong line, or PAYLOAD_OVERSIZE. */
export function parseLines(text: string, precision: string): Point[] {
  const unitNs = PRECISIONS.get(precision);
  if (unitNs === undefined) throw requestError("The precision must be ns, us, ms, s, m or h.");
  const scanner = new Scanner(text);
  const points: Point[] = [];
  for (scanner.skip(" \t\r\n"); !scanner.isAtEnd; scanner.skip(" \t\r\n")) {
    if (scanner.take("#")) scanner.readUntil("\n");
    else points.push(readPoint(scanner, unitNs));
    if (points.length > POINTS_MAX)
      throw new TardigradeError("PAYLOAD_OVERSIZE", `Send at most ${POINTS_MAX} lines in one request.`);
  }
  return points;
}

function readPoint(scanner: Scanner, unitNs: number): Point {
  const measurement = scanner.readUntil(", \n", ",= ") || scanner.fail("has no measurement");
  const tags: [string, string][] = [];
  while (scanner.take(","))
    tags.push([
      readKey(scanner, "tag"),
      scanner.readUntil(", \n", ",= ") || scanner.fail("has an empty tag"),
    ]);
  scanner.skip(" ");
  const fields: [string, Value][] = [];
  do fields.push([readKey(scanner, "field"), readValue(scanner)]);
  while (scanner.take(","));
  const timeMs = readTimeMs(scanner, unitNs);
  return { measurement, tags: Object.fromEntries(tags), fields: Object.fromEntries(fields), timeMs };
}

function readKey(scanner: Scanner, sort: "tag" | "field"): string {
  const key = scanner.readUntil(",= \n", ",= ");
  return key !== "" && scanner.take("=") ? key : scanner.fail(`needs a ${sort} of the form name=value`);
}

function readValue(scanner: Scanner): Value {
  if (scanner.take('"')) {
    const text = scanner.readUntil('"', '"\\');
    return scanner.take('"') ? text : scanner.fail("has a text without its closing quote");
  }
  const word = scanner.readUntil(", \r\n");
  if (/^(?:t|true|f|false)$/i.test(word)) return /^t/i.test(word);
  return (
    numberOf(/^(?:-?\d+i|\d+u)$/.test(word) ? word.slice(0, -1) : word) ??
    scanner.fail("has a field that is not a number, a boolean or a text in double quotes")
  );
}

function readTimeMs(scanner: Scanner, unitNs: number): number | undefined {
  const digits = scanner.readUntil("\n").trim();
  if (digits === "") return undefined;
  if (!/^-?\d{1,19}$/.test(digits))
    scanner.fail("must end after its fields, or with a whole number as its time");
  const timeMs = Number((BigInt(digits) * BigInt(unitNs)) / 1_000_000n);
  if (timeMs >= TIME_MS.min && timeMs < TIME_MS.max) return timeMs;
  return scanner.fail(
    "is dated before 2001 or after 2286. Check the parameter precision, and the sender's clock",
  );
}

class Scanner {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  /** Steps over the next character if it is one of these, and returns whether it was. */
  take(characters: string): boolean {
    const isThere = this.#isOneOf(characters);
    if (isThere) this.#at += 1;
    return isThere;
  }

  skip(characters: string): void {
    while (this.take(characters));
  }

  /** A backslash escapes only the characters in `escapable`. Before any other, it stands for itself. */
  readUntil(ends: string, escapable = ""): string {
    let read = "";
    let from = this.#at;
    while (!this.isAtEnd && !this.#isOneOf(ends)) {
      if (!this.take("\\")) this.#at += 1;
      else if (this.take(escapable)) {
        read += this.#text.slice(from, this.#at - 2);
        from = this.#at - 1;
      }
    }
    return read + this.#text.slice(from, this.#at);
  }

  fail(problem: string): never {
    const line = this.#text.slice(0, this.#at).split("\n").length;
    throw requestError(`Line ${line} ${problem}. No line was stored.`);
  }

  #isOneOf(characters: string): boolean {
    return !this.isAtEnd && characters.includes(this.#text.charAt(this.#at));
  }
}
