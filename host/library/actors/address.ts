/** What references to actors here and elsewhere have in common. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { WaitOptions } from "../../concurrency/waiting.ts";

export const ASK_MS = 5000;
export const FOR_EVER = { timeoutMs: Number.POSITIVE_INFINITY };
export const DEATH = Symbol("death");

/** A Ref without its types. */
export interface Address extends AsyncDisposable {
  readonly name: string;
  readonly stopped: Promise<unknown>;
  readonly [DEATH]: Death;
  tell(name: string, message?: unknown): boolean;
  send(name: string, message?: unknown, options?: WaitOptions): Promise<unknown>;
  ask(name: string, message?: unknown, options?: WaitOptions): Promise<unknown>;
  stop(): Promise<void>;
}

export function isAddress(value: unknown): value is Address {
  return typeof value === "object" && value !== null && DEATH in value;
}

/** An actor's end. Unlike a promise it lets go of watchers that have lost interest. */
export class Death {
  hasCome = false;
  failure: unknown;
  readonly #watchers = new Set<(failure: unknown) => void>();
  readonly promise = new Promise<unknown>((resolve) => this.#watchers.add(resolve));

  /** Never calls before it has returned. */
  watch(call: (failure: unknown) => void): () => void {
    this.#watchers.add(call);
    if (this.hasCome) queueMicrotask(() => this.#tell());
    return () => void this.#watchers.delete(call);
  }

  announce(failure: unknown): void {
    if (this.hasCome) return;
    this.hasCome = true;
    this.failure = failure;
    this.#tell();
  }

  #tell(): void {
    for (const call of this.#watchers) {
      this.#watchers.delete(call);
      call(this.failure);
    }
  }
}

export function stoppedError(name: string, cause?: unknown): TardigradeError {
  return new TardigradeError(
    "SHARED_CLOSED",
    `The actor "${name}" has stopped. Use watch() to be notified when an actor stops.`,
    {
      cause,
    },
  );
}
