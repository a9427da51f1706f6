/**
 * Finds the names of the events that an app can send, so that the gateway can report a rule for any other. A `*` stands
 * for a part that only the running app knows.
 */
import ts from "typescript";
import type { Program } from "../analyse/program.ts";
import { nameOf, walk } from "../analyse/syntax.ts";
import type { Lowered } from "../lower/lower.ts";

const SENDERS: ReadonlySet<string | undefined> = new Set(["event", "eventWith"]);
const ANY = "*";

/** Returns undefined if the app can send any name, or sends none. */
export function eventNamesOf({ world: { program }, units }: Lowered): readonly string[] | undefined {
  const library = units.flatMap(({ node }) => (program.isAppApi(node) ? node : []));
  // Without the function that all events pass, there is nothing to search for.
  const isReached = library.some((node) => isSender(program, node));
  const names = new Set<string>();
  const aliases = aliasesIn(program.modules);
  for (const root of [...program.modules, ...library.filter((node) => !isSender(program, node))])
    walk(root, (node) => {
      if (!ts.isIdentifier(node) || !aliases.has(node.text)) return;
      const declaration = program.declarationOf(node);
      if (declaration === undefined || declaration === node.parent || !isSender(program, declaration)) return;
      const callee = ts.isPropertyAccessExpression(node.parent) ? node.parent : node;
      const call = callee.parent;
      const [first] = ts.isCallExpression(call) && call.expression === callee ? call.arguments : [];
      for (const name of first === undefined ? [ANY] : patternsOf(program, first)) names.add(name);
    });
  // The declarations of a package in JavaScript do not show what it calls.
  const isUnknown = names.has(ANY) || (isReached && program.hasUntypedCode);
  return isUnknown || names.size === 0 ? undefined : [...names].sort();
}

/** Returns the senders' names, and those that imports and exports give them. */
function aliasesIn(modules: readonly ts.SourceFile[]): ReadonlySet<string | undefined> {
  const aliases = new Set(SENDERS);
  const visit = (node: ts.Node): void => {
    if (ts.isImportOrExportSpecifier(node) && aliases.has(node.propertyName?.text))
      aliases.add(node.name.text);
    else ts.forEachChild(node, visit);
  };
  for (const statement of modules.flatMap(({ statements }) => [...statements]))
    if (ts.isImportDeclaration(statement) || ts.isExportDeclaration(statement)) visit(statement);
  return aliases;
}

function isSender(program: Program, node: ts.Node): boolean {
  const isOurs = program.originOf(node) === "sdk" || program.isAppApi(node);
  return isOurs && ts.isFunctionDeclaration(node) && SENDERS.has(nameOf(node));
}

function patternsOf(program: Program, node: ts.Expression): readonly string[] {
  const escaped = (text: string): string => text.replaceAll(",", ANY);
  if (ts.isTemplateExpression(node))
    return [
      escaped(
        [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join(ANY),
      ),
    ];
  const type = program.checker.getTypeAtLocation(node);
  return (type.isUnion() ? type.types : [type]).map((one) =>
    one.isStringLiteral() ? escaped(one.value) : ANY,
  );
}
