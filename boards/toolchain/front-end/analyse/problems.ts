/** Reasons why an app cannot be built, each with its place in the source. */
import type ts from "typescript";

export interface Problem {
  readonly file: ts.SourceFile;
  readonly position: number;
  /** Says what is wrong and what to write instead. */
  readonly message: string;
  /** TypeScript's number, for its own errors. */
  readonly code?: number;
}

export function problemAt(node: ts.Node, message: string): Problem {
  return { file: node.getSourceFile(), position: node.getStart(), message };
}

/** Ends the lowering of one statement. Lowering continues with the next, so that a build reports many. */
export class Refusal extends Error {
  readonly problem: Problem;

  constructor(node: ts.Node, message: string) {
    super(message);
    this.problem = problemAt(node, message);
  }
}
