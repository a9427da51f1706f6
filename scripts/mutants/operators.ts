/**
 * Lists the mutants of a source file. A mutant is one small change, of the kind that a tired programmer makes.
 * AssemblyScript has TypeScript's syntax, so one parser serves both.
 */
import ts from "typescript";

export interface Mutant {
  /** The path from the repository's root. */
  readonly file: string;
  /** Lines and columns count from 1. */
  readonly line: number;
  readonly column: number;
  /** The offset in the file at which `to` replaces `from`. */
  readonly start: number;
  readonly from: string;
  readonly to: string;
}

type Change = readonly [node: ts.Node, to: string];

const OPERATORS = new Map([
  ...bothWays("< <=", "> >=", "=== !==", "== !=", "&& ||", "+ -", "+= -=", "* /", "*= /=", "<< >>", "& |"),
  ["%", "*"],
]);
const FUNCTIONS = new Map(bothWays("some every", "min max"));
/** The arguments of these calls only make up messages, and the core is built without its assertions. */
const MESSAGE_CALL = /Error$|^assert$|(^console|\b#?log(ger)?\??)\.(trace|debug|info|log|warn|error|fatal)$/;

/** Returns the mutants in the order of the text. */
export function mutantsOf(file: string, source: string): readonly Mutant[] {
  const parsed = ts.createSourceFile(file, source, ts.ScriptTarget.Latest, true);
  const mutants: Mutant[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node) || ts.isImportDeclaration(node) || isMessage(node)) return;
    const change = changeOf(node);
    if (change !== undefined) {
      const [changed, to] = change;
      const start = changed.getStart();
      const { line, character } = parsed.getLineAndCharacterOfPosition(start);
      mutants.push({ file, line: line + 1, column: character + 1, start, from: changed.getText(), to });
    }
    ts.forEachChild(node, visit);
  };
  visit(parsed);
  return mutants.sort((a, b) => a.start - b.start);
}

export function withMutant(source: string, { start, from, to }: Mutant): string {
  return source.slice(0, start) + to + source.slice(start + from.length);
}

function changeOf(node: ts.Node): Change | undefined {
  if (ts.isBinaryExpression(node)) {
    const to = OPERATORS.get(node.operatorToken.getText());
    const joinsTexts = to?.startsWith("-") && (isText(node.left) || isText(node.right));
    return to === undefined || joinsTexts ? undefined : [node.operatorToken, to];
  }
  if (ts.isPrefixUnaryExpression(node)) {
    const { ExclamationToken, MinusToken } = ts.SyntaxKind;
    const negates = node.operator === ExclamationToken || node.operator === MinusToken;
    return negates ? [node, ` ${node.operand.getText()}`] : undefined;
  }
  if (ts.isIfStatement(node)) return negated(node.expression);
  if (ts.isConditionalExpression(node)) return negated(node.condition);
  if (ts.isNumericLiteral(node)) return [node, plusOne(node.getText())];
  if (node.kind === ts.SyntaxKind.TrueKeyword) return [node, "false"];
  if (node.kind === ts.SyntaxKind.FalseKeyword) return [node, "true"];
  if (ts.isCallExpression(node)) {
    const name = ts.isPropertyAccessExpression(node.expression) ? node.expression.name : node.expression;
    const to = ts.isIdentifier(name) ? FUNCTIONS.get(name.text) : undefined;
    return to === undefined ? undefined : [name, to];
  }
  return ts.isExpressionStatement(node) && isRemovable(node.expression) ? [node, ";"] : undefined;
}

/** Negates a condition, unless another mutant does that by changing its `!` or `===`. */
function negated(condition: ts.Expression): Change | undefined {
  const isEquality = ts.isBinaryExpression(condition) && /^[=!]=/.test(condition.operatorToken.getText());
  return isEquality || ts.isPrefixUnaryExpression(condition)
    ? undefined
    : [condition, `!(${condition.getText()})`];
}

function isRemovable(statement: ts.Expression): boolean {
  if (ts.isAwaitExpression(statement) || ts.isVoidExpression(statement))
    return isRemovable(statement.expression);
  const callsSuper =
    ts.isCallExpression(statement) && statement.expression.kind === ts.SyntaxKind.SuperKeyword;
  return !callsSuper && !isMessage(statement);
}

/** A template counts as a message if it has two words in a row. */
function isMessage(node: ts.Node): boolean {
  if (ts.isCallExpression(node) || ts.isNewExpression(node))
    return MESSAGE_CALL.test(node.expression.getText());
  if (!ts.isTemplateExpression(node)) return false;
  const texts = [node.head, ...node.templateSpans.map(({ literal }) => literal)];
  return texts.some(({ text }) => /[a-z] [a-z]/.test(text));
}

function isText(node: ts.Expression): boolean {
  if (ts.isBinaryExpression(node))
    return node.operatorToken.getText() === "+" && [node.left, node.right].some(isText);
  return ts.isStringLiteralLike(node) || ts.isTemplateExpression(node);
}

/** A float stays a float, because AssemblyScript takes a literal's type from its notation. */
function plusOne(literal: string): string {
  const digits = literal.replaceAll("_", "");
  if (/^0[box]/.test(digits)) return `0x${(BigInt(digits) + 1n).toString(16)}`;
  return /[.e]/i.test(digits) ? `(${literal} + 1.0)` : `${BigInt(digits) + 1n}`;
}

function bothWays(...pairs: readonly string[]): (readonly [string, string])[] {
  return pairs.flatMap((pair) => {
    const [one = "", other = ""] = pair.split(" ");
    return [[one, other] as const, [other, one] as const];
  });
}
