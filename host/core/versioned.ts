/**
 * A value that several nodes write without asking each other, as a dotted version vector keeps it
 * (assembly/clock/dotted.ts): what a writer had seen is replaced, what he had not stays beside it as a
 * sibling, until somebody who has seen both decides.
 */
import { checkOptions } from "../../protocols/options.ts";
import type { Core } from "./core.ts";
import {
  checkNode,
  checkVector,
  fillVector,
  milliseconds,
  u64,
  type VectorEntry,
  vectorEntries,
  vectorStruct,
} from "./logical-clocks.ts";
import { argument, Struct } from "./struct.ts";

export const SIBLINGS_MAX = 1024;

export interface VersionedOptions {
  /** The maximum number of concurrent values, from 1 to 1,024. Default 16. */
  readonly siblings?: number;
  /** The maximum number of nodes that may write, from 1 to 4,096. Default 64. */
  readonly nodes?: number;
}

export interface Write {
  /** The number of the writing node, above 0. nodeId() derives one from a name. */
  readonly node: bigint;
  /**
   * The context of the read on which this write is based. By default the write replaces all current values.
   */
  readonly context?: readonly VectorEntry[];
  /** The time of the write, which is used for pruning. Default 0. */
  readonly nowMs?: number;
}

export interface Versioned<T> extends Disposable {
  /** The current values. There is more than one after concurrent writes. */
  readonly values: readonly T[];
  /** The context of these values. Pass it to the next write. */
  readonly context: readonly VectorEntry[];
  /**
   * Writes a value. Throws ARGUMENT, or POOL_FULL if there are too many siblings or nodes, and then nothing
   * has changed.
   */
  write(value: T, write: Write): void;
  /**
   * Merges another replica into this one. Once both have merged each other, they have the same values. If it
   * throws POOL_FULL, nothing has changed.
   */
  sync(other: Versioned<T>, nowMs?: number): void;
}

interface Parts {
  readonly core: Core;
  readonly dots: Struct;
  readonly seen: Struct;
  /** By dot. */
  readonly values: ReadonlyMap<string, unknown>;
}
const parts = new WeakMap<object, () => Parts>();

/** Throws ARGUMENT. Dispose of it, or its memory stays taken. */
export function createVersioned<T>(
  core: Core,
  { siblings = 16, nodes = 64 }: VersionedOptions = {},
): Versioned<T> {
  const { raw } = core;
  if (!Number.isInteger(siblings) || siblings < 1 || siblings > SIBLINGS_MAX) {
    throw argument("versioned", `A versioned value must have room for 1 to ${SIBLINGS_MAX} siblings.`);
  }
  const seen = vectorStruct(core, nodes);
  const dots = new Struct(core, raw.dotsBytes(siblings), "versioned");
  raw.dotsInit(dots.at, siblings);
  let values: ReadonlyMap<string, T> = new Map();
  const contextOf = () => vectorEntries(core, seen.at);
  const keep = (find: (dot: string) => T) => {
    values = new Map(dotsOf(core, dots.at).map((dot) => [dot, find(dot)] as const));
  };
  const versioned: Versioned<T> = {
    get values() {
      return [...values.values()];
    },
    get context() {
      return contextOf();
    },
    write: (value, write) => {
      checkOptions("versioned", write, { node: "any", context: "any", nowMs: "any" });
      const { node, context, nowMs = 0 } = write;
      const known = context ?? contextOf();
      using theirs = vectorStruct(core, Math.max(known.length, 1));
      fillVector(core, theirs, known);
      checkVector(raw.dotsWrite(dots.at, seen.at, theirs.at, checkNode(node), milliseconds(nowMs)));
      keep((dot) => (values.has(dot) ? (values.get(dot) as T) : value));
    },
    sync: (other, nowMs = 0) => {
      const theirs = parts.get(other)?.();
      if (theirs?.core !== core)
        throw argument(
          "versioned",
          "The two values cannot be merged. Create both with versioned(), imported from the same package and entry point.",
        );
      checkVector(raw.dotsSync(dots.at, seen.at, theirs.dots.at, theirs.seen.at, milliseconds(nowMs)));
      keep((dot) => (values.has(dot) ? values.get(dot) : theirs.values.get(dot)) as T);
    },
    [Symbol.dispose]: () => {
      dots[Symbol.dispose]();
      seen[Symbol.dispose]();
    },
  };
  parts.set(versioned, () => ({ core, dots, seen, values }));
  return versioned;
}

function dotsOf({ raw }: Core, at: number): readonly string[] {
  return Array.from(
    { length: raw.dotsCount(at) },
    (_, index) => `${u64(raw.dotNode(at, index))}.${u64(raw.dotCounter(at, index))}`,
  );
}
