/**
 * Random edits of an app in three files. The app logs a digest of all that it computes, and then stops with
 * an error, whose message has its line and its callers.
 */
import type { Files } from "./edited-app.ts";
import { expander, type Grammar } from "./random-grammar.ts";

/** Each `@` is a place for statements, where the number `n` is in scope. Each `%` is a number. */
const APP: Files = {
  "notes.ts": `export const STEP = %;
export const state: { mixed: unknown; count: number; list: number[] } = { mixed: 1, count: 0, list: [1] };
export let digest = 0;
export function note(value: unknown): void {
  const text = String(value);
  for (let at = 0; at < text.length; at++) digest = (digest * 31 + text.charCodeAt(at)) | 0;
}
export function scaled(n: number) {
  @
  return n * %;
}`,
  "tank.ts": `import { note, STEP, scaled, state } from "./notes.ts";
function pause(n: number): Promise<number> {
  @
  return new Promise((resolve) => setTimeout(() => resolve(n + %), 5));
}
export class Tank {
  #level = %;
  fill(n: number): void {
    @
    this.#level += scaled(n);
    note(this.#level);
  }
  async drain(n: number) {
    const kept = [n, %];
    @
    note(await pause(n));
    @
    note(kept);
  }
  burst(n: number): void {
    @
    throw new Error("burst");
  }
}`,
  "app.ts": `import { every, Output } from "tardigrade/firmware";
import { digest, note, STEP, scaled, state } from "./notes.ts";
import { Tank } from "./tank.ts";
const led = new Output(25);
export function setup() {
  const tank = new Tank();
  const n = scaled(%);
  let turn = 0;
  @
  every(1500, () => {
    led.toggle();
    @
    tank.fill(turn);
    void tank.drain(%);
    console.log(digest, state.count);
    if (++turn === 4) tank.burst(turn);
  });
}`,
};

const GRAMMAR: Grammar = {
  literal: ["0", "1", "7", "300", "0.5", "70000", "3000000000"],
  number: ["«literal»", "n", "STEP", "state.count", "(n - «literal»)", "state.list.length"],
  value: ["«number»", "«number»", "'text «literal»'", "null", "n > «literal»", "[«number»]", "state.mixed"],
  statement: [
    "note(«value»);",
    "note(«value»);",
    "// A comment moves the lines.\n",
    "state.mixed = «value»;",
    "state.count += «number»;",
    "state.list.push(«number»);",
    "if (n > «number») {\n«statement»\n}",
    "for (let i = 0; i < 2; i++) {\n«statement»\n}",
    "note(state.list.map((one) => one + «number»));",
    "{ const point = { x: «number», y: «value» }; note(point.y); note(point.x); }",
    "{ let sum = «number»; const add = () => { sum += «number»; }; add(); note(sum); }",
    "try { if (n > «number») throw new RangeError('«literal»'); } catch (error) { note(error); }",
    "setTimeout(() => note(«value»), 20);",
    "note(Uint8Array.of(«number», 2)[«number»]);",
    "note(Math.sqrt(«number»).toFixed(2));",
  ],
  mistake: ["note(;", "note(missing);", "state.count = 'text';"],
  digit: [..."0123456789"],
  index: ["«digit»«digit»«digit»"],
  edit: ["insert", "insert", "insert", "replace", "remove", "number", "number", "mistake"],
};

/** Yields the app, and then a version for each edit. The version after a mistake no longer has it. */
export function* editedVersions(seed: number, count: number): Generator<Files> {
  const expand = expander(GRAMMAR, seed);
  const below = (limit: number): number => Number(expand("«index»")) % Math.max(1, limit);
  const marks = [...Object.values(APP).join()];
  const places = marks.filter((mark) => mark === "@").map(() => [expand("«statement»")]);
  const numbers = marks.filter((mark) => mark === "%").map(() => expand("«literal»"));
  const version = (): Files => {
    const statements = places.map((place) => place.join("\n"));
    const literals = [...numbers];
    const filled = (text: string): string =>
      text.replace(/[@%]/g, (mark) => (mark === "@" ? statements : literals).shift() as string);
    return Object.fromEntries(Object.entries(APP).map(([name, text]) => [name, filled(text)]));
  };
  yield version();
  for (let done = 0; done < count; done += 1) {
    const edit = expand("«edit»");
    const place = places[below(places.length)] as string[];
    const at = below(place.length);
    if (edit === "number") numbers[below(numbers.length)] = expand("«literal»");
    if (edit === "remove" || edit === "replace") place.splice(at, 1);
    if (edit === "insert" || edit === "replace") place.splice(at, 0, expand("«statement»"));
    if (edit === "mistake") place.push(expand("«mistake»"));
    yield version();
    if (edit === "mistake") place.pop();
  }
}
