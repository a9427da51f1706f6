/** Changes the values of a YAML text, and leaves its other lines, its comments and its layout as they are. */
import { isMap, isNode, isSeq, LineCounter, type ParsedNode, stringify, visit } from "yaml";
import { isSame } from "../../core/three-way.ts";
import { parseTree } from "./tree.ts";

/** A change at an anchor also changes its aliases, which the next pass then writes out. */
const PASSES_MAX = 4;
const LINE_CHARS_MAX = 100;

interface Splice {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

type Fields = Readonly<Record<string, unknown>>;

/** Returns a text of which `read` gives `wanted`, or undefined if it finds none. */
export function rewriteYaml(
  original: string,
  wanted: unknown,
  read: (text: string) => unknown,
): string | undefined {
  let text = original.replaceAll("\r\n", "\n").replace(/[^\n]$/, "$&\n");
  for (let pass = 0; pass < PASSES_MAX; pass += 1) {
    const { document, problems } = parseTree(text, new LineCounter());
    if (problems.length > 0) return undefined;
    const found = read(text);
    if (isSame(found, wanted)) return original.includes("\r\n") ? text.replaceAll("\n", "\r\n") : text;
    const splices = isMap(document.contents)
      ? spliceNode(text, document.contents, found, wanted)
      : [insertion(text.length, blockOf(wanted, 0))];
    for (const splice of splices.toSorted((a, b) => a.from - b.from).reverse())
      text = text.slice(0, splice.from) + splice.text + text.slice(splice.to);
  }
  return undefined;
}

function spliceNode(text: string, node: ParsedNode, before: unknown, after: unknown): Splice[] {
  if (isSame(before, after)) return [];
  const inside = Array.isArray(after)
    ? spliceList(text, node, before as unknown[], after)
    : spliceSection(text, node, before as Fields, after as Fields);
  if (inside !== undefined) return inside;
  const [from, to] = node.range;
  const isBlock = (isSeq(node) || isMap(node)) && !node.flow;
  // A list may stand in the column of its key, but no other value may.
  const lead = isBlock && isSeq(node) ? "  " : text[from - 1] === ":" ? " " : "";
  const end = text[to - 1] === "\n" ? "\n" : text[to] === "#" ? " " : "";
  return [...(isBlock ? [] : movedComments(text, node)), { from, to, text: lead + flowOf(after) + end }];
}

/** Returns undefined if the whole section must be replaced. */
function spliceSection(text: string, node: ParsedNode, before: Fields, after: Fields): Splice[] | undefined {
  if (!isMap<ParsedNode, ParsedNode | null>(node) || !hasParts(after)) return undefined;
  const splices: Splice[] = [];
  const added = new Map(Object.entries(after).filter(([key, value]) => !isSame(before[key], value)));
  for (const { key, value } of node.items) {
    const name = String(key.toJSON());
    if (value === null || isSame(before[name], after[name])) continue;
    added.delete(name);
    if (name in after) splices.push(...spliceNode(text, value, before[name], after[name]));
    else if (node.flow) return undefined;
    else splices.push(removal(text, key.range[0], value.range[1]));
  }
  if (added.size === 0) return splices;
  if (node.flow) return undefined;
  return [...splices, appended(text, node, Object.fromEntries(added))];
}

/** Entries are matched by their names or else by their values, so that each keeps its comments. */
function spliceList(
  text: string,
  node: ParsedNode,
  before: unknown[],
  after: unknown[],
): Splice[] | undefined {
  if (!isSeq<ParsedNode>(node) || after.length === 0) return undefined;
  if (node.flow && before.length !== after.length) return undefined;
  const identity = (entry: unknown): unknown => Object(entry).id ?? Object(entry).name ?? entry;
  const isNamed = new Set(before.map(identity)).size === before.length;
  const isAlike = (a: unknown, b: unknown): boolean =>
    isNamed ? isSame(identity(a), identity(b)) : isSame(a, b);
  const column = columnOf(text, node.range[0]);
  const splices: Splice[] = [];
  let next = 0;
  for (const [at, item] of node.items.entries()) {
    const found = after.findIndex((one, index) => index >= next && isAlike(one, before[at]));
    const isEdited =
      next < after.length && identity(before[at]) === before[at] && before.length === after.length;
    const match = node.flow || (found < 0 && isEdited) ? next : found;
    const dash = text.lastIndexOf(`\n${" ".repeat(column)}-`, item.range[0]) + 1;
    if (match < 0) {
      splices.push(removal(text, dash, item.range[1]));
      continue;
    }
    if (match > next) splices.push(insertion(dash, blockOf(after.slice(next, match), column)));
    splices.push(...spliceNode(text, item, before[at], after[match]));
    next = match + 1;
  }
  return next < after.length ? [...splices, appended(text, node, after.slice(next))] : splices;
}

/** The comments inside brackets that are replaced move to the lines above them. */
function movedComments(text: string, node: ParsedNode): Splice[] {
  const comments: string[] = [];
  visit(node, (_key, inside) => {
    if (inside !== node && isNode(inside)) comments.push(inside.commentBefore ?? "", inside.comment ?? "");
  });
  const lines = comments.flatMap((comment) => comment.split("\n")).filter((line) => line !== "");
  return lines.map((line) => insertion(node.range[0] - columnOf(text, node.range[0]), `#${line}\n`));
}

function appended(text: string, node: ParsedNode, value: unknown): Splice {
  return insertion(endOfLine(text, node.range[1]), blockOf(value, columnOf(text, node.range[0])));
}

function removal(text: string, from: number, to: number): Splice {
  const start = from - columnOf(text, from);
  const isAfterDash = text.slice(start, from).trim() !== "";
  return { from: isAfterDash ? from : start, to: endOfLine(text, to), text: isAfterDash ? "\n" : "" };
}

/** Writes a section or a list as lines. An entry that fits on one line gets one. */
function blockOf(value: unknown, column: number): string {
  const lines = Object.entries(value as Fields).map(([key, one]) => {
    const lead = " ".repeat(column) + (Array.isArray(value) ? "-" : `${flowOf(key)}:`);
    const line = `${lead} ${flowOf(one)}\n`;
    if (!hasParts(one)) return line;
    const isFlat = Array.isArray(value) || (Array.isArray(one) && !one.some(hasParts));
    if (isFlat && line.length <= LINE_CHARS_MAX) return line;
    const block = blockOf(one, column + 2);
    return Array.isArray(value) ? `${lead} ${block.trimStart()}` : `${lead}\n${block}`;
  });
  return lines.join("");
}

function flowOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(flowOf).join(", ")}]`;
  if (hasParts(value)) {
    const pairs = Object.entries(value).map(([key, one]) => `${flowOf(key)}: ${flowOf(one)}`);
    return `{ ${pairs.join(", ")} }`;
  }
  const isPlain = stringify(value, { lineWidth: 0 }) === `${value}\n` && !/[,[\]{}]/.test(`${value}`);
  return isPlain ? `${value}` : JSON.stringify(value);
}

function hasParts(value: unknown): value is object {
  return typeof value === "object" && value !== null && Object.keys(value).length > 0;
}

const insertion = (at: number, text: string): Splice => ({ from: at, to: at, text });
const columnOf = (text: string, at: number): number => at - text.lastIndexOf("\n", at - 1) - 1;
const endOfLine = (text: string, at: number): number => text.indexOf("\n", at - 1) + 1;
