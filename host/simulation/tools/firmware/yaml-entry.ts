/** Values of a YAML file that somebody typed. What is wrong with one is told with its file and line. */
import { readFileSync } from "node:fs";
import { type Document, isAlias, isCollection, isMap, isNode, isScalar, isSeq, LineCounter } from "yaml";
import { TardigradeError } from "../../../../protocols/error.ts";
import { savedText } from "../../../../protocols/saved-text.ts";
import { shown } from "../../../io/yaml/path.ts";
import { parseTree } from "../../../io/yaml/tree.ts";

interface Source {
  readonly file: string;
  readonly lines: LineCounter;
  readonly document: Document;
}

export interface Range {
  readonly low: number;
  readonly high: number;
  readonly isWhole?: boolean;
  readonly unit?: string;
}

/** Throws FILE_UNREADABLE or CONFIG_INVALID, as do the entry's methods. */
export function readYaml(file: string): YamlEntry {
  const lines = new LineCounter();
  const { document, problems } = parseTree(savedText(readFileSync(file), { name: file }), lines);
  const [first] = problems;
  const source = { file, lines, document };
  const root = new YamlEntry(source, "the file", document.contents, first?.position ?? 0);
  if (first === undefined) return root;
  const remedy = first.message.includes(";") ? "" : '; check the indentation, and quote a text that has ": "';
  return root.refuse(`${first.message}${remedy}`);
}

export class YamlEntry {
  /** Its key. */
  readonly name: string;
  readonly #source: Source;
  readonly #node: unknown;
  readonly #position: number;

  constructor(source: Source, name: string, node: unknown, position: number) {
    this.name = name;
    this.#source = source;
    this.#node = isAlias(node) ? node.resolve(source.document) : node;
    this.#position = position;
  }

  /** `file:line` */
  get place(): string {
    return `${this.#source.file}:${Math.max(1, this.#source.lines.linePos(this.#position).line)}`;
  }
  get isList(): boolean {
    return isSeq(this.#node);
  }
  /** It is `null` or `~`. A key with nothing after it is a mistake. */
  get isNull(): boolean {
    return isScalar(this.#node) && this.#node.value === null && Boolean(this.#node.source);
  }

  refuse(message: string): never {
    throw new TardigradeError("CONFIG_INVALID", `${this.place}: ${message}.`);
  }

  items(example: string): readonly YamlEntry[] {
    const node = this.#node;
    if (!isSeq(node) || node.items.length === 0)
      this.refuse(`${this.name} must be a list, such as ${example}`);
    return node.items.map((item) => this.#child(`each of ${this.name}`, item, item));
  }

  entries(example: string): readonly YamlEntry[] {
    const node = this.#node;
    if (!isMap(node)) this.refuse(`${this.name} must have keys and values, such as ${example}`);
    return node.items.map(({ key, value }) => {
      const entry = this.#child(isScalar(key) ? (key.source ?? "") : String(key), value, key);
      // Between braces `value: 21,5` is 21, and a key 5.
      if (value === null && /^\d/.test(entry.name))
        entry.refuse(`use a decimal point: write .${entry.name} instead of ,${entry.name}`);
      return entry;
    });
  }

  /** Refuses other keys. */
  fields(known: readonly string[], example: string): Fields {
    const entries = this.entries(example);
    for (const entry of entries)
      if (!known.includes(entry.name))
        entry.refuse(`${this.name} has no key "${shown(entry.name)}"; it takes ${known.join(", ")}`);
    const get = (...names: readonly string[]): YamlEntry | undefined => {
      const [first, second] = entries.filter(({ name }) => names.includes(name));
      return second?.refuse(`${names.join(" and ")} mean the same; keep one`) ?? first;
    };
    return {
      get,
      need: (...names) => get(...names) ?? this.refuse(`${this.name} lacks ${names[0]}; write ${example}`),
    };
  }

  /** As it was typed: 007 and 1.50 keep their zeros. */
  text(): string {
    const text = isScalar(this.#node) ? (this.#node.source ?? "") : "";
    return text || this.refuse(`${this.name} needs one value; quote a text that begins with #, [ or {`);
  }

  /** Returns a boolean, a number or a string, as YAML reads it. */
  value(): boolean | number | string {
    const value = isScalar(this.#node) ? this.#node.value : undefined;
    return typeof value === "boolean" || typeof value === "number" || value === "" ? value : this.text();
  }

  /** Returns a list or a record as JSON, and undefined for a single value. */
  json(): string | undefined {
    return isCollection(this.#node) ? JSON.stringify(this.#node.toJS(this.#source.document)) : undefined;
  }

  /** The one of them that it is, in whatever case. */
  oneOf<Choice extends string | number>(choices: readonly Choice[], what = this.name): Choice {
    const text = this.text();
    return (
      choices.find((choice) => String(choice) === text) ??
      choices.find((choice) => String(choice).toLowerCase() === text.toLowerCase()) ??
      this.refuse(`"${shown(text)}" is not a known ${what}; write one of ${choices.join(", ")}`)
    );
  }

  number({ low, high, isWhole = false, unit }: Range): number {
    const text = this.text().replace("−", "-");
    const value = text.trim() === "" ? Number.NaN : Number(text);
    if (value >= low && value <= high && (!isWhole || Number.isInteger(value))) return value;
    const wanted = `a ${isWhole ? "whole " : ""}number from ${low} to ${high}${unit ? ` (${unit})` : ""}`;
    return this.refuse(`${this.name} must be ${wanted}, not "${shown(text)}"${numberRemedy(text)}`);
  }

  bit(): 0 | 1 {
    const words = ["0", "1", "false", "true", "low", "high", "off", "on"];
    return words.indexOf(this.oneOf(words, "level")) % 2 === 0 ? 0 : 1;
  }

  #child(name: string, node: unknown, at: unknown): YamlEntry {
    return new YamlEntry(
      this.#source,
      name,
      node,
      (isNode(at) ? at.range?.[0] : undefined) ?? this.#position,
    );
  }
}

/** Further names are other spellings of the first. */
export interface Fields {
  get(...names: readonly string[]): YamlEntry | undefined;
  need(...names: readonly string[]): YamlEntry;
}

/** A comma is never guessed at: 1,500 is two different numbers in two countries. */
export function commaRemedy(text: string): string {
  if (!/\d,\d/.test(text)) return "";
  const thousands = /,\d{3}(?!\d)/.test(text) ? ` or ${text.replaceAll(",", "")}` : "";
  return `; write ${text.replace(",", ".")}${thousands}`;
}

function numberRemedy(text: string): string {
  return commaRemedy(text) || (/^-?[\d.]+\s*[a-z%°]+$/i.test(text) ? "; leave out the unit" : "");
}
