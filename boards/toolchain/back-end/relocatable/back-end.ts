/** What a back end provides so that its code can be loaded at any address. */
import type { TrapKind } from "../../../../protocols/table.ts";
import type { Code, Instruction, Label, Site, Test } from "../ir.ts";
import type { Pinned } from "../select.ts";
import type { Frame, Target } from "../target.ts";
import type { Unit } from "../units.ts";
import type { Item, Linked } from "./link.ts";

export interface BackEnd extends Target {
  /** A function pointer is the function's address plus this. */
  readonly pointerTag: number;
  /** These registers hold the limits of the most frequent memory checks throughout the program. */
  readonly limitRegisters: readonly number[];
  /** Short code points to the arena with a register that has short instructions. */
  readonly whenShortened?: Pick<Target, "registers" | "origin">;
  readonly subroutines: Subroutines;
  /** Looks at a whole function before its instructions are selected. */
  prepare(code: Code): void;
  /** Returns the function that the host calls, `enter` in firmware/component/image/relocatable.h. */
  entry(around: Surroundings): Item[];
  encoder(frame: Frame, around: Surroundings): Encoder;
}

/** A back end that has a linker of its own. */
export interface AssemblingBackEnd extends Target, Pick<BackEnd, "pointerTag" | "whenShortened"> {
  assemble(units: readonly Unit[], hosting: Hosting): Assembled;
}

/** The code begins with the function that the host calls. */
export interface Assembled extends Linked {
  readonly pinned: Pinned;
}

export interface Hosting {
  /** Whether size matters more than speed. */
  readonly isShortened: boolean;
  /** Returns the offset of a function in the host's table of imports. */
  importOffset(name: string): number;
}

export interface Surroundings extends Hosting {
  readonly pinned: Pinned;
  /** Returns the label of a stub that all functions share. `write` runs once for each key. */
  stub(key: string, write: () => Item[]): Label;
}

/** An instruction after which the next one always runs. */
export type Straight = Exclude<Instruction, { op: "check" | "trap" | "jump" | "branch" }>;

/** Encodes the parts of one function. blocks.ts puts them in order. */
export interface BlockEncoder<Part> {
  epilogue(): Part[];
  straight(one: Straight): Part[];
  branchIf(test: Test, to: Label): Part[];
  jump(to: Label): Part;
  /** Returns a call whose return address says where the trap was. */
  trap(kind: TrapKind): Part;
}

export interface Encoder extends BlockEncoder<Item> {
  readonly savesReturnAddress: boolean;
  /** It traps unless `neededBytes` of stack are free. With 0 it does not check. */
  prologue(neededBytes: number, site: Site): Item[];
  /** Returns a jump to the callee, which then returns to the caller of a subroutine. */
  tailCall(one: Straight & { op: "call" }): Item[];
}

/** What shorten.ts needs to know about a processor. */
export interface Subroutines {
  /** A short conditional branch reaches a little further than this. */
  readonly nearBytes: number;
  /** A call of two bytes reaches a little further than this, if the processor has one. */
  readonly shortCallBytes?: number;
  readonly returnFromCall: Item;
  call(to: Label): Item;
  jump(to: Label): Item;
  /** Returns code that reports a failed bounds check without its place, whatever the stack holds. */
  outOfBounds(around: Surroundings): Item[];
}
