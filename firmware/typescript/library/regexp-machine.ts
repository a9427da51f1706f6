/**
 * Runs the instructions that the front end's regexp-compiler.ts makes of a pattern. The machine backtracks
 * with a stack on the heap. That stack and the number of steps are limited, so a text can at worst cause a
 * RangeError.
 *
 * The code begins with the number of registers, the number of groups, and 1 for the flag u. A register holds
 * a position plus 1, or 0. A set is a count, and then the characters at which membership changes.
 */
import { codeUnitAt } from "./primitives";
import { codePointOf } from "./string.ts";

/** The comments name the operands. An instruction that is not listed fails. */
enum Instruction {
  Match = 1,
  /** A code unit. */
  Unit,
  /** The address of a set. */
  Set,
  /** A set, and the least and most characters to take from it. */
  Run,
  /** The address to try if what follows fails. */
  Fork,
  Jump,
  /** Each of these three has a register. `Progress` fails if that holds the current position. */
  Save,
  Clear,
  Progress,
  /** 1 for the start or 0 for the end, and 1 if that of a line counts. */
  Edge,
  /** The set of word characters, and 1 to negate. */
  Boundary,
  /** The first register of a group. */
  Reference,
  /** A register for the height of the stack, and the address to go to if the lookaround's content fails. */
  Look,
  /** That register. The choices since `Look` are dropped. */
  Cut,
  /** Reverses the direction of reading. */
  Direction,
}

const START = 4;
/** An entry of the stack has an address, a position and the lowest position to retry, or is one of these. */
const RESTORE = 0;
const TURN = 1;
const DROPPED = 2;
const ENTRIES_MAX = 1024;
const STEPS_MAX = 200_000;
const TEXT_LENGTH_MAX = 0xfffe;

let steps: i32 = 0;

/** Begins to count steps. All searches for one call of a method share the limit. */
export function resetSteps(taken = 0): void {
  steps = taken;
}

export function stepsTaken(): number {
  return steps;
}

/** Returns the registers of the first match from a position. The first two hold its start and its end. */
export function search(code: string, text: string, from: number, isSticky: boolean): Uint16Array | undefined {
  if (text.length > TEXT_LENGTH_MAX) giveUp();
  const machine = new Machine(code, text);
  for (let start: i32 = machine.isInPair(from) ? from - 1 : from; start <= text.length; start++) {
    // Unlike the standard, Node also finds an empty match inside a character of two code units.
    if (machine.matchesAt(start)) return machine.registers;
    if (isSticky && start >= from) break;
  }
  return undefined;
}

function giveUp(): never {
  throw new RangeError("The regular expression is too complex for this text");
}

class Machine {
  readonly registers: Uint16Array;
  private readonly isUnicode: boolean;
  private stack = new Uint16Array(3 * 8);
  private height: i32 = 0;

  private address: i32 = 0;
  private at: i32 = 0;
  private isBackward = false;

  constructor(
    private readonly code: string,
    private readonly text: string,
  ) {
    this.registers = new Uint16Array(codeUnitAt(code, 0) & 0x3fff);
    this.isUnicode = codeUnitAt(code, 2) === 1;
  }

  matchesAt(start: number): boolean {
    this.address = START;
    this.at = start;
    for (let instruction = this.fetch(); instruction !== Instruction.Match; instruction = this.fetch()) {
      if (++steps > STEPS_MAX) giveUp();
      if (!this.execute(instruction) && !this.backtrack()) return false;
    }
    this.registers[0] = start + 1;
    this.registers[1] = this.at + 1;
    return true;
  }

  /** Whether a position lies inside a character of two code units. */
  isInPair(at: number): boolean {
    return this.isUnicode && at > 0 && at < this.text.length && codePointOf(this.text, at - 1) > 0xffff;
  }

  private fetch(): number {
    return codeUnitAt(this.code, this.address++);
  }

  private execute(instruction: number): boolean {
    if (instruction === Instruction.Direction) {
      this.isBackward = !this.isBackward;
      return this.push(TURN, 0, 0);
    }
    const operand = this.fetch();
    const { at, registers } = this;
    switch (instruction) {
      case Instruction.Unit:
        return this.read() === operand;
      case Instruction.Set:
        return this.isIn(operand, this.read());
      case Instruction.Run:
        return this.run(operand, this.fetch(), this.fetch());
      case Instruction.Fork:
        return this.push(operand, at, at);
      case Instruction.Jump:
        this.address = operand;
        return true;
      case Instruction.Save:
      case Instruction.Clear:
        this.push(RESTORE, operand, registers[operand] | 0);
        registers[operand] = instruction === Instruction.Save ? at + 1 : 0;
        return true;
      case Instruction.Progress:
        return (registers[operand] | 0) !== at + 1;
      case Instruction.Edge: {
        const unit = this.unitAt(at - operand);
        return (this.fetch() === 1 && (unit === 10 || unit === 13 || (unit | 1) === 0x2029)) || unit < 0;
      }
      case Instruction.Boundary:
        return (
          (this.isIn(operand, this.unitAt(at - 1)) === this.isIn(operand, this.unitAt(at))) ===
          (this.fetch() === 1)
        );
      case Instruction.Reference:
        return this.repeat((registers[operand] | 0) - 1, (registers[operand + 1] | 0) - 1);
      case Instruction.Look:
        registers[operand] = this.height;
        return this.push(this.fetch(), at, at);
      case Instruction.Cut:
        return this.cut(registers[operand] | 0);
      default:
        return false;
    }
  }

  private unitAt(at: i32): number {
    return at >= 0 && at < this.text.length ? codeUnitAt(this.text, at) : -1;
  }

  /** Passes one character and returns it. The result is -1 at the end of the text, or inside a pair. */
  private read(): number {
    if (this.isInPair(this.at)) return -1;
    const step = this.isBackward ? -1 : 1;
    this.at += step;
    const { at } = this;
    if (!this.isInPair(at)) return this.unitAt(this.isBackward ? at : at - 1);
    this.at += step;
    return codePointOf(this.text, (at - 1) & 0xffff);
  }

  private isIn(set: number, point: number): boolean {
    const { code } = this;
    let low: i32 = 0;
    for (let high: i32 = codeUnitAt(code, set); low < high;) {
      const middle = (low + high) >> 1;
      const bound = this.isUnicode
        ? (codeUnitAt(code, set + 2 * middle + 1) << 16) | codeUnitAt(code, set + 2 * middle + 2)
        : codeUnitAt(code, set + middle + 1);
      if (bound <= point) low = middle + 1;
      else high = middle;
    }
    return (low & 1) === 1;
  }

  /** One entry of the stack stands for all shorter runs. */
  private run(set: number, least: number, most: number): boolean {
    let lowest = this.at;
    let end = this.at;
    let count: i32 = 0;
    for (; count < most && this.isIn(set, this.read()); count++) {
      end = this.at;
      if (count < least) lowest = end;
    }
    this.at = end;
    steps += count;
    return count >= least && (end === lowest || this.push(this.address, end - 1, lowest));
  }

  private repeat(from: number, to: number): boolean {
    if (from < 0 || to < 0) return !this.isInPair(this.at);
    const start = this.isBackward ? this.at - (to - from) : this.at;
    for (let at = from; at < to; at++, steps++)
      if (this.unitAt(at) !== this.unitAt(start + at - from)) return false;
    this.at = this.isBackward ? start : start + to - from;
    return !this.isInPair(this.at);
  }

  private cut(height: number): boolean {
    const { stack } = this;
    this.at = stack[height + 1];
    for (let at: i32 = height; at < this.height; at += 3) if (stack[at] !== RESTORE) stack[at] = DROPPED;
    while (this.height > height && stack[this.height - 3] === DROPPED) this.height -= 3;
    return true;
  }

  private push(address: i32, first: i32, second: i32): boolean {
    const { height, stack } = this;
    if (height === stack.length) {
      if (height >= 3 * ENTRIES_MAX) giveUp();
      this.stack = new Uint16Array((2 * height) & 0x3fff);
      for (let at = 0; at < stack.length; at++) this.stack[at] = stack[at];
    }
    this.stack[this.height++] = address;
    this.stack[this.height++] = first;
    this.stack[this.height++] = second;
    return true;
  }

  /** Returns false if no choice is left. */
  private backtrack(): boolean {
    const { stack } = this;
    while (this.height > 0) {
      const second = stack[--this.height | 0] | 0;
      const first = stack[--this.height | 0] | 0;
      const address = stack[--this.height | 0] | 0;
      if (address === RESTORE) this.registers[first] = second;
      else if (address === TURN) this.isBackward = !this.isBackward;
      else if (address !== DROPPED) {
        if (first > second) this.push(address, first - 1, second);
        this.address = address;
        this.at = first;
        if (first === second || !this.isInPair(first)) return true;
      }
    }
    return false;
  }
}
