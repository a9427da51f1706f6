/**
 * Apps that grow until they run out of stack or heap. Each defines `step(n)`, which is called with 1, 2, 3
 * and so on. An app's capacity is the last `n` that it survives. Do not edit an app whose capacity is pinned.
 */

const keeping = (value: string): string => `const kept: unknown[] = [];
function step(n: number) { kept.push(${value}); }`;
function jsonWith(fields: number): string {
  const others = Array.from({ length: fields - 1 }, (_, at) => `,"f${at}":${at}`).join("");
  return keeping(`JSON.parse('{"a":' + n + '${others}}')`);
}

const STACK_APPS = {
  "nested calls of a sum": `const sum = (n: number): number => (n > 0 ? n + sum(n - 1) : 0);
function step(n: number) { return sum(n); }`,
  "brackets in a recursive parser": `let at = 0, text = "";
function sum(): number {
  let value = product(); while (text[at] === "+") { at++; value += product(); } return value;
}
function product(): number {
  let value = atom(); while (text[at] === "*") { at++; value *= atom(); } return value;
}
function atom(): number {
  if (text[at] === "(") { at++; const value = sum(); at++; return value; }
  const from = at;
  while (text[at] >= "0" && text[at] <= "9") at++;
  return Number(text.slice(from, at));
}
function step(n: number) { text = "(1+".repeat(n) + "2" + ")".repeat(n); at = 0; return sum(); }`,
  "sorted numbers in a recursive quicksort": `function sort(list: number[], low: number, high: number) {
  if (low >= high) return;
  let to = low;
  for (let at = low; at < high; at++)
    if (list[at] < list[high]) { [list[at], list[to]] = [list[to], list[at]]; to++; }
  [list[to], list[high]] = [list[high], list[to]];
  sort(list, low, to - 1);
  sort(list, to + 1, high);
}
const numbers: number[] = [];
function step(n: number) { numbers.push(n); sort(numbers, 0, n - 1); }`,
  "sorted numbers in a quicksort that filters": `function sorted(list: number[]): number[] {
  if (list.length < 2) return list;
  const [pivot, ...rest] = list;
  return [...sorted(rest.filter((one) => one < pivot)), pivot, ...sorted(rest.filter((one) => one >= pivot))];
}
const numbers: number[] = [];
function step(n: number) { numbers.push(n); return sorted(numbers).length; }`,
  "links in a recursive copy of a list": `interface Link { value: number; next: Link | null }
const copy = (link: Link | null): Link | null => link && { value: link.value, next: copy(link.next) };
let list: Link | null = null;
function step(n: number) { list = copy({ value: n, next: list }); }`,
  "levels of a search tree": `class Tree {
  left?: Tree; right?: Tree;
  constructor(readonly key: number) {}
  add(key: number) {
    if (key < this.key) { if (this.left) this.left.add(key); else this.left = new Tree(key); }
    else if (this.right) this.right.add(key); else this.right = new Tree(key);
  }
  height(): number { return 1 + Math.max(this.left?.height() ?? 0, this.right?.height() ?? 0); }
}
const root = new Tree(0);
function step(n: number) { root.add(n); return root.height(); }`,
  "cells of a flood fill": `const cells = new Uint8Array(400);
function fill(x: number, width: number): number {
  if (x < 0 || x >= width || cells[x] === 1) return 0;
  cells[x] = 1;
  return 1 + fill(x + 1, width) + fill(x - 1, width);
}
function step(n: number) { cells.fill(0); return fill(0, n); }`,
};

const HEAP_APPS = {
  "parsed records with 4 fields": jsonWith(4),
  "parsed records with 9 fields": jsonWith(9),
  "parsed records with 30 fields": jsonWith(30),
  "object literals": keeping("{ at: n, value: n / 4 }"),
  strings: keeping('"reading " + n'),
  closures: keeping("() => n"),
  "small maps": keeping("new Map([[n, 1], [-n, 2]])"),
  "empty sets": keeping("new Set()"),
  "entries of a Map": `const map = new Map<number, number>();
function step(n: number) { map.set(n, n); }`,
  "keys of a record": `const record: Record<string, number> = {};
function step(n: number) { record["k" + n] = n; }`,
  "waiting promises": keeping("new Promise(() => {}).then(() => n)"),
};

export const CAPACITY_APPS = { ...STACK_APPS, ...HEAP_APPS };

/** Returns the whole app. Its command `step` takes one step, and answers with the step's number. */
export function capacityApp(code: string): string {
  return `import { onCommand } from "tardigrade/firmware";
${code}
let count = 0;
export let result: unknown;
export function setup() {
  onCommand("step", (args) => { result = step(++count); args.answer(count); });
}
`;
}
