/**
 * Finds the names and pins that an app writes out, wherever the call stands. The build runs only setup(), so
 * it would not see that a timer sends an event whose name is too long.
 */
import ts from "typescript";
import { LIMITS } from "../../../../protocols/table.ts";
import type { LiteralPin } from "../../rehearsal/literal-pins.ts";
import { isJavaScript } from "./module-syntax.ts";
import { type Problem, problemAt } from "./problems.ts";
import type { Program } from "./program.ts";
import { nameOf, walk } from "./syntax.ts";

type Limit = readonly [what: string, bytesMax: number];
type Pin = Omit<LiteralPin, "file" | "line"> & { readonly node: ts.Node };

const EVENT: Limit = ["The name of an event", LIMITS.NAME_BYTES_MAX];
const TOPIC: Limit = ["A topic", LIMITS.TOPIC_BYTES_MAX];
const KEY: Limit = ["A key of Storage", LIMITS.STORAGE_KEY_BYTES_MAX];
/** The limit of the first argument, by the name of the function, or of the method's class. */
const LIMIT_OF: ReadonlyMap<string | undefined, Limit> = new Map([
  ["event", EVENT],
  ["eventWith", EVENT],
  ["publish", TOPIC],
  ["publishBytes", TOPIC],
  ["Storage", KEY],
]);
const PIN_PARAMETER = /^(pin|sda|scl|sck|mosi|miso|cs|dout|tx|rx)$/;
/** These ask the board for their pins as soon as they are created. */
const CLAIMS_AT_ONCE = /^(Input|Output|Pwm|Switch|Uart)$/;

export function literalArgumentsOf(program: Program): { warnings: Problem[]; pins: Pin[] } {
  const warnings: Problem[] = [];
  const pins: Pin[] = [];
  for (const file of program.modules.filter((one) => !isJavaScript(one)))
    walk(file, (node) => {
      if (ts.isCallExpression(node)) warnings.push(...wrongName(program, node));
      else if (ts.isNewExpression(node)) pins.push(...pinsOf(program, node));
    });
  return { warnings, pins };
}

function wrongName(program: Program, call: ts.CallExpression): readonly Problem[] {
  const name = literalOf(program, call.arguments[0]);
  if (name === undefined || !ts.isStringLiteralLike(name)) return [];
  const bytes = Buffer.byteLength(name.text);
  // No limit is lower, and resolving every call would slow each save down.
  if (bytes > 0 && bytes <= LIMITS.NAME_BYTES_MAX) return [];
  const callee = boardFunctionOf(program, call);
  const limit = callee && LIMIT_OF.get(nameOf(ts.isMethodDeclaration(callee) ? callee.parent : callee));
  if (limit === undefined || (bytes > 0 && bytes <= limit[1])) return [];
  const message = `${limit[0]} must have 1 to ${limit[1]} bytes, but "${name.text}" has ${bytes}. The board will refuse this call.`;
  return [problemAt(call, message)];
}

function pinsOf(program: Program, node: ts.NewExpression): readonly Pin[] {
  const literals = (node.arguments ?? []).map((argument) => literalOf(program, argument));
  if (!literals.some(Boolean) || node.arguments?.some(ts.isSpreadElement)) return [];
  const callee = boardFunctionOf(program, node);
  const isCertain = CLAIMS_AT_ONCE.test(nameOf(callee?.parent ?? node) ?? "") && runsAtStart(program, node);
  return (callee?.parameters ?? []).flatMap(({ name }, index) => {
    const literal = literals[index];
    if (literal === undefined || !ts.isNumericLiteral(literal) || !PIN_PARAMETER.test(name.getText()))
      return [];
    const pin = Number(literal.text);
    return pin === (pin & 0xffff) ? { node, pin, isCertain } : [];
  });
}

/** Returns what a call calls, if that belongs to the SDK or to `tardigrade/app`. */
export function boardFunctionOf(
  program: Program,
  call: ts.CallExpression | ts.NewExpression,
): ts.SignatureDeclaration | undefined {
  const declaration = program.checker.getResolvedSignature(call)?.declaration;
  if (declaration === undefined || ts.isJSDocSignature(declaration)) return undefined;
  return program.originOf(declaration) === "sdk" || program.isAppApi(declaration) ? declaration : undefined;
}

/** Returns the literal that an argument is, also through a constant. */
export function literalOf(
  program: Program,
  node: ts.Expression | undefined,
): ts.LiteralExpression | undefined {
  const declaration = node && ts.isIdentifier(node) ? program.declarationOf(node) : undefined;
  const isConstant =
    declaration !== undefined &&
    ts.isVariableDeclaration(declaration) &&
    declaration.type === undefined &&
    (declaration.parent.flags & ts.NodeFlags.Const) !== 0;
  const value = isConstant ? declaration.initializer : node;
  return value && ts.isLiteralExpression(value) ? value : undefined;
}

/** Whether the expression is the value of a top-level variable, or a statement of the top level. */
function runsAtStart({ imported }: Program, { parent }: ts.Node): boolean {
  const statement = ts.isVariableDeclaration(parent) ? parent.parent.parent : parent;
  const isPlain = ts.isVariableStatement(statement) || ts.isExpressionStatement(statement);
  return isPlain && ts.isSourceFile(statement.parent) && imported.includes(statement.parent);
}
