/** Channels as their users have them, the same within a thread and between threads. */

import { TardigradeError } from "../../../protocols/error.ts";
import { type Handle, whole } from "../../concurrency/space.ts";
import {
  argument,
  checkWait,
  type ExitingThread,
  gaveUp,
  type WaitOptions,
} from "../../concurrency/waiting.ts";
import { checkOptions } from "../../core/policy/options.ts";
import { createRegion, Region, TURN_MS } from "../stm/region.ts";
import { Choice, type Operation, type Queues, resultOf } from "./choice.ts";
import { Group } from "./group.ts";
import { LocalQueues } from "./local-queues.ts";
import { type Layout, layOut } from "./shared-queues.ts";

/** A send or receive for `select`. */
export type Case<Result> = Operation & { readonly result?: [Result] };

export interface Channel<Value> extends AsyncIterable<Value>, Disposable {
  readonly capacity: number;
  /** The number of values in the buffer. */
  readonly length: number;
  send(value: Value, options?: WaitOptions): Promise<void>;
  receive(options?: WaitOptions): Promise<Value | undefined>;
  /** Sends a value if that is possible without waiting. Otherwise it returns false. */
  trySend(value: Value): boolean;
  /**
   * Receives a value without waiting. Returns undefined if none is ready, or if the channel is closed and
   * empty.
   */
  tryReceive(): Value | undefined;
  sending(value: Value): Case<undefined>;
  receiving(): Case<Value | undefined>;
  /** Iterates over the received values. The options apply to each receive. */
  values(options?: WaitOptions): AsyncIterableIterator<Value>;
  /** Closes the channel. Throws SHARED_CLOSED if it is already closed, which `using` does not. */
  close(): void;
}

export interface SharedChannelOptions {
  /** The number of values that the channel buffers. The default is 0. */
  readonly capacity?: number;
  /** The maximum size of a cloned value, up to 16,384 bytes. The default is 256. */
  readonly bytesMax?: number;
}

export interface SharedChannels<Values> {
  readonly channels: { readonly [Name in keyof Values]: Channel<Values[Name]> };
  /** Pass this to another thread, which opens the channels with `attach`. */
  readonly handle: Handle<SharedChannels<Values>>;
  /** When the worker exits, cancels its pending operations and closes the channels that you name. */
  abandonOnExit(worker: ExitingThread, close?: readonly (keyof Values)[]): void;
}

const KIND = "channels";
const CAPACITY = { min: 0, max: 2 ** 24 };
const SENT = Promise.resolve();

/** Creates a channel for use within one thread. Values are not copied. `capacity` can be up to 2^24. */
export function channel<Value>(capacity: number = 0): Channel<Value> {
  return new AnyChannel(new LocalQueues(whole("A channel's capacity", capacity, CAPACITY)));
}

/**
 * Creates up to 1,024 channels between threads. `waitersMax` limits the operations that wait at once, and can
 * be up to 4,096 (default 256).
 */
export function sharedChannels<Values>(
  channels: { readonly [Name in keyof Values]: SharedChannelOptions },
  options: { readonly waitersMax?: number } = {},
): SharedChannels<Values> {
  checkOptions("channels", options, { waitersMax: "number" });
  const wanted = Object.entries<SharedChannelOptions>(channels ?? {}).map(([name, one]) => {
    if (typeof one !== "object" || one === null)
      throw argument(`"${name}" has no options; write sharedChannels({ jobs: { capacity: 8 } }).`);
    checkOptions("channels", one, { capacity: "number", bytesMax: "number" }, name);
    return {
      name,
      capacity: whole("A channel's capacity", one.capacity ?? 0, CAPACITY),
      bytesMax: one.bytesMax ?? 256,
    };
  });
  whole("The number of channels", wanted.length, { min: 1, max: 1024 });
  const waitersMax = whole("waitersMax", options.waitersMax ?? 256, { min: 1, max: 4096 });
  const handle = createRegion<SharedChannels<Values>>(KIND, {
    ...layOut(wanted, waitersMax),
    turnMs: TURN_MS,
  });
  new Group(new Region(KIND, handle)).atomically((queues) => queues.initialize());
  return attach(handle);
}

/** Opens the channels that another thread created. */
export function attach<Values>(handle: Handle<SharedChannels<Values>>): SharedChannels<Values> {
  const region = new Region<Layout>(KIND, handle);
  const group = new Group(region);
  const { places } = region.layout;
  const channels = Object.fromEntries(places.map((place) => [place.name, new AnyChannel({ group, place })]));
  return {
    handle,
    channels: channels as unknown as SharedChannels<Values>["channels"],
    abandonOnExit(worker, close = []) {
      const { threadId } = worker;
      const closing = places.filter(({ name }) => close.includes(name as keyof Values));
      if (closing.length !== new Set(close).size)
        throw argument(
          `Name the channels that should be closed when the worker exits. The channels are: ${Object.keys(channels).join(", ")}.`,
        );
      worker.once("exit", () => {
        region.abandon(threadId);
        group.atomically((queues) => {
          queues.abandon(threadId + 1);
          for (const place of closing) queues.close(place);
        });
      });
    },
  };
}

class AnyChannel<Value> implements Channel<Value> {
  readonly capacity: number;
  readonly #queues: Queues;
  /** For the short way, where nothing waits and nothing is chosen. */
  readonly #local: LocalQueues | undefined;

  constructor(queues: Queues) {
    this.#queues = queues;
    this.#local = queues instanceof LocalQueues ? queues : undefined;
    this.capacity = (queues instanceof LocalQueues ? queues : queues.place).capacity;
  }

  get length(): number {
    const own = this.#queues;
    return own instanceof LocalQueues
      ? own.buffer.count
      : own.group.atomically((queues) => queues.count(own.place));
  }

  send(value: Value, options?: WaitOptions): Promise<void> {
    if (value === undefined) return Promise.reject(undefinedValue());
    if (options === undefined && this.#local?.trySend(value)) return SENT;
    return perform(this.sending(value), options) as Promise<void>;
  }

  receive(options?: WaitOptions): Promise<Value | undefined> {
    const value = options === undefined ? this.#local?.tryReceive() : undefined;
    return (
      value === undefined ? perform(this.receiving(), options) : Promise.resolve(value)
    ) as Promise<Value>;
  }

  trySend(value: Value): boolean {
    if (value !== undefined && this.#local?.isClosed === false) return this.#local.trySend(value);
    const operation = this.sending(value);
    const chosen = new Choice([operation]).poll();
    if (chosen !== undefined) resultOf(operation, chosen);
    return chosen !== undefined;
  }

  tryReceive(): Value | undefined {
    return (this.#local ? this.#local.tryReceive() : new Choice([this.receiving()]).poll()?.passed) as Value;
  }

  sending(value: Value): Case<undefined> {
    if (value === undefined) throw undefinedValue();
    return { queues: this.#queues, value };
  }

  receiving(): Case<Value | undefined> {
    return { queues: this.#queues, value: undefined };
  }

  async *values(options?: WaitOptions): AsyncIterableIterator<Value> {
    for (let value = await this.receive(options); value !== undefined; value = await this.receive(options))
      yield value;
  }

  [Symbol.asyncIterator](): AsyncIterator<Value> {
    return this.values();
  }

  close(): void {
    if (!this.#closeIfOpen())
      throw new TardigradeError(
        "SHARED_CLOSED",
        "The channel is already closed; let only one sender close it.",
      );
  }

  [Symbol.dispose](): void {
    this.#closeIfOpen();
  }

  #closeIfOpen(): boolean {
    const own = this.#queues;
    return own instanceof LocalQueues
      ? own.close()
      : own.group.atomically((queues) => queues.close(own.place));
  }
}

async function perform(operation: Operation, options: WaitOptions | undefined): Promise<unknown> {
  checkWait(options);
  const chosen = await new Choice([operation]).make(options);
  if (chosen !== undefined) return resultOf(operation, chosen);
  throw gaveUp(operation.value === undefined ? "No value came" : "The value was not taken", options ?? {});
}

function undefinedValue(): TardigradeError {
  return argument("undefined cannot be sent, because it signals a closed channel; send null.");
}
