/** The statements of the generated code, before they are printed. Expressions are AssemblyScript text. */
import type ts from "typescript";

export interface Label {
  readonly id: number;
}

/**
 * What a line calls, if that can lead to a collection: the allocator, a part of the SDK that may call back,
 * or the generated function of this name. Such a line has one call, and reads no reference after it.
 */
export type Callee = "allocator" | "sdk" | `fn${string}`;

export type Statement = { readonly node: ts.Node } & (
  | {
      readonly kind: "line";
      readonly text: string;
      readonly callee?: Callee | undefined;
      readonly isRare?: boolean;
    }
  | { readonly kind: "if"; readonly test: string; readonly yes: Statement[]; readonly no: Statement[] }
  /** A jump to its label leaves it. A loop otherwise repeats for ever. */
  | { readonly kind: "block" | "loop"; readonly label: Label; readonly body: Statement[] }
  | { readonly kind: "jump"; readonly label: Label }
  /** An async function returns here, and continues here when it is resumed (suspension.ts). */
  | { readonly kind: "suspend"; readonly reads: readonly [promise: string, frame: string] }
);

export const END_OF_RARE_WAY = "/* The rare way ends. */";

export function childrenOf(statement: Statement): readonly Statement[] {
  if (statement.kind === "if") return [...statement.yes, ...statement.no];
  return statement.kind === "block" || statement.kind === "loop" ? statement.body : [];
}

/** Returns the statements and all that are nested in them, in the order of the source. */
export function flattened(statements: readonly Statement[]): readonly Statement[] {
  return statements.flatMap((statement) => [statement, ...flattened(childrenOf(statement))]);
}

export function withChildren(
  statement: Statement,
  rewrite: (statement: Statement) => Statement[],
): Statement {
  if (statement.kind === "if")
    return { ...statement, yes: statement.yes.flatMap(rewrite), no: statement.no.flatMap(rewrite) };
  return "body" in statement ? { ...statement, body: statement.body.flatMap(rewrite) } : statement;
}
