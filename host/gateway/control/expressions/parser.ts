/**
 * Parses an expression. The grammar is that of CEL, with the forms that people type added to it. No word is
 * reserved: `not` is an operator only where a name could not stand.
 *
 *   loosest   a ? b : c │ or │ and │ not │ == != │ < <= > >= in │ + - │ * / // % │ ! - │ a.b a[b]   tightest
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { Scanner } from "./scanner.ts";
import { adviceOn } from "./syntax-advice.ts";

export interface Node {
  /** An operator in CEL's spelling, or one of literal, name, list, member, call, method and negate. */
  readonly op: string;
  /** As the user has written it. */
  readonly text: string;
  readonly args: readonly Node[];
  readonly name?: string;
  readonly value?: Value | null;
  readonly unit?: string;
}

export interface Parsed {
  readonly root: Node;
  readonly comments: readonly string[];
}

/** How the two ambiguous forms are read: `a // 2` may end in a comment, and `a ? 10:30` has no time. */
interface Reading {
  readonly divides: boolean;
  readonly hasTimesInBranches: boolean;
}

export const NODES_MAX = 256;
export const TOO_MANY_NODES = `it has more than ${NODES_MAX} parts; move some into a computed value`;
const DEPTH_MAX = 32;
const NAME = /[a-z_]\w*/iy;
const DIVISION = / *\/\/(?= *\d+(?:\.\d+)? *(?:$|[)<>+*/%,]|- *\d|[=!]=))/my;
const SPELLINGS = new Map(
  Object.entries({
    "||": ["or"],
    "&&": ["and"],
    "==": ["=", "===", "is"],
    "!=": ["<>", "!==", "≠", "is not"],
    "<=": ["≤"],
    ">=": ["≥"],
    "*": ["×"],
    "-": ["−"],
  }).flatMap(([op, all]) => all.map((one) => [one, op] as const)),
);
const CONSTANTS = new Map(Object.entries({ true: true, false: false, null: null }));

/** Throws an error whose message says what is wrong, and what to write instead. */
export function parse(text: string): Parsed {
  let first: unknown;
  for (const divides of [true, false])
    for (const hasTimesInBranches of [true, false])
      try {
        return new Parser(text, { divides, hasTimesInBranches }).all();
      } catch (error) {
        first ??= error;
      }
  throw first;
}

class Parser {
  readonly #scanner: Scanner;
  readonly #reading: Reading;
  #nodes = 0;
  /** What surrounds the present position, from the outside in. */
  readonly #around: ("group" | "list" | "yes" | "no")[] = [];
  /** A comparison has begun, and no `and`, `or` or bracket has followed it. */
  #isAtLimit = false;

  constructor(text: string, reading: Reading) {
    this.#scanner = new Scanner(text);
    this.#reading = reading;
  }

  all(): Parsed {
    const root = this.#expression("group");
    this.#expect(/$/y, "an operator such as and, or, == or +");
    return { root, comments: [...this.#scanner.comments.values()] };
  }

  #expression(around: "group" | "list" | "yes" | "no"): Node {
    const start = this.#scanner.next;
    if (this.#around.push(around) > DEPTH_MAX)
      this.#scanner.fail(`it has more than ${DEPTH_MAX} levels; move some into a computed value`);
    const wasAtLimit = this.#isAtLimit;
    let node = this.#chain(/\|\||or\b/iy, () => this.#chain(/&&|and\b/iy, () => this.#negation()));
    if (this.#scanner.take(/\?(?!\?)/y)) {
      const yes = this.#expression("yes");
      this.#expect(/:/y, 'the ":" of test ? a : b');
      node = this.#node(start, "?:", [node, yes, this.#expression("no")]);
    }
    this.#isAtLimit = wasAtLimit;
    this.#around.pop();
    return node;
  }

  #negation(): Node {
    const start = this.#scanner.next;
    this.#isAtLimit = false;
    if (this.#takeNot()) return this.#node(start, "!", [this.#negation()]);
    return this.#chain(/={1,3}(?![<>])|!==?|<>|≠|is\s+not\b|is\b/iy, () => this.#relation());
  }

  #relation(): Node {
    const start = this.#scanner.next;
    let node = this.#sum();
    let middle: Node | undefined;
    for (this.#isAtLimit = true; ;) {
      const op = this.#operator(/[<>]=|[<>](?![<>])|[≤≥]|(?:not\s+)?in\b/iy);
      if (op === undefined) return node;
      const isOrder = !op.endsWith("in");
      const right =
        !isOrder && this.#scanner.take(/\((?!\s*[[(])/y)
          ? this.#node(start, "list", this.#list(")"))
          : this.#sum();
      const test = this.#node(start, isOrder ? op : "in", [(isOrder && middle) || node, right]);
      if (isOrder && middle) node = this.#node(start, "&&", [node, test]);
      else node = op === "not in" ? this.#node(start, "!", [test]) : test;
      middle = isOrder ? right : undefined;
    }
  }

  #sum(): Node {
    return this.#chain(/[+−-]/y, () => this.#product());
  }

  #product(): Node {
    const scanner = this.#scanner;
    const start = scanner.next;
    for (let node = this.#unary(); ;) {
      // A number behind a limit or a factor, as in `t > 25 // 30`, is more likely a remark on it.
      const mayDivide = this.#reading.divides && !this.#isAtLimit && !/\b\d+$/.test(node.text);
      const divides = mayDivide && scanner.take(DIVISION, scanner.at) !== null;
      if (divides) scanner.comments.delete(scanner.at - 2);
      const op = divides ? "//" : this.#operator(/\*(?!\*)|[/%×]/y);
      if (op === undefined) return node;
      node = this.#node(start, op, [node, this.#unary()]);
    }
  }

  #unary(): Node {
    const scanner = this.#scanner;
    const start = scanner.next;
    const sign = this.#takeNot() ? "!" : this.#operator(/!(?!=)|[−-]|\+(?=\d)/y);
    if (sign !== undefined) {
      const operand = this.#unary();
      return sign === "+" ? operand : this.#node(start, sign === "!" ? "!" : "negate", [operand]);
    }
    for (let node = this.#primary(); ;)
      if (scanner.take(/\.(?=\s*[a-z_])/iy)) {
        const name = this.#expect(NAME, "a name");
        const args = scanner.take(/\(/y) ? this.#list(")") : undefined;
        node = this.#node(start, args ? "method" : "member", [node, ...(args ?? [])], { name });
      } else if (scanner.take(/\[/y)) {
        const { value } = this.#expression("group");
        this.#expect(/]/y, 'a closing "]"');
        node = this.#node(start, "member", [node], typeof value === "string" ? { name: value } : {});
      } else return node;
  }

  #primary(): Node {
    const scanner = this.#scanner;
    const start = scanner.next;
    const value = scanner.string();
    if (value !== undefined) return this.#node(start, "literal", [], { value });
    const mayBeTime =
      this.#reading.hasTimesInBranches || this.#around.findLast((one) => one !== "no") !== "yes";
    const isInList = this.#around.lastIndexOf("list") > this.#around.lastIndexOf("group");
    const amount = (mayBeTime ? scanner.time() : undefined) ?? scanner.amount(isInList);
    if (amount !== undefined) return this.#node(start, "literal", [], amount);
    if (scanner.take(/\[/y)) return this.#node(start, "list", this.#list("]"));
    if (scanner.take(/\(/y)) {
      const inner = this.#expression("group");
      this.#expect(/\)/y, 'a closing ")"');
      return inner;
    }
    const name = this.#expect(NAME, "a value");
    const constant = CONSTANTS.get(name);
    if (constant !== undefined) return this.#node(start, "literal", [], { value: constant });
    if (scanner.take(/\(/y)) return this.#node(start, "call", this.#list(")"), { name });
    return this.#node(start, "name", [], { name });
  }

  #list(bracket: ")" | "]"): Node[] {
    const end = bracket === ")" ? /\)/y : /]/y;
    const items: Node[] = [];
    while (!this.#scanner.match(end)) {
      items.push(this.#expression("list"));
      if (!this.#scanner.take(/,/y)) break;
    }
    this.#expect(end, `a comma or a closing "${bracket}"`);
    return items;
  }

  #chain(operators: RegExp, operand: () => Node): Node {
    const start = this.#scanner.next;
    let node = operand();
    for (let op = this.#operator(operators); op !== undefined; op = this.#operator(operators))
      node = this.#node(start, op, [node, operand()]);
    return node;
  }

  #operator(pattern: RegExp): string | undefined {
    const typed = this.#scanner.take(pattern)?.[0].toLowerCase().replace(/\s+/, " ");
    return typed && (SPELLINGS.get(typed) ?? typed);
  }

  #takeNot(): boolean {
    return this.#scanner.hasOperandAt(this.#scanner.next + 3) && this.#scanner.take(/not\b/iy) !== null;
  }

  #expect(pattern: RegExp, what: string): string {
    const scanner = this.#scanner;
    return scanner.take(pattern)?.[0] ?? scanner.fail(adviceOn(scanner.text, scanner.next, what));
  }

  #node(start: number, op: string, args: readonly Node[], more: Partial<Node> = {}): Node {
    this.#nodes += 1;
    if (this.#nodes > NODES_MAX) throw new Error(TOO_MANY_NODES);
    return { op, args, text: this.#scanner.text.slice(start, this.#scanner.at), ...more };
  }
}
