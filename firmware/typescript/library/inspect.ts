/** Describes an object as `console.log` does in Node. It shows three levels, which limits its recursion. */

import { consoleText } from "./console.ts";
import { GeneratorCursor } from "./generator.ts";
import { enclosed, inColumns, keyText, quotedLines } from "./inspect-layout.ts";
import { Cursor } from "./iterator.ts";
import { entryOf, keysOf } from "./object.ts";
import { accessorKindOf, hasElement, isArray, isTypedArray, kindNameOf, prototypeOf } from "./primitives";
import { PENDING, PromiseObject, REJECTED } from "./promise.ts";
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
    const keys = isList ? matchKeysOf(value) : keysOf(value);
    const label = labelOf(value);
    if (label !== undefined && (keys.length === 0 || value instanceof Error)) return label;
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
    if (size <= 0 && keys.length === 0 && !hasHiddenItems(value)) return prefix + (isList ? "[]" : "{}");
    if (this.open.length > DEPTH_MAX) return name.startsWith("[") ? name : `[${name}]`;
    this.open.push(value);
    const items = this.itemsOf(value);
    for (const key of keys) items.push(`${keyText(key)}: ${this.describeProperty(value, key)}`);
    this.open.pop();
    const number = this.circular.indexOf(value) + 1;
    const opening = `${number > 0 ? `<ref *${number}> ` : ""}${prefix}${isList ? "[" : "{"}`;
    const indent = 2 * this.open.length;
    const rows = isList
      ? inColumns(items, indent, size > ITEMS_MAX, areNumbers(value as unknown[], items.length))
      : items;
    return enclosed(opening, rows, isList ? "]" : "}", indent, rows === items);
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
function labelOf(value: unknown): string | undefined {
  if (value instanceof Date) return value.toJSON() ?? "Invalid Date";
  if (value instanceof RegExp) return value.toString();
  if (value instanceof Error) return `[${value.stack}]`;
  if (value instanceof Cursor)
    return value instanceof GeneratorCursor ? "Object [Generator] {}" : "Object [Iterator] {}";
  if (value instanceof WeakCollection) return `${kindNameOf(value)} { <items unknown> }`;
  if (typeof value !== "function") return undefined;
  const kind = kindNameOf(value);
  return kind.startsWith("class ")
    ? `[${kind}]`
    : value.name
      ? `[${kind}: ${value.name}]`
      : `[${kind} (anonymous)]`;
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
  return value instanceof Promise || value instanceof ArrayBuffer || value instanceof DataView;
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
