/** Symbols. The front end's symbols.ts creates those that exist only once, and they have no fields. */
import { descriptionOf } from "./primitives";

export class SymbolObject {
  constructor(readonly text: string | undefined) {}

  get description(): string | undefined {
    return descriptionOf(this);
  }
  toString(): string {
    return `Symbol(${this.description ?? ""})`;
  }
}

/** @exact */
export function newSymbol(description: unknown): SymbolObject {
  return new SymbolObject(description === undefined ? undefined : `${description}`);
}
