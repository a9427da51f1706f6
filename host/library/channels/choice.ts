/**
 * Carries out exactly one of several sends and receives, on channels of this thread and of one shared group.
 * While it waits, another thread may complete a shared case at any moment. So whatever would end the wait
 * here (a local case, the time-out, an abort) first leaves the group, and yields to a match found there.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { argument, onGiveUp, type WaitOptions } from "../../concurrency/waiting.ts";
import { afterEvents } from "../../io/threads.ts";
import { pack, unpack } from "../stm/packed.ts";
import type { Group } from "./group.ts";
import { LocalQueues, type Waiter } from "./local-queues.ts";
import type { Match, Offer, Place } from "./shared-queues.ts";

export type Queues = LocalQueues | { readonly group: Group; readonly place: Place };

export interface Operation {
  readonly queues: Queues;
  /** What is sent; undefined to receive. */
  readonly value: unknown;
}

/** The operation that went ahead and what was passed: undefined if its channel is closed. */
export interface Chosen {
  readonly index: number;
  readonly passed: unknown;
}

/** Choices in a row before timers and I/O get a turn, which a busy pipeline would never leave them. */
const STREAK_MAX = 256;
let streak = 0;

export class Choice {
  readonly #operations: readonly Operation[];
  readonly #offers: Offer[] = [];
  readonly #group: Group | undefined;

  /** Among operations that are ready, the first goes ahead. */
  constructor(operations: readonly Operation[]) {
    this.#operations = operations;
    for (let index = 0; index < operations.length; index += 1) {
      const { queues, value } = operations[index] as Operation;
      if (queues instanceof LocalQueues) continue;
      const { group, place } = queues;
      this.#group ??= group;
      if (group !== this.#group)
        throw argument(
          "All shared channels of a select must come from one sharedChannels() or attach(); declare them together.",
        );
      this.#offers.push({
        index,
        place,
        value: value === undefined ? undefined : pack(value, place.bytesMax),
      });
    }
  }

  poll(): Chosen | undefined {
    while (true) {
      const index = this.#operations.findIndex(isReadyHere);
      const match = this.#group?.atomically((queues) =>
        queues.poll(index < 0 ? this.#offers : this.#offers.filter((offer) => offer.index < index)),
      );
      if (match !== undefined) return this.#chosenBy(match);
      if (index < 0) return undefined;
      const { queues, value } = this.#operations[index] as Operation & { queues: LocalQueues };
      const passed = value === undefined ? queues.tryReceive() : queues.trySend(value) ? value : undefined;
      // Otherwise the partner was a select that another thread had completed.
      if (passed !== undefined || queues.isClosed) return { index, passed };
    }
  }

  /** Waits if need be. Undefined when it was given up, and nothing was passed. */
  async make(options: WaitOptions | undefined): Promise<Chosen | undefined> {
    const chosen =
      this.poll() ?? (await new Promise<Chosen | undefined>((done) => this.#wait(options, done)));
    streak = (streak + 1) % STREAK_MAX;
    if (streak === 0) await new Promise<void>(afterEvents);
    return chosen;
  }

  /** Right after a poll() in vain. */
  #wait(options: WaitOptions | undefined, done: (chosen: Chosen | undefined) => void): void {
    for (const { queues } of this.#operations) if (queues instanceof LocalQueues) queues.mustHaveRoom();
    const wait = this.#group?.enter(this.#offers, () => end(undefined));
    if (typeof wait === "object") return done(this.#chosenBy(wait));
    const waiters: (Waiter & { readonly queues: LocalQueues })[] = [];
    const disarm = options && onGiveUp(options, () => end(undefined));
    const end = (chosen: Chosen | undefined): boolean => {
      disarm?.();
      for (const waiter of waiters) waiter.queues.queueOf(waiter).delete(waiter);
      const match = wait === undefined ? undefined : this.#group?.leave(wait);
      done(match === undefined ? chosen : this.#chosenBy(match));
      return match === undefined;
    };
    this.#operations.forEach(({ queues, value }, index) => {
      if (!(queues instanceof LocalQueues)) return;
      const waiter = { queues, value, complete: (passed: unknown) => end({ index, passed }) };
      queues.queueOf(waiter).add(waiter);
      waiters.push(waiter);
    });
  }

  #chosenBy({ index, value }: Match): Chosen {
    const sent = this.#operations[index]?.value;
    return { index, passed: value && (sent === undefined ? unpack(value) : sent) };
  }
}

/** What a receive gives, or undefined for a send. Throws for a send that met a closed channel. */
export function resultOf({ value }: Operation, { passed }: Chosen): unknown {
  if (value === undefined) return passed;
  if (passed !== undefined) return undefined;
  throw new TardigradeError(
    "SHARED_CLOSED",
    "Cannot send on a closed channel; close it only after the last send.",
  );
}

function isReadyHere({ queues, value }: Operation): boolean {
  return queues instanceof LocalQueues && queues.isReady(value !== undefined);
}
