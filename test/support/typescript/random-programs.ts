/** Random, well-typed programs over the TypeScript that firmware can use. Each is a case for compare.ts. */
import type { Random } from "../../../host/io/seams.ts";
import { seededRandom } from "../../../host/world/random.ts";
import {
  filled,
  oneOf,
  PRELUDE,
  randomExpression,
  type Scope,
  TYPES,
  type Type,
} from "./random-expressions.ts";

/** Half of all variables are numbers, because the choice between integers and doubles has the most cases. */
const DECLARED = [...Object.keys(TYPES), ...Array(14).fill("number"), "string"] as Type[];

const EFFECTS = [
  ...[
    "<assigned>;",
    "<assigned>;",
    "<assigned>;",
    "<assigned>;",
    "show(<number>);",
    "show(<number>, <string>);",
  ],
  ...["<list>.push(<number>);", "<list>[(<number> >>> 0) % 5] = <number>;", "<list>.splice(<number>, 1);"],
  ...[
    "<bytes>[<number> * 1] = <number>;",
    "<bytes>[<number> & 3] += <number>;",
    "<point>.x += <number>;",
    "<point>.z ??= <number>;",
  ],
  ...["<animal>.half = <number>;", "<record>[<string>] = <number>;", "delete <record>[<string>];"],
];

const SHOWN: Partial<Record<Type, string>> = {
  point: "#.x, #.label, #.z",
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
  [/<string>\.|<words>/, 0.35],
  [/<table>|<set>/, 0.3],
  [/<record>|Object\./, 0.2],
  [/<list>/, 0.5],
  [/subarray/, 0.15],
  [/<point>|<animal>/, 0.5],
];

/** Returns a module with this many programs, whose seeds follow each other. */
export function randomModule(firstSeed: number, count: number): string {
  const random = seededRandom(firstSeed).fork("features");
  const leftOut = FEATURES.filter(([, probability]) => random.unit() >= probability);
  const allows = (pattern: string): boolean => !leftOut.some(([feature]) => feature.test(pattern));
  const programs = Array.from({ length: count }, (_, index) =>
    new ProgramWriter(firstSeed + index).write(allows),
  );
  return `${PRELUDE}\n${programs.join("\n")}\n`;
}

class ProgramWriter {
  readonly #seed: number;
  readonly #random: Random;
  #names = 0;

  constructor(seed: number) {
    this.#seed = seed;
    this.#random = seededRandom(seed);
  }

  write(allows: Scope["allows"]): string {
    const scope: Scope = { variables: [], allows, isAsync: this.#random.unit() < 0.15 };
    const lines = [this.#declaration(scope, "number"), this.#declaration(scope), this.#declaration(scope)];
    for (let count = 0; count < 3; count += 1) lines.push(this.#statement(scope, 2, false));
    const shown = scope.variables.map(({ name, type }) => (SHOWN[type] ?? "#").replaceAll("#", name));
    return `export ${scope.isAsync ? "async " : ""}function seed${this.#seed}() {\n  ${lines.join("\n  ")}\n  show(${shown.join(", ")});\n}`;
  }

  #declaration(scope: Scope, wanted?: Type): string {
    const type =
      wanted ??
      oneOf(
        this.#random,
        DECLARED.filter((one) => scope.allows(`<${one}>`)),
      );
    const value = randomExpression(this.#random, scope, type, 2);
    const isMutable = this.#random.unit() < 0.75;
    const name = this.#declare(scope, type, isMutable);
    return `${isMutable ? "let" : "const"} ${name}: ${TYPES[type]} = ${value};`;
  }

  #declare(scope: Scope, type: Type, isMutable = false): string {
    const name = `v${this.#names++}`;
    scope.variables.push({ name, type, isMutable });
    return name;
  }

  #statement(scope: Scope, depth: number, isInLoop: boolean): string {
    const random = this.#random;
    const fill = (pattern: string, within = scope): string => filled(random, within, pattern, 2);
    const nested = (): Scope => ({ ...scope, variables: [...scope.variables] });
    const block = (within = nested(), isLoop = isInLoop): string =>
      `{ ${Array.from({ length: 1 + (random.u32() % 2) }, () => this.#statement(within, depth - 1, isLoop)).join(" ")} }`;
    const loop = (head: (inner: Scope) => string): string => {
      const inner = nested();
      return `${head(inner)} ${block(inner, true)}`;
    };
    const simple = [
      () => fill(oneOf(random, EFFECTS.filter(scope.allows))),
      () => fill(oneOf(random, EFFECTS.filter(scope.allows))),
      () => fill("<assigned>;"),
      () => this.#declaration(scope),
      () => this.#assignment(scope),
      () =>
        `${fill("if (<boolean>)")} ${isInLoop ? oneOf(random, ["break;", "continue;"]) : fill("show(<number>);")}`,
      () => {
        if (!scope.allows("<list><point>")) return this.#declaration(scope);
        const [list, point] = [fill("<list>"), fill("<point>")];
        const [first, rest, x] = [
          this.#declare(scope, "number"),
          this.#declare(scope, "list"),
          this.#declare(scope, "number"),
        ];
        return `const [${first} = 6, ...${rest}] = ${list} as number[], { x: ${x} } = ${point};`;
      },
    ];
    const compound = [
      () => `${fill("if (<boolean>)")} ${block()} else ${block()}`,
      () => `${fill("if (<boolean>)")} ${block()}`,
      () =>
        loop((inner) => {
          const [start, i] = [
            oneOf(random, [0, 0, -2, 254, 2 ** 31 - 3, 2 ** 32 - 2, 0.5]),
            this.#declare(inner, "number"),
          ];
          const isUp = random.unit() < 0.7;
          return `for (let ${i} = ${start}; ${isUp ? `${i} < ${start + 3}; ${i}++` : `${i} >= ${start - 2}; ${i}--`})`;
        }),
      () =>
        loop((inner) => {
          const source = fill(
            oneOf(random, ["<list>.slice(0, 3)", "<bytes>", "[...<set>]"].filter(scope.allows)),
          );
          return `for (const ${this.#declare(inner, "number")} of ${source})`;
        }),
      () => {
        const [source, inner] = [fill("<bytes>"), nested()];
        const [bytes, i] = [this.#declare(inner, "bytes"), this.#declare(inner, "number")];
        const test = oneOf(random, ["<", "<", "<="]);
        const use = `show(${bytes}[${i}${oneOf(random, ["", "", " + 1", " - 1"])}]);`;
        return `{ const ${bytes} = ${source}; for (let ${i} = 0; ${i} ${test} ${bytes}.length; ${i}++) { ${use} ${block(inner, true)} } }`;
      },
      () =>
        `${fill("switch ((<number> & 3) as number)")} { case 0: ${block()} case 1: ${block()} break; default: ${block()} }`,
      () =>
        `try ${block()} catch (error) { show((error as Error).name); }${random.unit() < 0.4 ? ` finally ${block()}` : ""}`,
      () => {
        const inner = { ...nested(), isAsync: false };
        const parameter = this.#declare(inner, "number", true);
        const code = `{ ${this.#statement(inner, depth - 1, false)} return ${fill("<number>", inner)}; }`;
        return `const ${this.#declare(scope, "closure")} = (${parameter}: number): number => ${code};`;
      },
    ];
    return oneOf(random, depth > 0 && random.unit() < 0.6 ? compound : simple)();
  }

  /** Closures are not reassigned, so that none can call itself. Strings are cut, so that they stay small. */
  #assignment(scope: Scope): string {
    const targets = scope.variables.filter(({ type, isMutable }) => isMutable && type !== "closure");
    if (targets.length === 0) return this.#declaration(scope);
    const { name, type } = oneOf(this.#random, targets);
    const value = randomExpression(this.#random, scope, type, 2);
    return `${name} = ${type === "string" ? `\`\${${value}}\`.slice(0, 16)` : value};`;
  }
}
