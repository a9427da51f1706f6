/** Finds the functions and events of the C program that an app names, wherever the call stands. */
import ts from "typescript";
import {
  HOST_NUMBERS,
  HOST_NUMBERS_MAX,
  type HostEntry,
  type HostNumber,
  type HostTypes,
  typesCode,
} from "../../../../protocols/host-contract.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { boardFunctionOf, literalOf } from "./literal-arguments.ts";
import { isJavaScript } from "./module-syntax.ts";
import { type Problem, problemAt } from "./problems.ts";
import type { Program } from "./program.ts";
import { nameOf, walk } from "./syntax.ts";

const KINDS: ReadonlyMap<string | undefined, HostEntry["kind"]> = new Map([
  ["callHost", "function"],
  ["callHostWith", "function"],
  ["hostFunction", "function"],
  ["hostEvent", "event"],
  ["onHostCall", "event"],
]);
/** Resolving every call would slow each save down. */
const MAY_NAME_ONE = /callHost|host(Function|Event)|onHostCall/;
const C_NAME = new RegExp(`^\\w{1,${LIMITS.NAME_BYTES_MAX}}$`);
const NUMBERS = `${Object.keys(HOST_NUMBERS).join(", ")} or number`;

export function hostContractOf(program: Program): { entries: HostEntry[]; problems: Problem[] } {
  const entries = new Map<string, HostEntry>();
  const problems: Problem[] = [];
  for (const file of program.modules.filter((one) => !isJavaScript(one) && MAY_NAME_ONE.test(one.text)))
    walk(file, (node) => {
      const entry = ts.isCallExpression(node) ? entryOf(program, node) : undefined;
      const problem = typeof entry === "object" ? add(entries, entry) : entry;
      if (problem !== undefined) problems.push(problemAt(node, problem));
    });
  return { entries: [...entries.values()], problems };
}

/** Returns a sentence if the entry contradicts another. */
function add(entries: Map<string, HostEntry>, entry: HostEntry): string | undefined {
  const { kind, name, types } = entry;
  const typed = [...entries.values()].filter((one) => one.types !== undefined);
  const other = typed.find((one) => one.name === name);
  if (types && other && (other.kind !== kind || typesCode(other.types) !== typesCode(types)))
    return `"${name}" is already declared in another way. Declare it once, and import it where you need it.`;
  if (types && !other && typed.length === LIMITS.PROGRAM_CALLS_MAX)
    return `An app can declare at most ${LIMITS.PROGRAM_CALLS_MAX} functions and events of its C program.`;
  if (types || !entries.has(`${kind} ${name}`)) entries.set(`${kind} ${name}`, entry);
  return undefined;
}

/** Returns a sentence if the call is wrong, and undefined if it names nothing. */
function entryOf(program: Program, call: ts.CallExpression): HostEntry | string | undefined {
  const callee = boardFunctionOf(program, call);
  const what = callee && nameOf(callee);
  const kind = KINDS.get(what);
  if (kind === undefined) return undefined;
  const literal = literalOf(program, call.arguments[0]);
  const name = literal && ts.isStringLiteralLike(literal) ? literal.text : undefined;
  if (!what?.startsWith("host")) return name === undefined ? undefined : { kind, name };
  if (name === undefined || !C_NAME.test(name))
    return `${what}() needs its name written out, in up to ${LIMITS.NAME_BYTES_MAX} letters, digits and underscores, because it becomes a name in C.`;
  const written = resolved(program, call.typeArguments?.[0]);
  if (written === undefined || !ts.isFunctionTypeNode(written))
    return `${what}() needs the types of the call, as in ${what}<(celsius: f32) => void>("${name}").`;
  const types = typesOf(program, written, kind);
  return typeof types === "string" ? types : { kind, name, types };
}

function typesOf(
  program: Program,
  written: ts.FunctionTypeNode,
  kind: HostEntry["kind"],
): HostTypes | string {
  const [first] = written.parameters;
  const hasBytes =
    kind === "function" && /^Uint8Array\b/.test(resolved(program, first?.type)?.getText() ?? "");
  const parameters: HostTypes["parameters"][number][] = [];
  for (const { name, type, questionToken, dotDotDotToken } of written.parameters.slice(Number(hasBytes))) {
    const number = questionToken || dotDotDotToken ? undefined : numberOf(program, type);
    if (number === undefined)
      return `The parameter ${name.getText()} must be required, and of the type ${NUMBERS}. Pass a boolean as a u8. Only a function's first parameter can be a Uint8Array.`;
    parameters.push({ name: name.getText(), type: number });
  }
  if (parameters.length > HOST_NUMBERS_MAX)
    return `A call between the app and C has at most ${HOST_NUMBERS_MAX} numbers. A function can take more in a Uint8Array.`;
  const result = kind === "function" ? numberOf(program, written.type) : undefined;
  if (result === undefined && written.type.kind !== ts.SyntaxKind.VoidKeyword)
    return kind === "event"
      ? "An event has no result. Write `=> void`."
      : `The result must be void, ${NUMBERS}.`;
  return { ...(hasBytes && first && { bytes: first.name.getText() }), parameters, ...(result && { result }) };
}

function numberOf(program: Program, written: ts.TypeNode | undefined): HostNumber | undefined {
  const type = resolved(program, written);
  if (type?.kind === ts.SyntaxKind.NumberKeyword) return "f64";
  const alias = type && aliasOf(program, type);
  return alias && Object.hasOwn(HOST_NUMBERS, alias.name.text) ? (alias.name.text as HostNumber) : undefined;
}

/** Follows the app's own aliases. TypeScript's checker would turn an f32 into a number. */
function resolved(program: Program, type: ts.TypeNode | undefined): ts.TypeNode | undefined {
  if (type && ts.isParenthesizedTypeNode(type)) return resolved(program, type.type);
  const alias = type && aliasOf(program, type);
  return alias && !program.isAppApi(alias) ? resolved(program, alias.type) : type;
}

function aliasOf({ checker }: Program, type: ts.TypeNode): ts.TypeAliasDeclaration | undefined {
  const symbol = ts.isTypeReferenceNode(type) ? checker.getSymbolAtLocation(type.typeName) : undefined;
  const named = symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  return named?.declarations?.find(ts.isTypeAliasDeclaration);
}
