/**
 * Turns the syntax tree of a file into that of its edited text, and keeps the nodes that both have. The front
 * end identifies functions, variables and shapes by their nodes, so what it knows about them stays usable.
 */
import ts from "typescript";
import { functionNameOf, isAsync, isFunctionNode, isGenerator, nameOf } from "./syntax.ts";

/** A node is `edited` if it is kept, but its text has changed. */
export type Change = "added" | "edited" | "removed";

/** Afterwards, `file` is as if it had just been parsed, and `parsed` must not be used. */
export function graft(
  file: ts.SourceFile,
  parsed: ts.SourceFile,
  note: (node: ts.Node, change: Change) => void,
): void {
  const textOf = ({ pos, end }: ts.Node, { text }: ts.SourceFile): string => text.slice(pos, end).trim();
  const targets = new Map<ts.Node, ts.Node>();
  const noteAll = (node: ts.Node, change: Change): void => {
    note(node, change);
    if (change === "added") targets.set(node, node);
    for (const child of childrenOf(node)) noteAll(child, change);
  };
  const keys = [(node: ts.Node, source: ts.SourceFile) => labelOf(node) + textOf(node, source), labelOf];
  const pair = (old: ts.Node, fresh: ts.Node): void => {
    targets.set(fresh, old);
    if (textOf(old, file) !== textOf(fresh, parsed)) note(old, "edited");
    const unpaired = new Set(childrenOf(old));
    const children = childrenOf(fresh);
    for (const keyOf of keys) {
      if (unpaired.size === 0) break;
      const waiting = Map.groupBy(unpaired, (child) => keyOf(child, file));
      for (const child of children) {
        const partner = targets.has(child) ? undefined : waiting.get(keyOf(child, parsed))?.shift();
        if (partner !== undefined && unpaired.delete(partner)) pair(partner, child);
      }
    }
    for (const child of unpaired) noteAll(child, "removed");
    for (const child of children) if (!targets.has(child)) noteAll(child, "added");
  };
  pair(file, parsed);
  for (const [fresh, target] of targets) overwrite(target, fresh, targets);
}

function childrenOf(node: ts.Node & { readonly jsDoc?: readonly ts.Node[] }): readonly ts.Node[] {
  const children = [...(node.jsDoc ?? [])];
  ts.forEachChild(node, (child) => void children.push(child));
  return children;
}

/** Only nodes with the same label are paired. That of a function has all that its callers rely on. */
function labelOf(node: ts.Node): string {
  return `${node.kind} ${detailsOf(node)} `;
}

function detailsOf(node: ts.Node): unknown {
  if (isFunctionNode(node)) {
    const parameters = node.parameters.map((one) => [
      nameOf(one) === "this",
      one.dotDotDotToken !== undefined,
      one.initializer !== undefined,
    ]);
    return [
      functionNameOf(node),
      isAsync(node),
      isGenerator(node),
      ts.getCombinedModifierFlags(node),
      parameters,
    ];
  }
  if (ts.isExpressionStatement(node) || ts.isCallExpression(node)) return detailsOf(node.expression);
  if (ts.isVariableStatement(node)) return detailsOf(node.declarationList);
  if (ts.isVariableDeclarationList(node))
    return [node.flags & ts.NodeFlags.BlockScoped, node.declarations.map(detailsOf)];
  const { name = node } = node as ts.NamedDeclaration;
  return ts.isMemberName(name) ? name.text : "";
}

/** This also erases what TypeScript's binder and checker have noted on the node. */
function overwrite(target: ts.Node, fresh: ts.Node, targets: ReadonlyMap<unknown, ts.Node>): void {
  for (const key of Object.keys(target)) if (!Object.hasOwn(fresh, key)) Reflect.set(target, key, undefined);
  for (const [key, value] of Object.entries(fresh)) {
    if (Array.isArray(value))
      for (const [at, element] of value.entries()) value[at] = targets.get(element) ?? element;
    Reflect.set(target, key, targets.get(value) ?? value);
  }
}
