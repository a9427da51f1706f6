/** Converts between an expression and a list of comparisons, which a form can show with things to pick. */
import { type Node, parse } from "../../../../gateway/control/expressions/parser.ts";
import { numberIn } from "../../../typed-number.ts";

export const COMPARISONS: Readonly<Record<string, string>> = {
  "<": "is below",
  ">": "is above",
  "<=": "is at most",
  ">=": "is at least",
  "==": "is",
  "!=": "is not",
};
/** It stands in the place of a device. No id has brackets. */
export const CLOCK = "hour()";

export interface Clause {
  /** It is empty for the rule's own device. */
  readonly device: string;
  readonly name: string;
  readonly op: string;
  /** A part of an expression, such as 18, "open" or target + 1. */
  readonly limit: string;
}

export interface Clauses {
  readonly joiner: "and" | "or";
  readonly list: readonly Clause[];
}

/** These bind more tightly than a comparison, so their text needs no brackets. */
const LIMIT_OPS = ["literal", "negate", "name", "member", "+", "-", "*", "/"];
const SPECIAL_NAME = /^(true|false|null|site|trigger|not|on|off|open|closed)$/i;

/** Returns undefined for an expression that says more than such a list can. */
export function clausesOf(text: string): Clauses | undefined {
  if (text.trim() === "") return { joiner: "and", list: [] };
  try {
    const { root, comments } = parse(text);
    const op = root.op === "||" ? "||" : "&&";
    const partsOf = (node: Node): Node[] => (node.op === op ? node.args.flatMap(partsOf) : [node]);
    const list = partsOf(root).map(clauseOf);
    if (comments.length > 0 || !list.every((one) => one !== undefined)) return undefined;
    return { joiner: op === "||" ? "or" : "and", list };
  } catch {
    return undefined;
  }
}

/** An unfinished clause makes the expression invalid, so that it is never left out unnoticed. */
export function expressionOf({ joiner, list }: Clauses): string {
  return list
    .map(({ op, limit, ...value }) => {
      const reference = referenceOf(value);
      if (op === "==" && /^(true|false)$/.test(limit)) return `${limit === "true" ? "" : "!"}${reference}`;
      return `${reference} ${op} ${isLimit(limit) ? withPlainNumber(limit) : "?"}`;
    })
    .join(` ${joiner} `);
}

/** A comment or an `or` in a limit would change what the other clauses mean. */
export function isLimit(typed: string): boolean {
  const text = withPlainNumber(typed);
  try {
    return !/\/\//.test(text.replace(/"[^"]*"/g, "")) && LIMIT_OPS.includes(parse(text).root.op);
  } catch {
    return false;
  }
}

/** An expression has 22.5 where people type 22,5. */
function withPlainNumber(typed: string): string {
  const number = numberIn(typed);
  return typeof number === "number" && /\d[,\s]\d/.test(typed) ? String(number) : typed.trim();
}

export function referenceOf({ device, name }: Pick<Clause, "device" | "name">): string {
  if (device === CLOCK) return CLOCK;
  if (name === "") return "?";
  const bare = name.replaceAll("-", "_");
  const isPlain = /^[a-z_]\w*$/i.test(bare);
  if (device === "") return isPlain && !SPECIAL_NAME.test(bare) ? bare : `value(${JSON.stringify(name)})`;
  const owner = device === "computed" && isPlain ? "site" : `device(${JSON.stringify(device)})`;
  return isPlain ? `${owner}.${bare}` : `${owner}[${JSON.stringify(name)}]`;
}

function clauseOf(node: Node): Clause | undefined {
  const [left = node, right] = node.args;
  if (right === undefined) {
    const value = valueIn(node.op === "!" ? left : node);
    return value && { ...value, op: "==", limit: String(node.op !== "!") };
  }
  const value = valueIn(left);
  // `on == power` compares a word, and `power == true` may read another value than `power` alone.
  const isSpecial = SPECIAL_NAME.test(left.text) || typeof right.value === "boolean";
  const isSimple = node.op in COMPARISONS && LIMIT_OPS.includes(right.op) && !isSpecial;
  return isSimple && value ? { ...value, op: node.op, limit: right.text } : undefined;
}

function valueIn(node: Node): Pick<Clause, "device" | "name"> | undefined {
  const { op, name, args, text } = node;
  if (text === CLOCK) return { device: CLOCK, name: "" };
  const own = op === "name" ? name : argumentOf(node, "value");
  if (own !== undefined) return { device: "", name: own };
  const device = args[0]?.text === "site" ? "computed" : argumentOf(args[0], "device");
  return op === "member" && name && device ? { device, name } : undefined;
}

function argumentOf(node: Node | undefined, called: string): string | undefined {
  const value = node?.op === "call" && node.name === called && node.args.length === 1 && node.args[0]?.value;
  return typeof value === "string" ? value : undefined;
}
