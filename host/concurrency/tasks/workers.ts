/** A pool's threads and their memory, from the first task until the pool is idle; it keeps their parcels. */
import { messageOf, TardigradeError } from "../../../protocols/error.ts";
import { codeFile } from "../../io/code-file.ts";
import { startAlarm } from "../../io/portable.ts";
import { startThread, type Thread } from "../../io/threads.ts";
import {
  type FromWorker,
  type Parcel,
  type Parcels,
  postParcel,
  type ToWorker,
  type WorkerData,
} from "./parcels.ts";
import { SLOTS_EACH, Slots, STATE } from "./slots.ts";
import { Submitter } from "./submitter.ts";

export interface WorkersOptions {
  readonly module: string;
  readonly threads: number;
  readonly shared: unknown;
  readonly graceMs: number;
  /** No thread can start; trying again would not help. */
  onBroken(error: TardigradeError): void;
}

export class Workers implements Parcels {
  readonly slots: Slots;
  readonly submitter: Submitter;
  isEnded = false;
  readonly #options: WorkersOptions;
  readonly #threads = new Map<number, Thread>();
  readonly #parcels = new Map<number, Parcel>();
  readonly #asked: { readonly by: Thread; readonly field: number }[] = [];
  /** Slots that ran a cancelled task at the last look, and how often each had been used. */
  #cancelled = new Map<number, number>();
  #hasForks = false;
  #disarm: (() => void) | undefined;

  constructor(options: WorkersOptions) {
    this.#options = options;
    this.slots = Slots.create(options.threads);
    this.submitter = new Submitter(this.slots, 0, this);
    this.#watchCancelled();
  }

  get count(): number {
    return this.#threads.size;
  }

  /** Starts as many threads as there is work for. */
  grow(): void {
    const { threads } = this.#options;
    const { count } = this.submitter;
    const wanted = this.#hasForks && count > 0 ? threads : Math.min(threads, count);
    try {
      for (let number = 1; this.#threads.size < wanted && !this.isEnded; number += 1)
        if (!this.#threads.has(number)) this.#start(number);
    } catch (cause) {
      this.#broken(cause);
    }
  }

  async end(): Promise<void> {
    this.isEnded = true;
    this.#disarm?.();
    this.slots.submitter.wake();
    await Promise.all([...this.#threads.values()].map((thread) => thread.end()));
  }

  put(field: number, parcel: Parcel): void {
    this.#parcels.set(field, parcel);
  }

  take(field: number, use: (parcel: Parcel) => void): void {
    for (const thread of this.#threads.values()) thread.drain();
    const parcel = this.#parcels.get(field) ?? {};
    this.drop(field);
    use(parcel);
  }

  drop(field: number): void {
    this.#parcels.delete(field);
  }

  #start(number: number): void {
    const { module, shared } = this.#options;
    let isReady = false;
    const thread = startThread<FromWorker>(codeFile("task-thread", import.meta.url), {
      data: { module, shared, handle: this.slots.handle, thread: number } satisfies WorkerData,
      onMessage: (message) => {
        isReady = true;
        this.#receive(thread, message);
      },
      onExit: (cause) => {
        this.#threads.delete(number);
        if (this.isEnded) return;
        if (!isReady) return this.#broken(cause);
        // What it asked for must not be taken from its slot's next task.
        this.#answer();
        this.submitter.crashCause = cause;
        this.slots.raw.schedulerRecover(this.slots.at, number);
        this.grow();
      },
    });
    this.#threads.set(number, thread);
  }

  #receive(by: Thread, message: FromWorker): void {
    if (message.kind === "put") this.put(message.field, message.parcel);
    else if (message.kind === "drop") this.drop(message.field);
    else if (message.kind === "take") {
      // Later, since this may be within a drain.
      if (this.#asked.push({ by, field: message.field }) === 1) queueMicrotask(() => this.#answer());
    } else if (message.kind === "forked") {
      this.#hasForks = true;
      this.grow();
    }
  }

  #answer(): void {
    for (const { by, field } of this.#asked.splice(0))
      this.take(field, (found) =>
        postParcel(found, (parcel) => by.post({ field, parcel } satisfies ToWorker, parcel.transfer)),
      );
  }

  /** Ends threads that run the same cancelled task at two looks in a row. */
  #watchCancelled(): void {
    const { raw, at } = this.slots;
    const before = this.#cancelled;
    this.#cancelled = new Map();
    for (let slot = 0; slot < (this.#options.threads + 1) * SLOTS_EACH; slot += 1) {
      const use = raw.taskUses(at, slot);
      const state = raw.taskState(at, slot);
      if (state < STATE.running || !raw.taskIsCancelled(at, slot)) continue;
      this.#cancelled.set(slot, use);
      if (before.get(slot) === raw.taskUses(at, slot)) void this.#threads.get(state - STATE.running)?.end();
    }
    this.#disarm = startAlarm(this.#options.graceMs, () => this.#watchCancelled(), true);
  }

  #broken(cause: unknown): void {
    const message = `No thread can start with the tasks of ${this.#options.module}: ${messageOf(cause)}`;
    this.#options.onBroken(new TardigradeError("FILE_UNREADABLE", message, { cause }));
  }
}
