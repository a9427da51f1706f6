/**
 * Finds AssemblyScript arithmetic that builds, but gives another result than a TypeScript programmer expects.
 * The types of expressions exist only while the compiler works, so this file listens to four of its methods.
 * It never changes what they return.
 */
import { isOwn } from "../wasm/source-map.ts";

/** The parts of the compiler that are used here. */
interface Syntax {
  readonly kind: number;
  readonly range: {
    readonly start: number;
    readonly end: number;
    readonly source: { readonly normalizedPath: string; readonly text: string; lineAt(at: number): number };
  };
  readonly expression?: Syntax;
  readonly operand?: Syntax;
  readonly left?: Syntax;
  readonly right?: Syntax;
  readonly operator?: number;
}
interface Declaration {
  readonly name?: { readonly text: string };
  readonly type?: unknown;
  readonly initializer?: Syntax | null;
}
interface Variable {
  readonly declaration?: Declaration;
  readonly type?: Type;
  is(flag: number): boolean;
}
interface Type {
  readonly size: number;
  readonly isIntegerValue: boolean;
  readonly isSignedIntegerValue: boolean;
  readonly isFloatValue: boolean;
}
interface Compiler {
  readonly program: object;
  readonly currentType: Type;
  readonly currentFlow: { lookup(name: string): Variable | null; lookupLocal(name: string): Variable | null };
}
interface AssemblyScript {
  readonly Compiler: { readonly prototype: Record<string, (...values: never[]) => unknown> };
  readonly NodeKind: Readonly<Record<"Parenthesized" | "Binary" | "UnaryPrefix" | "Literal", number>>;
  readonly CommonFlags: { readonly Const: number };
  operatorTokenToString(token: number): string;
}

const ARITHMETIC: Readonly<Record<string, (left: bigint, right: bigint) => bigint | undefined>> = {
  "+": (left, right) => left + right,
  "-": (left, right) => left - right,
  "*": (left, right) => left * right,
  "/": (left, right) => (right !== 0n && left % right === 0n ? left / right : undefined),
  "**": (left, right) => (right >= 0n && right <= 128n ? left ** right : undefined),
};
const SHIFTS = /^(<<|>>>?)=?$/;
const BITWISE = /^[|&^]$/;
const QUOTED_MAX = 60;

const listeners = new WeakMap<object, Pitfalls>();
let isListening = false;

export class Pitfalls {
  readonly #as: AssemblyScript;
  readonly #types = new Map<Syntax, Type>();
  readonly #variables = new Map<Syntax, Variable>();
  readonly #locals = new Map<Variable, Declaration>();
  readonly #found = new Map<Syntax, string>();

  /** Listens to the compilation of `program`. */
  constructor(assemblyScript: unknown, program: object) {
    this.#as = assemblyScript as AssemblyScript;
    listeners.set(program, this);
    if (isListening) return;
    isListening = true;
    const listen = <Values extends unknown[]>(
      method: string,
      listener: (pitfalls: Pitfalls, compiler: Compiler, ...values: Values) => void,
    ): void => {
      const { prototype } = this.#as.Compiler;
      const original = prototype[method] as (...values: unknown[]) => unknown;
      prototype[method] = function (this: Compiler, ...values: unknown[]) {
        const result = original.apply(this, values);
        const pitfalls = listeners.get(this.program);
        if (pitfalls !== undefined) listener(pitfalls, this, ...(values as Values));
        return result;
      };
    };
    listen("compileBinaryExpression", (self, compiler, node: Syntax) =>
      self.#binary(node, compiler.currentType),
    );
    listen(
      "convertExpression",
      (self, _compiler, _code: number, from: Type, to: Type, _: boolean, node: Syntax) =>
        self.#conversion(node, from, to),
    );
    listen("compileIdentifierExpression", (self, { currentFlow }, node: Syntax & { text: string }) => {
      const variable = isOwn(node.range.source.normalizedPath) && currentFlow.lookup(node.text);
      if (variable) self.#variables.set(node, variable);
    });
    listen(
      "compileVariableStatement",
      (self, { currentFlow }, { declarations }: { declarations: Declaration[] }) => {
        for (const declaration of declarations) {
          const local = currentFlow.lookupLocal(declaration.name?.text ?? "");
          if (local) self.#locals.set(local, declaration);
        }
      },
    );
  }

  /** Returns one warning for each place, in the order of the source. */
  warnings(): readonly string[] {
    return [...this.#found]
      .map(([{ range }, text]) => ({ ...range, file: range.source.normalizedPath, text }))
      .sort((a, b) => a.file.localeCompare(b.file) || a.start - b.start)
      .map(({ file, source, start, text }) => `${file}:${source.lineAt(start)}: ${text}`);
  }

  #binary(node: Syntax, result: Type): void {
    // A statement such as `word >>= 32` has no result.
    const type = result.size > 0 ? result : (this.#variables.get(node.left as Syntax)?.type ?? result);
    if (!isOwn(node.range.source.normalizedPath) || !type.isIntegerValue) return;
    this.#types.set(node, type);
    const [left, right] = [node.left, node.right] as [Syntax, Syntax];
    const amount = SHIFTS.test(this.#operator(node)) ? this.#constant(right) : undefined;
    if (amount !== undefined && amount >= type.size) {
      const wider = amount < 32n ? "u32" : "u64";
      this.#found.set(
        node,
        `${quoted(node)} shifts a value of ${type.size} bits by ${amount}, which counts as ${amount % BigInt(type.size)}. Widen it first: ${wider}(${textOf(left)}).`,
      );
    }
    const value = this.#constant(node);
    if (value === undefined || value === wrapped(value, type)) return;
    // Only the outermost overflow of an expression is reported.
    for (const part of this.#parts(node)) if (part.range.start >= node.range.start) this.#found.delete(part);
    this.#found.set(
      node,
      `${quoted(node)} is ${value}, which does not fit ${nameOf(type)}, so it becomes ${wrapped(value, type)}. Write the first number with a decimal point, or inside i64().`,
    );
  }

  #conversion(node: Syntax | null, from: Type, to: Type): void {
    if (!node || !from.isIntegerValue || !isOwn(node.range.source.normalizedPath)) return;
    for (const part of this.#parts(node)) {
      const type = this.#types.get(part);
      if (type === undefined || this.#found.has(part)) continue;
      const [operator, left] = [this.#operator(part), part.left as Syntax];
      if (operator === "/" && to.isFloatValue && this.#constant(part) === undefined)
        this.#found.set(
          part,
          `${quoted(part)} divides whole numbers and drops the fraction before the result becomes a float. Write f64(${textOf(left)}) / f64(${textOf(part.right as Syntax)}), or ${nameOf(type)}(${textOf(part)}) if you mean that.`,
        );
      if (
        operator === "<<" &&
        type.size < 32 &&
        to.size > type.size &&
        this.#constant(part.right as Syntax) !== 0n
      )
        this.#found.set(
          part,
          `${quoted(part)} is computed in ${type.size} bits, so the higher bits are lost before the result is widened. Widen it first: u32(${textOf(left)}).`,
        );
    }
  }

  /**
   * Lists an expression and the arithmetic that it is computed from. It follows variables whose type is
   * inferred, because their author has not asked for a whole number.
   */
  #parts(node: Syntax, found = new Set<Syntax>()): ReadonlySet<Syntax> {
    if (found.has(node)) return found;
    found.add(node);
    const operator = this.#operator(node);
    const declaration = this.#declarationOf(node);
    const inner = [
      this.#enclosed(node),
      declaration?.type ? undefined : declaration?.initializer,
      ...(operator in ARITHMETIC || BITWISE.test(operator) ? [node.left, node.right, node.operand] : []),
    ];
    for (const part of inner) if (part) this.#parts(part, found);
    return found;
  }

  /** Returns the exact value of arithmetic on whole literals and constants. */
  #constant(node: Syntax, depth = 0): bigint | undefined {
    const of = (part: Syntax | null | undefined) =>
      part && depth < 64 ? this.#constant(part, depth + 1) : undefined;
    if (node.kind === this.#as.NodeKind.Literal) {
      const digits = textOf(node).replaceAll("_", "");
      return /^(\d+|0[box][\da-f]+)$/i.test(digits) ? BigInt(digits) : undefined;
    }
    const operator = this.#operator(node);
    if (node.operand !== undefined) {
      const value = of(node.operand);
      return value === undefined ? undefined : ARITHMETIC[operator]?.(0n, value);
    }
    if (operator in ARITHMETIC) {
      const [left, right] = [of(node.left), of(node.right)];
      return left === undefined || right === undefined ? undefined : ARITHMETIC[operator]?.(left, right);
    }
    const isConstant = this.#variables.get(node)?.is(this.#as.CommonFlags.Const);
    return of(isConstant ? this.#declarationOf(node)?.initializer : this.#enclosed(node));
  }

  #declarationOf(node: Syntax): Declaration | undefined {
    const variable = this.#variables.get(node);
    return variable && (this.#locals.get(variable) ?? variable.declaration);
  }

  #enclosed(node: Syntax): Syntax | undefined {
    return node.kind === this.#as.NodeKind.Parenthesized ? node.expression : undefined;
  }

  #operator({ kind, operator = 0 }: Syntax): string {
    const { NodeKind, operatorTokenToString } = this.#as;
    return kind === NodeKind.Binary || kind === NodeKind.UnaryPrefix ? operatorTokenToString(operator) : "";
  }
}

function wrapped(value: bigint, { size, isSignedIntegerValue }: Type): bigint {
  return isSignedIntegerValue ? BigInt.asIntN(size, value) : BigInt.asUintN(size, value);
}

function nameOf({ size, isSignedIntegerValue }: Type): string {
  return `${isSignedIntegerValue ? "i" : "u"}${size}`;
}

function textOf({ range }: Syntax): string {
  const text = range.source.text.slice(range.start, range.end).replace(/\s+/g, " ");
  return text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}…` : text;
}

function quoted(node: Syntax): string {
  return `\`${textOf(node)}\``;
}
