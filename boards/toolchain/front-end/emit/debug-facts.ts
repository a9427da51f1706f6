/** Where the variables of an app in TypeScript are, and how they are held, for a debugger or a replay. */
import type { Representation } from "../infer/inferred.ts";

export interface DebugFacts {
  /** Only a build for a debugger has these. */
  readonly functions: readonly DebuggedFunction[];
  /** The top-level variables of each file. Their places are exports. */
  readonly files: Readonly<Record<string, readonly DebuggedVariable[]>>;
  /** What each of the app's own closures has captured, by the id in its header. */
  readonly closures: Readonly<Record<number, Pick<DebuggedFunction, "file" | "variables">>>;
  /** By the id in an object's header. */
  readonly shapes: Readonly<Record<number, DebuggedShape>>;
}

export interface DebuggedFunction {
  readonly file: string;
  /**
   * A local that no other function has. It is 1 during a call that can move objects, when only the root
   * stack has their addresses.
   */
  readonly marker: string;
  readonly variables: readonly DebuggedVariable[];
}

export interface DebuggedVariable {
  readonly name: string;
  /** The name of a local or of an export. */
  readonly place: string;
  /** The offset of that local in the function's frame on the root stack. */
  readonly rootOffset?: number | undefined;
  /** The offsets of the fields that lead from the place to the value, through a closure or a cell. */
  readonly path: readonly number[];
  readonly representation: Representation;
}

export interface DebuggedShape {
  readonly name: string;
  /** Whether it is a class of the library, such as Map. */
  readonly isLibrary: boolean;
  readonly fields: readonly (readonly [key: string, offset: number, representation: Representation])[];
  readonly typedArray?: "owner" | "view";
}
