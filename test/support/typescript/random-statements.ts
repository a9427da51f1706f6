/** Random statements and declarations. Every loop ends after a few turns, and no function can call itself. */
import type { Random } from "../../../host/io/seams.ts";
import { filled, oneOf, randomExpression, randomPattern, type Scope } from "./random-expressions.ts";
import { TYPED_ARRAYS, TYPES, type Type } from "./random-patterns.ts";

export interface Place extends Scope {
  /** The patterns of the statements that leave this place, such as `break;` in a loop. */
  readonly jumps: readonly string[];
  /** Whether timers may be started here. */
  readonly hasTimers: boolean;
}

/** Half of all variables are numbers, because the choice between integers and doubles has the most cases. */
const DECLARED = [...Object.keys(TYPES), ...Array(19).fill("number"), "string"] as Type[];
const LOOP_STARTS = [0, 0, -2, 254, 2 ** 31 - 3, 2 ** 32 - 2, 0.5];
const CATCH = "catch (error) { show((error as Error).name); }";

/**
 * Callbacks take time, so in Node as on a board the order of two timers is open if they have different delays
 * and are due at almost the same time. With these delays, such timers are at least 250 ms apart.
 */
const TIMEOUT_MS = "<0|1|NaN|undefined|10000|20000>";
const INTERVAL_MS = 7000;
const SLEEP_MS = "<0|4250>";

/** Each of these declares the variables `$0`, `$1` and so on, which have the given types. */
const DESTRUCTURINGS: readonly (readonly [string, ...Type[]])[] = [
  ["const [$0 = 6, ...$1] = <list> as number[];", "number", "list"],
  ["const [$0, $1] = <pair>;", "number", "string"],
  ["const { x: $0, z: $1 = <number> } = <point>;", "number", "number"],
  ["const { a: $0, ...$1 } = <record>;", "number", "record"],
  ["const { at: [, $0] } = { at: [<number>, <number>] };", "number"],
];
const ITERATIONS: readonly (readonly [string, ...Type[]])[] = [
  ["for (const $0 of <list>.slice(0, 3))", "number"],
  ["for (const $0 of <bytes>)", "number"],
  ["for (const $0 of [...<set>])", "number"],
  ["for (const $0 of <string>.slice(0, 3))", "string"],
  ["for (const [$0, $1] of new Map(<table>))", "string", "number"],
  ["for (const [$0, $1] of <list>.slice(0, 3).entries())", "number", "number"],
  ["for (const $0 in <record>)", "string"],
];

export class StatementWriter {
  readonly #random: Random;
  readonly #seed: number;
  #names = 0;

  constructor(random: Random, seed: number) {
    this.#random = random;
    this.#seed = seed;
  }

  fill(place: Place, pattern: string): string {
    return filled(this.#random, place, pattern, 2);
  }

  statement(place: Place, depth: number): string {
    const kind = this.#random.unit();
    if (depth > 0 && kind < 0.15 && place.hasTimers) return this.#timer(place, depth);
    if (depth > 0 && kind < 0.6) return this.#compound(place, depth);
    return this.#simple(place);
  }

  declaration(place: Place, wanted?: Type): string {
    const type = wanted ?? this.#oneOf(DECLARED.filter((one) => place.allows(`<${one}>`)));
    const value = randomExpression(this.#random, place, type, 2);
    const isMutable = this.#random.unit() < 0.75;
    const name = this.#declare(place, type, isMutable);
    return `${isMutable ? "let" : "const"} ${name}: ${TYPES[type]} = ${value};`;
  }

  /** Its first value is a literal, because an exception at the top level would stop the whole module. */
  topLevelVariable(file: Place): string {
    const literal = (): string => randomExpression(this.#random, file, "number", 0);
    if (this.#random.unit() < 0.3) {
      const table = `${this.#oneOf(TYPED_ARRAYS)}.of(${literal()}, ${literal()}, ${literal()})`;
      return `const ${this.#declare(file, "bytes")} = ${table};`;
    }
    const value = literal();
    return `let ${this.#declare(file, "number", true)}: number = ${value};`;
  }

  functionDeclaration(place: Place, depth: number): string {
    const inner = functionPlace(place, "return <number>;");
    const first = this.#declare(inner, "number", true);
    const fallback = this.fill(inner, "<number>");
    const second = this.#declare(inner, "number", true);
    const parameters = `${first}: number, ${second}: number = ${fallback}, ...${this.#declare(inner, "list")}: number[]`;
    const body = this.#functionBody(inner, depth);
    const name = this.#name();
    for (const rest of ["", ", <maybe>", ", <number>, <number>", ", <number>, ...<list>"].filter(
      place.allows,
    ))
      place.calls.push(`${name}(<number>${rest})`);
    return `function ${name}(${parameters}): number ${body}`;
  }

  classDeclaration(file: Place): string {
    const name = this.#name();
    const inner = functionPlace(file, "return <number>;");
    const first = this.fill(inner, "<number>");
    for (const field of ["this.#own", "this.step", "this.total", `${name}.uses`])
      inner.variables.push({ name: field, type: "number", isMutable: true });
    // The `this` of a function or of an object literal's method would be another object.
    const method = {
      ...inner,
      allows: (pattern: string) => file.allows(pattern) && !/function/.test(pattern),
    };
    const getter = this.fill(method, "<number>");
    const amount = this.#declare(method, "number", true);
    const body = this.#functionBody(method, 1);
    file.calls.push(`new ${name}(<number>).feed(<number>)`, `(new ${name}(<number>) as Base).half`);
    return `class ${name} extends ${this.#oneOf(["Base", "Derived"])} {
  static uses = 0;
  #own: number = ${first};
  constructor(private step: number) { super(step + 1); }
  override get half(): number { return ${getter}; }
  #work(${amount}: number): number ${body}
  override feed(amount: number): number { return super.feed(this.#work(amount)) + this.#own; }
}`;
  }

  #simple(place: Place): string {
    const effect = (): string => this.fill(place, randomPattern(this.#random, place, "effect") as string);
    const jumps = [...place.jumps, ...place.jumps, "show(<number>);", "throw <error>;"].filter(place.allows);
    return this.#oneOf([
      effect,
      effect,
      () => this.fill(place, "<assigned>;"),
      () => this.declaration(place),
      () => this.#assignment(place),
      () => this.fill(place, `if (<boolean>) ${this.#oneOf(jumps)}`),
      () => this.#binding(place, place, DESTRUCTURINGS),
    ])();
  }

  #compound(place: Place, depth: number): string {
    const block = (...jumps: string[]): string => this.#block(nested(place, ...jumps), depth);
    const fill = (pattern: string): string => this.fill(place, pattern);
    return this.#oneOf([
      () => `${fill("if (<boolean>)")} ${block()} else ${block()}`,
      () => `${fill("if (<boolean>)")} ${block()}`,
      () => this.#loop(place, depth),
      () => this.#loop(place, depth),
      () => this.#loop(place, depth),
      () => this.#loop(place, depth),
      () => {
        const label = this.#name();
        return `${label}: ${block(`break ${label};`)}`;
      },
      () => {
        const [value, first, second] = this.#oneOf([
          ["(<number> & 3) as number", "0", "1"],
          ["<string> as string", '"a"', '""'],
        ]);
        const head = fill(`switch (${value})`);
        return `${head} { case ${first}: ${block("break;")} case ${second}: ${block()} break; default: ${block()} }`;
      },
      () => `try ${block()} ${CATCH}`,
      () => `try ${block()} ${this.#oneOf([CATCH, "catch {}", ""])} finally ${block()}`,
      () => this.functionDeclaration(place, depth),
      () => {
        const inner = functionPlace(place, "return <number>;");
        const code = `(${this.#declare(inner, "number", true)}: number): number => ${this.#functionBody(inner, depth)}`;
        return `const ${this.#declare(place, "closure")} = ${code};`;
      },
      () => {
        if (!place.allows("<promise>")) return this.declaration(place);
        const body = this.#functionBody(
          { ...functionPlace(place, "return <promise>;"), isAsync: true },
          depth,
        );
        return `const ${this.#declare(place, "promise")} = handled((async (): Promise<number> => ${body})());`;
      },
      () => (place.allows("<promise>") ? `queueMicrotask(${this.#callback(place, depth)});` : block()),
    ])();
  }

  #loop(place: Place, depth: number): string {
    const name = this.#random.unit() < 0.4 ? this.#name() : undefined;
    const label = name === undefined ? "" : `${name}: `;
    const labelled = name === undefined ? [] : [`break ${name};`, `continue ${name};`];
    const inner = nested(place, "break;", "continue;", ...labelled);
    const body = (): string => this.#block(inner, depth);
    const start = this.#oneOf(LOOP_STARTS);
    const counter = (): string => this.#declare(inner, "number");
    return this.#oneOf([
      (i = counter()) => `${label}for (let ${i} = ${start}; ${i} < ${start + 3}; ${i}++) ${body()}`,
      (i = counter()) => `${label}for (let ${i} = ${start}; ${i} >= ${start - 2}; ${i}--) ${body()}`,
      (i = counter()) => {
        const test = `${i}++ < ${start + 3}${this.fill(inner, this.#oneOf(["", " && <boolean>"]))}`;
        return `{ let ${i} = ${start}; ${label}while (${test}) ${body()} show(${i}); }`;
      },
      (i = counter()) =>
        `{ let ${i} = ${start}; ${label}do ${body()} while (--${i} > ${start - 3}); show(${i}); }`,
      () => `${label}${this.#binding(place, inner, ITERATIONS)} ${body()}`,
      () => `${label}${this.#binding(place, inner, ITERATIONS)} ${body()}`,
      () => {
        const source = this.fill(place, "<bytes>");
        const [bytes, i] = [this.#declare(inner, "bytes"), counter()];
        const head = `for (let ${i} = 0; ${i} ${this.#oneOf(["<", "<", "<="])} ${bytes}.length; ${i}++)`;
        const use = `show(${bytes}[${i}${this.#oneOf(["", "", " + 1", " - 1"])}]);`;
        return `{ const ${bytes} = ${source}; ${label}${head} { ${use} ${body()} } }`;
      },
    ])();
  }

  #timer(place: Place, depth: number): string {
    if (place.isAsync && this.#random.unit() < 0.5) return this.fill(place, `await sleep(${SLEEP_MS});`);
    const [id, turns, callback] = [this.#name(), this.#name(), this.#callback(place, depth)];
    if (this.#random.unit() < 0.3) {
      const tick = `() => { if (++${turns} === 3) clearInterval(${id}); (${callback})(); }`;
      return `let ${turns} = 0; const ${id} = setInterval(${tick}, ${INTERVAL_MS});`;
    }
    const start = `const ${id} = setTimeout(${callback}, ${this.fill(place, TIMEOUT_MS)});`;
    return this.#random.unit() < 0.3
      ? `${start} ${this.fill(place, "if (<boolean>)")} clearTimeout(${id});`
      : start;
  }

  /** An exception that leaves a callback stops the app, so the callback catches it. */
  #callback(place: Place, depth: number): string {
    const inner = functionPlace(place, "return;");
    return `() => { try { ${this.statement(inner, depth - 1)} ${this.fill(inner, "show(<number>);")} } ${CATCH} }`;
  }

  #functionBody(inner: Place, depth: number): string {
    return `{ ${this.statement(inner, depth - 1)} return ${this.fill(inner, "<number>")}; }`;
  }

  #block(inner: Place, depth: number): string {
    const count = 1 + (this.#random.u32() % 2);
    return `{ ${Array.from({ length: count }, () => this.statement(inner, depth - 1)).join(" ")} }`;
  }

  /** Fills one of the patterns at `place`, and declares its variables at `inner`. */
  #binding(place: Place, inner: Place, choices: typeof ITERATIONS): string {
    const [pattern, ...types] = this.#oneOf(choices.filter(([one]) => place.allows(one)));
    const code = this.fill(place, pattern);
    const names = types.map((type) => this.#declare(inner, type));
    return code.replaceAll(/\$(\d)/g, (_, index: string) => names[Number(index)] as string);
  }

  /** What holds a closure is not reassigned, so that none can call itself. Strings are cut to stay small. */
  #assignment(place: Place): string {
    const targets = place.variables.filter(({ type, isMutable }) => isMutable && type !== "closure");
    if (targets.length === 0) return this.declaration(place);
    const { name, type } = this.#oneOf(targets);
    const allows = (pattern: string): boolean => place.allows(pattern) && !pattern.includes("scale:");
    const value = randomExpression(this.#random, { ...place, allows }, type, 2);
    return `${name} = ${type === "string" ? `\`\${${value}}\`.slice(0, 16)` : value};`;
  }

  #declare(place: Place, type: Type, isMutable = false): string {
    const name = this.#name();
    place.variables.push({ name, type, isMutable });
    return name;
  }

  #name(): string {
    return `v${this.#seed}_${this.#names++}`;
  }

  #oneOf<Item>(items: readonly Item[]): Item {
    return oneOf(this.#random, items);
  }
}

function nested(place: Place, ...jumps: string[]): Place {
  return {
    ...place,
    variables: [...place.variables],
    calls: [...place.calls],
    jumps: [...place.jumps, ...jumps],
  };
}

function functionPlace(place: Place, exit: string): Place {
  return { ...nested(place), isAsync: false, hasTimers: false, jumps: [exit] };
}
