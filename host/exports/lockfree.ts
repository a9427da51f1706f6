/**
 * `tardigrade/lockfree`: lock-free queues, stacks and maps in memory that worker threads share. The guide is
 * docs/library/lockfree.md.
 */

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { BlocksOptions, Pool, Stack } from "../concurrency/blocks.ts";
export type { BytesConsumer, BytesProducer, BytesRing, BytesRingOptions } from "../concurrency/bytes-ring.ts";
export type { Deque, DequeOptions, DequeOwner } from "../concurrency/deque.ts";
export { abandonOnExit, type Exiting, type Side } from "../concurrency/endpoints.ts";
export type { Latest, LatestOptions, LatestWriter } from "../concurrency/latest.ts";
export type { MapOptions, SharedMap } from "../concurrency/map.ts";
export type { Queue, QueueOptions } from "../concurrency/queue.ts";
export type { Ring, RingConsumer, RingOptions, RingProducer } from "../concurrency/ring.ts";
export type { Field, RecordOf, Schema, View, Write } from "../concurrency/schema.ts";
export type { Handle, Space } from "../concurrency/space.ts";
export {
  attach,
  bytesRing,
  deque,
  latest,
  map,
  pool,
  queue,
  ring,
  space,
  stack,
} from "../concurrency/structures.ts";
