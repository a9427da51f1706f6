/** Random, well-typed programs over the TypeScript that firmware can use. Each is a case for compare.ts. */
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import type { Scope } from "./random-expressions.ts";
import { PRELUDE, type Type } from "./random-patterns.ts";
import { type Place, StatementWriter } from "./random-statements.ts";

const SHOWN: Partial<Record<Type, string>> = {
  view: "#.byteLength > 7 && #.getFloat64(0)",
  point: "#.x, #.label, #.z",
  message: "(#).kind",
  record: "Object.entries(#)",
  animal: "#.weight",
  table: "[...#]",
  set: "[...#]",
  closure: "#(1)",
};

/**
 * Each module uses each of these groups of features with the given probability. The front end infers types
 * for a whole module, so it takes other ways in one that uses little than in one that uses everything.
 */
const FEATURES: readonly (readonly [RegExp, number])[] = [
  [/JSON/, 0.12],
  [/toFixed|toPrecision|toString|parseFloat|parseInt|Number\(|<mixed>/, 0.3],
  [/fround\(Math|hypot/, 0.2],
  [/<string>\.|<words>|String\./, 0.35],
  [/<table>|<set>/, 0.3],
  [/<record>|Object\./, 0.2],
  [/<list>/, 0.5],
  [/<bytes>\./, 0.3],
  [/<view>/, 0.25],
  [/<point>|<animal>|<message>|<pair>/, 0.5],
  [/<error>/, 0.4],
  [/<promise>|Promise\./, 0.35],
  [/setTimeout/, 0.25],
  [/console/, 0.2],
];

/** Returns a module with this many programs, whose seeds follow each other. */
export function randomModule(firstSeed: number, count: number): string {
  const random = seededRandom(firstSeed).fork("features");
  const leftOut = FEATURES.filter(([, probability]) => random.unit() >= probability);
  const allows = (pattern: string): boolean => !leftOut.some(([feature]) => feature.test(pattern));
  const programs = Array.from({ length: count }, (_, index) => randomProgram(firstSeed + index, allows));
  return `${PRELUDE}\n${programs.join("\n")}\n`;
}

function randomProgram(seed: number, allows: Scope["allows"]): string {
  const random = seededRandom(seed);
  const writer = new StatementWriter(random, seed);
  const file: Place = { variables: [], calls: [], allows, isAsync: false, jumps: [], hasTimers: false };
  const top: string[] = [];
  if (random.unit() < 0.2) top.push(writer.topLevelVariable(file));
  if (random.unit() < 0.15) top.push(writer.functionDeclaration(file, 1));
  if (random.unit() < 0.2 && allows("<animal>")) top.push(writer.classDeclaration(file));

  const hasTimers = allows("setTimeout");
  const isAsync = random.unit() < (hasTimers || allows("<promise>") ? 0.35 : 0.05);
  const place: Place = { ...file, isAsync, hasTimers };
  const lines = [writer.declaration(place, "number"), writer.declaration(place), writer.declaration(place)];
  for (let count = 0; count < 3; count += 1) lines.push(writer.statement(place, 2));
  // The outbox holds only a few lines, so a program writes to the console once.
  if (allows("console"))
    lines.push(writer.fill(place, "console.<log|debug|info|warn|error>(<maybe>, <string>, <boolean>);"));
  const shown = place.variables.map(({ name, type }) => (SHOWN[type] ?? "#").replaceAll("#", name));
  const body = [...lines, `show(${shown.join(", ")});`].join("\n  ");
  return [...top, `export ${isAsync ? "async " : ""}function seed${seed}() {\n  ${body}\n}`].join("\n");
}
