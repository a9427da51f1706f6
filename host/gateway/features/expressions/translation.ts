/**
 * Rewrites an expression as strictly typed CEL, and lists the values that it reads. Only what is listed here
 * passes, so there are no loops, no patterns and no strings that grow, and each node is evaluated once at
 * most.
 *
 *   temperature > 5 && !defrosting   ─►   ((asNumber(input(0.0)) > 5.0) && !asTruth(input(1.0), 1.0))
 */
import type { ASTNode } from "@marcbachmann/cel-js";
import { nearest } from "../../../../protocols/nearest.ts";
import {
  AGGREGATES,
  type Aggregate,
  CLOCKS,
  MATH,
  STRING_TESTS,
  WINDOWS,
  type WindowKind,
} from "./functions.ts";

export type ValueType = "number" | "truth" | "string" | "any";

/** Something that an expression reads. A value without `device` and `tag` is one of the rule's own device. */
export interface Input {
  /** As the user has written it. */
  readonly text: string;
  /** The result of keyOfName(). It is empty for the clock. */
  readonly key: string;
  readonly device?: string;
  readonly tag?: string;
  readonly aggregate?: Aggregate;
  readonly window?: { readonly kind: WindowKind; readonly spanMs: number };
  readonly clock?: (typeof CLOCKS)[number];
}

interface Typed {
  readonly code: string;
  readonly type: ValueType;
  /** The position of the input that it is. That input's words decide what "open" means. */
  readonly input?: number;
}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000 };
const WINDOW_MS_MAX = 86_400_000;
const TYPE_WORDS = { number: "a number", truth: "true or false", string: "a string", any: "a value" };
const FUNCTIONS = [
  ...new Set([...MATH.keys(), ...AGGREGATES, ...WINDOWS, ...CLOCKS, "known", "value", "device", "tag"]),
];

/** Names match in any case, and `water_leak` also finds `water-leak`. */
export function keyOfName(name: string): string {
  return name.toLowerCase().replaceAll("_", "-");
}

/** Its methods throw errors whose messages are for the user. */
export class Translation {
  readonly inputs: Input[] = [];

  as(node: ASTNode, wanted: ValueType): string {
    if (node.op === "?:") {
      const [test, yes, no] = node.args;
      return `(${this.as(test, "truth")} ? ${this.as(yes, wanted)} : ${this.as(no, wanted)})`;
    }
    const { code, type, input = -1 } = this.#translate(node);
    if (type === wanted) return code;
    if (wanted === "any") return `dyn(${code})`;
    if (wanted === "number" && type !== "string") return `asNumber(${code})`;
    if (type === "any") return wanted === "truth" ? `asTruth(${code}, ${input}.0)` : `asString(${code})`;
    throw new Error(`${textOf(node)} is ${TYPE_WORDS[type]}, but ${TYPE_WORDS[wanted]} is needed there`);
  }

  #translate(node: ASTNode): Typed {
    const named = namedIn(node);
    if (named?.tag !== undefined)
      throw new Error(`${named.text} stands for several values; put it into one of ${AGGREGATES.join(", ")}`);
    if (named !== undefined) return this.#input(named);
    switch (node.op) {
      case "value":
        return literalOf(node);
      case "?:":
        return { code: this.as(node, "any"), type: "any" };
      case "!_":
        return { code: `(!${this.as(node.args, "truth")})`, type: "truth" };
      case "-_":
        return { code: `(-${this.as(node.args, "number")})`, type: "number" };
      case "&&":
      case "||":
        return { code: `(${this.#join(node.args, "truth", node.op)})`, type: "truth" };
      case "<":
      case "<=":
      case ">":
      case ">=":
        for (const side of node.args)
          if (/^[<>]/.test(side.op)) throw new Error("comparisons cannot be chained; join them with &&");
        return { code: `(${this.#join(node.args, "number", node.op)})`, type: "truth" };
      case "+":
      case "-":
      case "*":
      case "/":
        if (node.op === "-") refuseHyphen(...node.args);
        return { code: `asNumber(${this.#join(node.args, "number", node.op)})`, type: "number" };
      case "%":
        return { code: `remainder(${this.#join(node.args, "number", ",")})`, type: "number" };
      case "==":
      case "!=":
        return this.#among(node.args, node.op === "!=");
      case "in":
        if (node.args[1].op !== "list") throw new Error('"in" needs a list, such as ["sat", "sun"]');
        return this.#among([node.args[0], ...node.args[1].args], false);
      case "call":
        return this.#call(textOf(node), ...node.args);
      case "rcall": {
        const [name, target, [part, extra]] = node.args;
        if (!STRING_TESTS.includes(name) || part === undefined || extra !== undefined)
          throw new Error(
            `.${name}() is not available; a string has ${STRING_TESTS.join(", ")}, each with one argument`,
          );
        return { code: `${this.as(target, "string")}.${name}(${this.as(part, "string")})`, type: "truth" };
      }
      default:
        throw new Error(`${textOf(node)} is not a value; write another device's value as device("ID").NAME`);
    }
  }

  #join(nodes: readonly ASTNode[], type: ValueType, between: string): string {
    return nodes.map((node) => this.as(node, type)).join(` ${between} `);
  }

  #among(nodes: readonly ASTNode[], isNegated: boolean): Typed {
    const all = nodes.map((node) => this.#translate(node));
    const worded = all.find(({ input }) => input !== undefined)?.input ?? -1;
    const [first, ...others] = all.map(({ code }) => `dyn(${code})`);
    return { code: `(${isNegated ? "!" : ""}among(${first}, [${others}], ${worded}.0))`, type: "truth" };
  }

  #input(input: Input): Typed {
    const known = this.inputs.findIndex(({ text }) => text === input.text);
    const at = known < 0 ? this.inputs.push(input) - 1 : known;
    return { code: `input(${at}.0)`, type: "any", input: at };
  }

  #call(text: string, name: string, args: readonly ASTNode[]): Typed {
    const [first, second] = args;
    const [named, math] = [first && namedIn(first), MATH.get(name)];
    const misused = (example: string): Error => new Error(`${name} is used as in ${name}${example}`);
    if (isOneOf(AGGREGATES, name) && named?.tag !== undefined && second === undefined)
      return this.#input({ ...named, text, aggregate: name });
    if (math !== undefined) {
      const digits = name === "round" && args.length === 1 ? ", 0.0" : "";
      if (args.length !== math.length && digits === "")
        throw new Error(`${name} takes ${math.length === 1 ? "one number" : `${math.length} numbers`}`);
      return { code: `${name}(${this.#join(args, "number", ",")}${digits})`, type: "number" };
    }
    if (isOneOf(WINDOWS, name)) {
      const [, count, unit = ""] = /^(\d{1,5})([smh])$/.exec(stringIn(second) ?? "") ?? [];
      const spanMs = Number(count) * (UNIT_MS[unit] ?? 0);
      if (!named || named.tag !== undefined || args.length !== 2 || !(spanMs > 0 && spanMs <= WINDOW_MS_MAX))
        throw misused('(temperature, "10m"), with a time from 1s to 24h');
      return this.#input({ ...named, text, window: { kind: name, spanMs } });
    }
    if (isOneOf(CLOCKS, name)) {
      if (first !== undefined) throw misused("()");
      return this.#input({ text, key: "", clock: name });
    }
    if (name === "known") {
      const input = first && !second ? this.#translate(first).input : undefined;
      if (input === undefined) throw misused("(temperature)");
      return { code: `known(${input}.0)`, type: "truth" };
    }
    if (isOneOf(AGGREGATES, name)) throw misused('(tag("meter").power)');
    if (FUNCTIONS.includes(name)) throw misused(name === "value" ? '("pm2.5")' : '("meter").power');
    const near = nearest(name, FUNCTIONS);
    throw new Error(
      `there is no function ${name}; ${near ? `did you mean ${near}?` : `use one of ${FUNCTIONS.join(", ")}`}`,
    );
  }
}

function namedIn(node: ASTNode): Input | undefined {
  const text = textOf(node);
  const own = node.op === "id" ? node.args : argumentOf(node, "value");
  if (own !== undefined) return { text, key: keyOfName(own) };
  if (node.op !== "." && node.op !== "[]") return undefined;
  const name = node.op === "." ? node.args[1] : stringIn(node.args[1]);
  const [device, tag] = [argumentOf(node.args[0], "device"), argumentOf(node.args[0], "tag")];
  if (name === undefined || (device ?? tag) === undefined) return undefined;
  return { text, key: keyOfName(name), ...(device && { device }), ...(tag && { tag }) };
}

function literalOf(node: Extract<ASTNode, { op: "value" }>): Typed {
  const value = typeof node.args === "bigint" ? Number(node.args) : node.args;
  if (value === null) return { code: "input(-1.0)", type: "any" };
  if (typeof value === "boolean") return { code: String(value), type: "truth" };
  if (typeof value === "string") return { code: JSON.stringify(value), type: "string" };
  if (typeof value === "number" && Number.isFinite(value))
    return { code: value.toExponential(17), type: "number" };
  throw new Error(`${textOf(node)} is neither a number nor a string`);
}

/** Many names have a hyphen, and `dew-point` would silently be a subtraction. */
function refuseHyphen(left: ASTNode, right: ASTNode): void {
  const [before] = /[a-z]\w{0,31}$/i.exec(textOf(left).slice(-32)) ?? [];
  const [after] = /^\w+/.exec(textOf(right)) ?? [];
  if (before && after && right.start === left.end + 1)
    throw new Error(
      `${before}-${after} is ambiguous; write ${before}_${after} for a name, or ${before} - ${after} to subtract`,
    );
}

function argumentOf(node: ASTNode, name: string): string | undefined {
  return node.op === "call" && node.args[0] === name && node.args[1].length === 1
    ? stringIn(node.args[1][0])
    : undefined;
}

function stringIn(node: ASTNode | undefined): string | undefined {
  return node?.op === "value" && typeof node.args === "string" && node.args !== "" ? node.args : undefined;
}

function textOf({ input, start, end }: ASTNode): string {
  return input.slice(start, end);
}

function isOneOf<Name extends string>(names: readonly Name[], name: string): name is Name {
  return names.some((one) => one === name);
}
