/** Creates the lock-free structures in shared memory, and attaches another thread to them. */
import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions } from "../core/policy/options.ts";
import { readSharedBytes } from "../core/shared-bytes.ts";
import { type BlocksOptions, Pool, Stack } from "./blocks.ts";
import { BytesRing, type BytesRingOptions } from "./bytes-ring.ts";
import { Deque, type DequeOptions } from "./deque.ts";
import { Latest, type LatestOptions } from "./latest.ts";
import { type MapOptions, SharedMap } from "./map.ts";
import { Queue, type QueueOptions } from "./queue.ts";
import { Ring, type RingOptions } from "./ring.ts";
import type { Schema } from "./schema.ts";
import { type Handle, Space } from "./space.ts";

let compiled: WebAssembly.Module | undefined;
let sizing: Space | undefined;

function module(): WebAssembly.Module {
  compiled ??= new WebAssembly.Module(readSharedBytes());
  return compiled;
}

/**
 * Allocates shared memory for several structures. `bytes` is their total size, up to 2^31. Creating a
 * structure that does not fit throws SHARED_FULL.
 */
export function space(options: { readonly bytes: number }): Space {
  checkOptions("lockfree", options, { bytes: "number" });
  return Space.create(module(), options.bytes);
}

/** A kind of structure: how much it needs, and how it is laid into a space. */
interface Kind<Options, Of> {
  bytes(of: Pick<Space, "raw">, options: Options): number;
  create(space: Space, options: Options): Of;
}

const RECORDS = { schema: "object", capacity: "number" };

/** In the space given, or in one of its own. */
function make<Options, Of>(
  kind: Kind<Options, Of>,
  options: Options,
  within: Space | undefined,
  kinds: object = RECORDS,
): Of {
  checkOptions("lockfree", options, kinds);
  sizing ??= space({ bytes: 1 });
  return kind.create(within ?? space({ bytes: kind.bytes(sizing, options) }), options);
}

/**
 * Creates a FIFO queue of fixed-layout records, for one producer thread and one consumer. Throws ARGUMENT.
 */
export function ring<S extends Schema>(options: RingOptions<S>, within?: Space): Ring<S> {
  return make<RingOptions<S>, Ring<S>>(Ring, options, within);
}
/**
 * Creates a FIFO queue of variable-length messages, for one producer thread and one consumer. Throws
 * ARGUMENT.
 */
export function bytesRing(options: BytesRingOptions, within?: Space): BytesRing {
  return make(BytesRing, options, within, { capacityBytes: "number" });
}
/** Creates a queue of fixed-layout records, for any number of producers and consumers. Throws ARGUMENT. */
export function queue<S extends Schema>(options: QueueOptions<S>, within?: Space): Queue<S> {
  return make<QueueOptions<S>, Queue<S>>(Queue, options, within);
}
/** Creates a cell that one thread writes, and whose newest value all threads can read. Throws ARGUMENT. */
export function latest<S extends Schema>(options: LatestOptions<S>, within?: Space): Latest<S> {
  return make<LatestOptions<S>, Latest<S>>(Latest, options, within, { schema: "object" });
}
/** Creates a pool from which threads allocate records. Throws ARGUMENT. */
export function pool<S extends Schema>(options: BlocksOptions<S>, within?: Space): Pool<S> {
  return make<BlocksOptions<S>, Pool<S>>(Pool, options, within);
}
/** Creates a last-in, first-out stack of records. Throws ARGUMENT. */
export function stack<S extends Schema>(options: BlocksOptions<S>, within?: Space): Stack<S> {
  return make<BlocksOptions<S>, Stack<S>>(Stack, options, within);
}
/**
 * Creates a work-stealing deque: one thread owns it, and other threads can steal from it. Throws ARGUMENT.
 */
export function deque(options: DequeOptions, within?: Space): Deque {
  return make(Deque, options, within, { capacity: "number" });
}
/** Creates a map from whole numbers to 32-bit values. Throws ARGUMENT. */
export function map(options: MapOptions, within?: Space): SharedMap {
  return make(SharedMap, options, within, { capacity: "number", initial: "number" });
}

const OPENERS: Readonly<Record<string, { open(handle: Handle<never>): unknown }>> = {
  ring: Ring,
  "bytes-ring": BytesRing,
  queue: Queue,
  latest: Latest,
  pool: Pool,
  stack: Stack,
  deque: Deque,
  map: SharedMap,
};

/** Opens a structure that another thread created. Throws ARGUMENT if `handle` is not a valid handle. */
export function attach<Of>(handle: Handle<Of>): Of {
  const opener = isHandle(handle) ? OPENERS[handle.kind] : undefined;
  if (opener !== undefined) return opener.open(handle as Handle<never>) as Of;
  throw new TardigradeError(
    "ARGUMENT",
    "This is not a handle of a shared structure; pass on its `handle` unchanged, by postMessage or workerData.",
    { context: { component: "lockfree" } },
  );
}

/** Plain data may come from anywhere; what it says is checked before memory is touched by it. */
function isHandle(value: unknown): value is Handle {
  if (typeof value !== "object" || value === null) return false;
  const { tardigrade, kind, module: code, memory, at } = value as Partial<Handle>;
  return (
    tardigrade === "lockfree" &&
    typeof kind === "string" &&
    Object.hasOwn(OPENERS, kind) &&
    code instanceof WebAssembly.Module &&
    memory instanceof WebAssembly.Memory &&
    Number.isInteger(at) &&
    (at as number) % 64 === 0 &&
    (at as number) >= 128 &&
    (at as number) < memory.buffer.byteLength
  );
}
