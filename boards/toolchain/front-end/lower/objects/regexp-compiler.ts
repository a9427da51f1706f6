/** Compiles a pattern to the instructions that library/regexp-machine.ts describes and runs. */
import { type AST, RegExpParser, visitRegExpAST } from "@eslint-community/regexpp";

export interface CompiledPattern {
  readonly source: string;
  readonly flags: string;
  /** Each code unit is an instruction or an operand. */
  readonly code: string;
  /** The name of each group, or "" if it has none. */
  readonly names: readonly string[];
}

const OP = {
  fail: 0,
  match: 1,
  unit: 2,
  set: 3,
  run: 4,
  fork: 5,
  jump: 6,
  save: 7,
  clear: 8,
  progress: 9,
  edge: 10,
  boundary: 11,
  reference: 12,
  look: 13,
  cut: 14,
  direction: 15,
} as const;
const UNLIMITED = 0xffff;
const CODE_UNITS_MAX = 8192;
/** The instruction `fail` stands here, after the header. */
const FAIL_AT = 3;

/** Throws a SyntaxError for a pattern that is wrong or not supported. */
export function compilePattern(text: string, givenFlags: string): CompiledPattern {
  const { source, flags, unicode } = new RegExp(text, givenFlags);
  if (/[dv]/.test(flags))
    throw new SyntaxError("The flags d and v of a regular expression are not supported");
  const tree = new RegExpParser({ ecmaVersion: 2024 }).parsePattern(source, 0, source.length, { unicode });
  const groups: AST.CapturingGroup[] = [];
  visitRegExpAST(tree, { onCapturingGroupEnter: (group) => groups.push(group) });
  const code = new Assembler(flags, groups).assemble(tree);
  return { source, flags, code: String.fromCharCode(...code), names: groups.map(({ name }) => name ?? "") };
}

class Assembler {
  readonly #code: number[] = [];
  readonly #flags: string;
  readonly #groups: readonly AST.CapturingGroup[];
  /** The places that refer to each set of characters. The sets follow the instructions. */
  readonly #sets = new Map<string, number[]>();
  #registers: number;
  #isBackward = false;

  constructor(flags: string, groups: readonly AST.CapturingGroup[]) {
    this.#flags = flags;
    this.#groups = groups;
    this.#registers = 2 * groups.length + 2;
  }

  assemble(tree: AST.Pattern): readonly number[] {
    const isUnicode = this.#flags.includes("u");
    this.#emit(0, this.#groups.length + 1, Number(isUnicode), OP.fail);
    this.#choice(tree);
    this.#emit(OP.match);
    for (const [text, places] of this.#sets) {
      for (const place of places) this.#pointHere(place);
      const bounds = boundsOf(text, this.#flags.replace(/[^isu]/g, ""));
      this.#emit(
        bounds.length,
        ...bounds.flatMap((bound) => (isUnicode ? [bound >> 16, bound & 0xffff] : [bound])),
      );
    }
    return this.#code.with(0, this.#registers);
  }

  /** Returns the place of the last unit, which `pointHere` can fill in later. */
  #emit(...units: readonly number[]): number {
    if (this.#code.push(...units) > CODE_UNITS_MAX)
      throw new SyntaxError("This regular expression is too large. Repeat its groups less often");
    return this.#code.length - 1;
  }

  #pointHere(place: number): void {
    this.#code[place] = this.#code.length;
  }

  #withSet(instruction: number, text: string): void {
    this.#sets.set(text, [...(this.#sets.get(text) ?? []), this.#emit(instruction, 0)]);
  }

  #choice({ alternatives }: { readonly alternatives: readonly AST.Alternative[] }): void {
    const exits = alternatives.flatMap(({ elements }, index) => {
      const fork = index < alternatives.length - 1 ? this.#emit(OP.fork, 0) : undefined;
      for (const element of this.#isBackward ? elements.toReversed() : elements) this.#element(element);
      if (fork === undefined) return [];
      const exit = this.#emit(OP.jump, 0);
      this.#pointHere(fork);
      return exit;
    });
    for (const exit of exits) this.#pointHere(exit);
  }

  #element(node: AST.Element): void {
    if (node.type === "Character" && node.value < 0xd800 && !this.#flags.includes("i"))
      this.#emit(OP.unit, node.value);
    else if (node.type === "Group") this.#choice(node);
    else if (node.type === "Quantifier") this.#repetition(node);
    else if (node.type === "Assertion") this.#assertion(node);
    else if (node.type === "CapturingGroup") {
      this.#emit(OP.save, this.#registerOf(node) + Number(this.#isBackward));
      this.#choice(node);
      this.#emit(OP.save, this.#registerOf(node) + Number(!this.#isBackward));
    } else if (node.type === "Backreference") {
      if (this.#flags.includes("i"))
        throw new SyntaxError("A backreference is not supported with the flag i");
      this.#emit(OP.reference, this.#registerOf(node.resolved as AST.CapturingGroup));
    } else this.#withSet(OP.set, textOf(node));
  }

  #assertion(node: AST.Assertion): void {
    if (node.kind === "word") {
      this.#withSet(OP.boundary, "\\w");
      this.#emit(Number(node.negate));
    } else if ("alternatives" in node) {
      const register = this.#registers++;
      const outer = this.#isBackward;
      const failure = this.#emit(OP.look, register, FAIL_AT);
      this.#turn(node.kind === "lookbehind");
      this.#choice(node);
      this.#turn(outer);
      this.#emit(OP.cut, register);
      if (!node.negate) return;
      this.#emit(OP.fail);
      this.#pointHere(failure);
    } else this.#emit(OP.edge, Number(node.kind === "start"), Number(this.#flags.includes("m")));
  }

  #turn(isBackward: boolean): void {
    if (isBackward !== this.#isBackward) this.#emit(OP.direction);
    this.#isBackward = isBackward;
  }

  #repetition({ element, min, max, greedy }: AST.Quantifier): void {
    if (greedy && !this.#isBackward && element.type.startsWith("Character")) {
      this.#withSet(OP.run, textOf(element));
      this.#emit(Math.min(min, UNLIMITED), Math.min(max, UNLIMITED));
      return;
    }
    const inner = this.#groups.filter(({ start, end }) => start >= element.start && end <= element.end);
    const turn = (): void => {
      for (const group of max > 1 ? inner : [])
        this.#emit(OP.clear, this.#registerOf(group), OP.clear, this.#registerOf(group) + 1);
      this.#element(element);
    };
    for (let count = 0; count < Math.min(min, CODE_UNITS_MAX); count += 1) turn();
    // An optional turn must not match the empty string.
    const register = mayBeEmpty(element) ? this.#registers++ : undefined;
    const start = this.#code.length;
    const exits: number[] = [];
    for (let left = max === Infinity ? 1 : max - min; left > 0; left -= 1) {
      exits.push(greedy ? this.#emit(OP.fork, 0) : this.#emit(OP.fork, this.#code.length + 4, OP.jump, 0));
      if (register !== undefined) this.#emit(OP.save, register);
      turn();
      if (register !== undefined) this.#emit(OP.progress, register);
    }
    if (max === Infinity) this.#emit(OP.jump, start);
    for (const exit of exits) this.#pointHere(exit);
  }

  #registerOf(group: AST.CapturingGroup): number {
    return 2 * this.#groups.indexOf(group) + 2;
  }
}

function mayBeEmpty(node: AST.Element): boolean {
  if (node.type === "Quantifier") return node.min === 0 || mayBeEmpty(node.element);
  if (node.type === "Group" || node.type === "CapturingGroup")
    return node.alternatives.some(({ elements }) => elements.every(mayBeEmpty));
  return node.type === "Assertion" || node.type === "Backreference";
}

function textOf(node: AST.Element): string {
  return node.type === "Character" && node.value <= 0xffff
    ? `\\u${node.value.toString(16).padStart(4, "0")}`
    : node.raw;
}

const knownBounds = new Map<string, readonly number[]>();

/**
 * Returns the characters at which membership in a set changes. The engine that runs the build decides for
 * each character, so case folding and Unicode properties need no tables here.
 */
function boundsOf(text: string, flags: string): readonly number[] {
  const pattern = new RegExp(`^${text}$`, flags);
  const known = knownBounds.get(`${pattern}`);
  if (known !== undefined) return known;
  const bounds: number[] = [];
  for (let point = 0, last = pattern.unicode ? 0x10ffff : 0xffff; point <= last; point += 1)
    if (pattern.test(String.fromCodePoint(point)) === (bounds.length % 2 === 0)) bounds.push(point);
  knownBounds.set(`${pattern}`, bounds);
  return bounds;
}
