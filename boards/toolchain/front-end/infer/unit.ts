/** The functions of the generated code, and their variables. */
import type ts from "typescript";
import type { Problem } from "../analyse/problems.ts";
import type { Statement } from "./code.ts";
import type { Inferred, Representation } from "./inferred.ts";
import type { Field, Shape } from "./shapes.ts";
import { Slot } from "./slot.ts";

export interface Variable {
  /** Its name in the generated code. */
  readonly name: string;
  readonly declaration: ts.Node;
  readonly slot: Slot;
  /** The function that declares it. A top-level variable has none. */
  readonly owner: Unit | undefined;
  /** Whether it keeps its first value. */
  readonly isConstant: boolean;
  /** For a constant that holds a table in static data, the code of that table's address. */
  address?: string;
  /** The shape of the object that holds it, if closures share it. */
  readonly cell: Shape | undefined;
  /** Whether it may be used before its declaration has run. It then holds a box, which at first is a hole. */
  readonly isChecked: boolean;
}

/** The slot and the local of each member of an object that is never created (local-objects.ts). */
export type LocalObject = ReadonlyMap<string, { readonly slot: Slot; readonly name: string }>;

/** A function of the generated code. One function of the source can have several, for different callers. */
export class Unit {
  readonly name: string;
  /** The name that a trap shows. */
  readonly title: string;
  /** A function, a file for its top level, or a class for the initializers of its fields. */
  readonly node: ts.Node;
  /** For a closure, the function that creates it. */
  readonly parent: Unit | undefined;
  readonly parameters: Slot[] = [];
  readonly receiver: Slot = new Slot();
  readonly result: Slot = new Slot();
  /** This becomes true if the function can end with an exception. */
  readonly throws: Slot = new Slot();
  /** This becomes true if the function can change which line of the app is noted as the current one. */
  readonly marksSite: Slot = new Slot();
  /** This becomes true if a loop calls the function, also through others. */
  readonly isBusy: Slot = new Slot();
  /** This becomes true if a caller, or one of its callers, calls it inside a `try` (callers.ts). */
  readonly isGuarded: Slot = new Slot();
  /** This becomes true if it can run after setup() has returned. */
  readonly isLate: Slot = new Slot();
  readonly variables: Map<ts.Node, Variable> = new Map();
  /** The variables that the quick versions of its loops declare (versions.ts). */
  readonly quickVariables: Map<ts.Node, Variable> = new Map();
  /** All versions of a function share this. */
  captured: Map<Variable, Field> = new Map();
  closure: Shape | undefined;
  frame: Shape | undefined;
  /** Whether the SDK calls it, after setup() has returned. */
  isCallback = false;
  /** Whether it gets the fields of a local object in place of `this` (class-escapes.ts). */
  hasLocalThis = false;
  output: Output = emptyOutput();

  constructor(names: { name: string; title: string }, node: ts.Node, parent: Unit | undefined) {
    this.name = names.name;
    this.title = names.title;
    this.node = node;
    this.parent = parent;
  }

  parameter(index: number): Slot {
    this.parameters[index] ??= new Slot();
    return this.parameters[index];
  }
}

export type Kinds = Pick<Inferred, "kinds" | "shapes" | "families">;

export interface Risk {
  readonly node: ts.Node;
  readonly cause: string;
  /** The value that is not supported can be an array. */
  readonly isOfArray?: boolean;
}

/** What the last lowering of a function gave. */
export interface Output {
  /** The parameters and the result type, as AssemblyScript. */
  signature: string;
  /** The parameters that hold values of the program. */
  readonly parameters: Map<string, Representation>;
  /** Its frame on the root stack, if it has one. A brief one exists only around rare calls (roots.ts). */
  rootFrame: { readonly bytes: number; readonly opening: string; readonly isBrief: boolean } | undefined;
  statements: Statement[];
  readonly locals: Map<string, Representation>;
  /** The locals that hold one of the two forms of a number. Computing them has no effect. */
  readonly heldNumbers: Set<string>;
  readonly callees: Set<Unit>;
  readonly problems: Problem[];
  readonly warnings: Problem[];
  /** The expressions that never give a value. A cause is a message, or a function that never returns. */
  readonly deadEnds: { readonly node: ts.Node; readonly cause: string | Unit }[];
  /** The operations that are not supported for some of the kinds of value that can reach them. */
  readonly risks: Risk[];
  /** The values that this function of the library does not support, and what it passes to the library. */
  readonly refusedValues: (Kinds & { readonly cause: string })[];
  readonly libraryCalls: (Kinds & { readonly node: ts.Node; readonly callee: Unit })[];
  /** What this function of the library takes out of arrays and objects, or gets from functions of the app. */
  readonly takenValues: { readonly source: Kinds; readonly taken: Kinds }[];
  /** The shapes that each expression can have, if it can be an object. */
  readonly objects: Map<ts.Node, bigint>;
  /** Whether a type that the app declares has narrowed a value. */
  reliesOnTypes: boolean;
  allocates: boolean;
  /** A call of the SDK that works only until setup() has returned. */
  setupOnlyCall: ts.Node | undefined;
}

export function emptyOutput(): Output {
  return {
    signature: "(): void",
    parameters: new Map(),
    rootFrame: undefined,
    statements: [],
    locals: new Map(),
    heldNumbers: new Set(),
    callees: new Set(),
    problems: [],
    warnings: [],
    deadEnds: [],
    risks: [],
    refusedValues: [],
    libraryCalls: [],
    takenValues: [],
    objects: new Map(),
    reliesOnTypes: false,
    allocates: false,
    setupOnlyCall: undefined,
  };
}
