/**
 * Random programs in which what a test has shown can stop being true: variables of several kinds are
 * assigned in loops and inside tests, calls and `await` change narrowed properties, and objects have more
 * properties than their types. Each is a case for compare.ts.
 */
import { expander, type Grammar } from "./random-grammar.ts";

/**
 * A read such as `(list as List)` hides TypeScript's narrowing, so that every program is well typed. Our own
 * compiler still narrows the variable.
 */
const LOCALS: Grammar = {
  list: ["(list as List)", "(list as List)", "(other as List)"],
  mixed: ["(mixed as Mixed)"],
  newList: [
    "null",
    "short",
    "[turn, 7]",
    "Int8Array.of(-1, 2, 3)",
    "new Uint8Array(20)",
    "short.subarray(1)",
    "«list»",
    "listFor(turn)",
  ],
  newMixed: ["null", "undefined", "'text'", "turn", "turn / 2", "turn > 2", "at", "mixedFor(turn)"],
  newIndex: ["0", "1", "16", "at + 1", "at - 1", "turn", "(«list»?.length ?? 0) - 1", "short.length - 1"],
  assignment: [
    "list = «newList»",
    "list = «newList»",
    "other = «newList»",
    "mixed = «newMixed»",
    "at = «newIndex»",
    "at++",
    "mixed = «mixed» ?? «newMixed»",
    "mixed = await «newMixed»",
    "list = await listFor(turn)",
  ],
  test: [
    "turn % 2 === 0",
    "«list» !== null",
    "«list» instanceof Uint8Array",
    "Array.isArray(«list»)",
    "typeof «mixed» === '«number¦string¦boolean»'",
    "«mixed» «==¦!==» null",
    "«mixed»",
    "at >= 0 && at < short.length",
    "at «<¦>¦<=» «1¦2¦turn»",
    "at < («assignment», short.length)",
    "«mixed» === («assignment», mixedFor(turn))",
    "!(«test»)",
    "(«test») && («assignment», «test»)",
    "(«test») || («test»)",
  ],
  use: [
    "note(at); note(short[at]);",
    "note(«list» === null); note(«list»?.length);",
    "note(Array.isArray(«list»)); note(«list»?.[at]);",
    "note(«mixed»);",
    "if (at >= 0) short[at] = turn;",
    "if (list as List) (list as List)![16] = 99;",
    "note(«test»);",
  ],
  block: ["«use»", "«use» «statement»", "«statement» «use»", "«use» «assignment»;"],
  turn: ["if (++turn > 30) break; «use» «block» «assignment»;"],
  header: ["if (list as List) for (const value of (list as List)!)"],
  kind: ["note((list as List) === null); note(Array.isArray(list as List));"],
  iteration: [
    "«header» { «kind» «use» list = turn++ % 2 ? «newList» : null; }",
    "«header» { «kind» «turn» if («test») list = «newList»; }",
  ],
  statement: [
    "«assignment»;",
    "[list, other] = [«list», «newList»];",
    "if («test») { «block» } else { «block» }",
    "«iteration»",
    "for (const value of «list» ?? short) { note(value); «turn» }",
    "for (at = 0; at < short.length; at++) { «turn» }",
    "while («test») { «turn» if («test») continue; «use» }",
    "do { «turn» } while («test»);",
    "try { «block» failIf(«test»); «block» } catch { «block» } finally { «use» }",
    "switch (typeof «mixed») { case 'number': «block» case 'string': «use» break; default: «use» }",
  ],
};

/** These rely on TypeScript's own narrowing, and have neither `as` nor `any`. */
const SHARED: Grammar = {
  place: ["box.value", "tokens[0]", "record['key']", "shared"],
  change: [
    "",
    "changeAll(++turn);",
    "await changeLater(++turn);",
    "[1, 2].forEach((step) => changeAll(turn += step));",
    "tokens.reverse(); same.value = eitherFor(++turn);",
    "await 0;",
  ],
  narrowing: [
    "if (typeof PLACE === 'number') { «change» takeNumber(PLACE); }",
    "if (typeof PLACE === 'string') { «change» const copy = PLACE; takeText(copy); }",
    "if (typeof PLACE !== 'string') for (const step of [1, 2]) { note(PLACE + step); «change» }",
    "PLACE = 5; «change» numbers.set(turn, PLACE); takeNumber(numbers.get(turn) ?? 0);",
  ],
  wide: ["{ low: turn }", "{ low: 1, high: 2 }", "{ low: 3, high: 'many' }", "{ name: 'porch', low: 4 }"],
  widening: [
    "for (const [key, value] of Object.entries(narrow)) { takeText(key); takeNumber(value); }",
    "Object.values(narrow).forEach(takeNumber);",
    "takeNumber({ high: 0, ...narrow }.high);",
    "const range: { low: number; high?: number } = narrow; takeNumber(range.high ?? 0);",
    "const either: { low: number | string } = narrow; either.low = eitherFor(turn); takeNumber(narrow.low);",
  ],
};

const SUBJECTS = {
  locals: `let list: List = listFor(SEED), other: List = listFor(SEED + 1), mixed: Mixed = mixedFor(SEED);
    let at = 0, turn = 0;
    const short = Uint8Array.of(1, 2, 3), neighbour = Uint8Array.of(4, 5, 6, 7);
    «iteration» «use» «statement» «use»
    show(short.join(), neighbour.join());`,
  narrowings: `let turn = SEED; changeAll(turn);
    for (let round = 0; round < 3; round++) { «narrowing» changeAll(++turn); }`,
  "wider objects": `const turn = SEED, wide = «wide», narrow: { low: number } = wide;
    takeNumber(narrow.low); «widening»`,
};
export type FlowSubject = keyof typeof SUBJECTS;

const PRELUDE = `import { show } from "./show.ts";
type List = Uint8Array | Int8Array | number[] | null;
type Mixed = number | string | boolean | null | undefined;
let digest = 0;
function note(value: unknown): void {
  const text = typeof value + value;
  for (let at = 0; at < text.length; at++) digest = Math.imul(digest ^ text.charCodeAt(at), 16777619) + 1 | 0;
}
function listFor(n: number): List { return [Uint8Array.of(8, 0, 9), new Int8Array(18), [5, 6], null][n % 4]; }
function mixedFor(n: number): Mixed { return [1, "one", null, 0.5, true, undefined, 0][n % 7]; }
function failIf(isFailing: unknown): void { if (isFailing) throw new Error("planned"); }

function eitherFor(n: number): number | string { return n % 3 === 0 ? "t" + n : n; }
const box = { value: eitherFor(1) }, same = box, tokens = [eitherFor(1), eitherFor(3)];
const record: Record<string, number | string> = {}, numbers = new Map<number, number>();
let shared = eitherFor(1);
function changeAll(n: number): void { box.value = tokens[0] = record["key"] = shared = eitherFor(n); }
async function changeLater(n: number): Promise<void> { await 0; changeAll(n); }
function takeNumber(value: number): void { note(value + value); }
function takeText(value: string): void { note(value + value); }`;

/** Returns a module with this many programs, whose seeds follow each other. */
export function flowModule(subject: FlowSubject, firstSeed: number, count: number): string {
  const programs = Array.from({ length: count }, (_, index) => {
    const seed = firstSeed + index;
    const filled = expander(subject === "locals" ? LOCALS : SHARED, seed);
    const place = filled("«place»");
    const body = filled(SUBJECTS[subject]).replaceAll("PLACE", place).replaceAll("SEED", `${seed}`);
    return `export async function seed${seed}() {\n  digest = 0;\n  ${body}\n  show(digest);\n}`;
  });
  return `${PRELUDE}\n${programs.join("\n")}\n`;
}
