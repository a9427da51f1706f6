/** The statements of the generated code, before they are printed. Expressions are AssemblyScript text. */
import type ts from "typescript";

export interface Label {
  readonly id: number;
}

export type Statement = { readonly node: ts.Node } & (
  | { readonly kind: "line"; readonly text: string }
  | { readonly kind: "if"; readonly test: string; readonly yes: Statement[]; readonly no: Statement[] }
  /** A jump to its label leaves it. A loop otherwise repeats for ever. */
  | { readonly kind: "block" | "loop"; readonly label: Label; readonly body: Statement[] }
  | { readonly kind: "jump"; readonly label: Label }
  /** An async function returns here, and continues here when it is resumed (suspension.ts). */
  | { readonly kind: "suspend" }
);

export function childrenOf(statement: Statement): readonly Statement[] {
  if (statement.kind === "if") return [...statement.yes, ...statement.no];
  return statement.kind === "block" || statement.kind === "loop" ? statement.body : [];
}
