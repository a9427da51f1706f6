/** Describes an object as `console.log` does in Node. It shows three levels, which limits its recursion. */

import { EntryIterator, MapObject } from "./collections.ts";
import { consoleText } from "./console.ts";
import { AggregateErrorObject, ErrorObject, hasCause } from "./errors.ts";
import { GeneratorCursor } from "./generator.ts";
import { enclosed, inColumns, keyText, quotedLines } from "./inspect-layout.ts";
import { Cursor, ENTRIES } from "./iterator.ts";
import { TextIterator } from "./iterators.ts";
import { entryOf, keysOf } from "./object.ts";
import {
  accessorKindOf,
  addedStateOf,
  hasElement,
  isArray,
  isTypedArray,
  kindNameOf,
  prototypeOf,
  symbolsOf,
} from "./primitives";
import { PENDING, PromiseObject, REJECTED } from "./promise.ts";
import { ENUMERABLE } from "./properties.ts";
import { MatchCursor } from "./regexp.ts";
import { joinTexts } from "./string.ts";
import { WeakCollection } from "./weak-collections.ts";

const DEPTH_MAX = 2;
const ITEMS_MAX = 100;

export function inspect(value: unknown): string {
  return new Inspector().describe(value);
}

class Inspector {
  /** The objects that are being described, and those that turned out to contain themselves. */
  private readonly open: unknown[] = [];
  private readonly circular: unknown[] = [];

  describe(value: unknown): string {
    if (typeof value === "string") return quotedLines(value, 2 * this.open.length);
    if (typeof value !== "function" && (typeof value !== "object" || value === null))
      return consoleText(value);
    if (this.open.includes(value)) {
      if (!this.circular.includes(value)) this.circular.push(value);
      return `[Circular *${this.circular.indexOf(value) + 1}]`;
    }
    const isList = isArray(value) || isTypedArray(value);
    const label = labelOf(value, 2 * this.open.length);
    const keys = isList
      ? matchKeysOf(value)
      : value instanceof ErrorObject
        ? errorKeysOf(value)
        : keysOf(value);
    const symbols = symbolsOf(value).filter((symbol) => (addedStateOf(value, symbol) & ENUMERABLE) !== 0);
    const isBare = keys.length + symbols.length === 0 && !hasHiddenItems(value);
    if (label !== undefined && isBare) return label;
    const name = classNameOf(value);
    const size = sizeOf(value);
    const prefix =
      label !== undefined
        ? `${label} `
        : isArray(value) || name === "Object"
          ? ""
          : size < 0
            ? `${name} `
            : `${name}(${size}) `;
    if (size <= 0 && isBare) return prefix + (isList ? "[]" : "{}");
    if (this.open.length > DEPTH_MAX) return name.startsWith("[") ? name : `[${name}]`;
    this.open.push(value);
    const items = this.itemsOf(value);
    for (const key of keys) items.push(`${keyText(key)}: ${this.describeProperty(value, key)}`);
    for (const symbol of symbols)
      items.push(`${symbol.toString()}: ${this.describe((value as never)[symbol])}`);
    if (value instanceof ErrorObject && hasCause(value) && !keys.includes("cause"))
      items.push(`[cause]: ${this.describe(value.cause)}`);
    if (value instanceof AggregateErrorObject && !keys.includes("errors"))
      items.push(`[errors]: ${this.describe(value.errors)}`);
    this.open.pop();
    const number = this.circular.indexOf(value) + 1;
    const opening = `${number > 0 ? `<ref *${number}> ` : ""}${prefix}${isList ? "[" : "{"}`;
    const indent = 2 * this.open.length;
    const rows = isList
      ? inColumns(items, indent, size > ITEMS_MAX, areNumbers(value as unknown[], items.length))
      : items;
    // Node does not count the space after the text of an error, a date or a function.
    const spareWidth = label === undefined || value instanceof EntryIterator ? 0 : 1;
    return enclosed(opening, rows, isList ? "]" : "}", indent, rows === items ? spareWidth : -1);
  }

  private describeProperty(holder: unknown, key: string): string {
    if (isArray(holder)) {
      const { index, input, groups } = holder as RegExpMatchArray;
      return this.describe(key === "index" ? index : key === "input" ? input : groups);
    }
    const kind = accessorKindOf(holder, key);
    return kind === 0
      ? this.describe(entryOf(holder, key))
      : kind === 1
        ? "[Getter]"
        : kind === 2
          ? "[Setter]"
          : "[Getter/Setter]";
  }

  private itemsOf(value: unknown): string[] {
    const items: string[] = [];
    let shown: i32 = 0;
    if (isArray(value) || isTypedArray(value)) {
      const list = value as unknown[];
      while (shown < list.length && items.length < ITEMS_MAX) {
        const first = shown;
        while (shown < list.length && !hasElement(list, shown)) shown++;
        items.push(
          shown > first ? `<${counted(shown - first, "empty item")}>` : this.describe(list[shown++]),
        );
      }
    } else if (value instanceof Map || value instanceof Set) {
      for (const key of value.keys()) {
        items.push(
          value instanceof Map
            ? `${this.describe(key)} => ${this.describe(value.get(key))}`
            : this.describe(key),
        );
        if (++shown === ITEMS_MAX) break;
      }
    } else if (value instanceof EntryIterator) {
      let left = 0;
      for (const rest = value.copy(); rest.advance();)
        if (items.length < ITEMS_MAX) items.push(this.describe(rest.take()));
        else left++;
      if (left > 0) items.push(`... ${counted(left, "more item")}`);
    } else if (value instanceof PromiseObject)
      items.push(
        value.state === PENDING
          ? "<pending>"
          : (value.state === REJECTED ? "<rejected> " : "") + this.describe(value.value),
      );
    else if (value instanceof ArrayBuffer)
      return [`[Uint8Contents]: <${hexOf(new Uint8Array(value))}>`, `[byteLength]: ${value.byteLength}`];
    else if (value instanceof DataView)
      return [
        `[byteLength]: ${value.byteLength}`,
        `[byteOffset]: ${value.byteOffset}`,
        `[buffer]: ${this.describe(value.buffer)}`,
      ];
    if (shown < sizeOf(value)) items.push(`... ${counted(sizeOf(value) - shown, "more item")}`);
    return items;
  }
}

/** Returns the text of an object that is not shown by its contents. */
function labelOf(value: unknown, indent: number): string | undefined {
  if (value instanceof Date) return value.toJSON() ?? "Invalid Date";
  if (value instanceof RegExp) return value.toString();
  if (value instanceof ErrorObject) return `[${errorText(value)}]`.split("\n").join("\n".padEnd(indent + 1));
  if (value instanceof EntryIterator)
    return `[${value.collection instanceof MapObject ? "Map" : "Set"} ${value.kind === ENTRIES ? "Entries" : "Iterator"}]`;
  if (value instanceof GeneratorCursor) return "Object [Generator] {}";
  if (value instanceof MatchCursor) return "Object [RegExp String Iterator] {}";
  if (value instanceof Cursor)
    return `Object [${value instanceof TextIterator ? "String" : "Array"} Iterator] {}`;
  if (value instanceof WeakCollection) return `${kindNameOf(value)} { <items unknown> }`;
  if (typeof value !== "function") return undefined;
  const kind = kindNameOf(value);
  return kind.startsWith("class ")
    ? `[${kind}]`
    : value.name
      ? `[${kind}: ${value.name}]`
      : `[${kind} (anonymous)]`;
}

/** Node names the error's class, unless the error has a name of another kind. */
function errorText(error: ErrorObject): string {
  const name = `${error.name}`;
  const kind = kindNameOf(error);
  const text = error.toString();
  if (!name.endsWith("Error")) return text;
  return (kind.includes(name) ? kind : `${kind} [${name}]`) + text.slice(name.length);
}

function errorKeysOf(error: ErrorObject): string[] {
  return keysOf(error).filter((key) => key !== "name" && key !== "message");
}

function classNameOf(value: unknown): string {
  const name = kindNameOf(value);
  const prototype = prototypeOf(value);
  if (prototype === undefined || name !== "Object") return name;
  return prototype === null ? "[Object: null prototype]" : ((prototype as object).constructor?.name ?? name);
}

/** Returns -1 for an object that is no collection. */
function sizeOf(value: unknown): i32 {
  if (isArray(value) || isTypedArray(value)) return (value as unknown[]).length;
  return value instanceof Map || value instanceof Set ? value.size : -1;
}

function hasHiddenItems(value: unknown): boolean {
  if (value instanceof ErrorObject) return hasCause(value) || value instanceof AggregateErrorObject;
  return (
    value instanceof EntryIterator ||
    value instanceof Promise ||
    value instanceof ArrayBuffer ||
    value instanceof DataView
  );
}

function matchKeysOf(list: unknown): string[] {
  return isArray(list) && (list as RegExpMatchArray).index !== undefined ? ["index", "input", "groups"] : [];
}

function areNumbers(list: unknown[], count: number): boolean {
  for (let index = 0; index < count; index++)
    if (typeof list[index] !== "number" && typeof list[index] !== "bigint") return false;
  return true;
}

function hexOf(bytes: Uint8Array): string {
  const pairs: string[] = [];
  for (let at = 0; at < bytes.length && at < ITEMS_MAX; at++)
    pairs.push(bytes[at].toString(16).padStart(2, "0"));
  if (bytes.length > ITEMS_MAX) pairs.push(`... ${counted(bytes.length - ITEMS_MAX, "more byte")}`);
  return joinTexts(pairs, " ");
}

function counted(count: i32, noun: string): string {
  return `${count} ${noun}${count > 1 ? "s" : ""}`;
}
