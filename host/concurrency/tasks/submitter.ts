/** The tasks that one thread has submitted or forked, from taking a slot to giving it back. */

import { TardigradeError } from "../../../protocols/error.ts";
import { type CallContext, within } from "../../core/policy/context.ts";
import type { Kinds } from "../../core/policy/options.ts";
import type { Carrier } from "../../core/telemetry.ts";
import { currentTrace } from "../../core/trace-carrier.ts";
import { unpackThrown } from "../thrown.ts";
import { argument } from "../waiting.ts";
import type { Parcels } from "./parcels.ts";
import { inputField, nameField, outputField, PARCEL, SLOTS_EACH, type Slots, STATE } from "./slots.ts";
import type { ForkOptions, RunOptions } from "./types.ts";

const ATTEMPTS_MAX = 3;

export class Job {
  readonly name: string;
  readonly input: unknown;
  readonly options: RunOptions;
  readonly trace: Carrier | undefined = currentTrace();
  resolve!: (output: unknown) => void;
  reject!: (error: unknown) => void;
  priority = 1;
  /** Slots; -1 for none. */
  parent = -1;
  slot = -1;
  crashes = 0;
  progress = 0;
  isCancelled = false;
  /** The context in which `onProgress` is called. */
  context: CallContext;

  constructor(name: string, input: unknown, options: RunOptions) {
    this.name = name;
    this.input = input;
    this.options = options;
  }
}

export const FORK: Kinds<ForkOptions> = { idempotent: "boolean", transfer: "object" };

export function checkFork({ idempotent, transfer }: ForkOptions): void {
  if (idempotent && transfer !== undefined)
    throw argument(
      "A task with transferred input cannot be idempotent, because the input is lost if its thread dies; copy or share the input.",
    );
}

export class Submitter {
  /** Why a thread last died, where that is known. */
  crashCause: unknown;
  readonly #slots: Slots;
  readonly #thread: number;
  readonly #parcels: Parcels;
  readonly #free: number[] = [];
  /** A taken slot without a job was forked by a thread that had this number before. */
  readonly #jobs = new Array<Job | undefined>(SLOTS_EACH).fill(undefined);

  constructor(slots: Slots, thread: number, parcels: Parcels) {
    this.#slots = slots;
    this.#thread = thread;
    this.#parcels = parcels;
    for (let slot = (thread + 1) * SLOTS_EACH - 1; slot >= thread * SLOTS_EACH; slot -= 1)
      if (slots.raw.taskState(slots.at, slot) === STATE.free) this.#free.push(slot);
  }

  get count(): number {
    return SLOTS_EACH - this.#free.length;
  }

  /** The tasks that no worker has taken yet. */
  get queuedCount(): number {
    const { raw, at } = this.#slots;
    return this.#jobs.filter(
      (job) => job?.isCancelled === false && raw.taskState(at, job.slot) === STATE.queued,
    ).length;
  }

  get hasRoom(): boolean {
    return this.#free.length > 0;
  }

  get hasNews(): boolean {
    return this.#slots.raw.schedulerFindNews(this.#slots.at, this.#thread, 0) >= 0;
  }

  /** Needs room. */
  submit(job: Job): void {
    const slots = this.#slots;
    const slot = this.#free.pop() as number;
    const { transfer } = job.options;
    const { name, input, trace } = job;
    try {
      const fits = slots.write(nameField(slot), trace === undefined ? name : [name, trace]);
      if (!fits) slots.write(nameField(slot), name);
      if (!slots.write(inputField(slot), fits ? input : PARCEL))
        this.#parcels.put(inputField(slot), { value: input, transfer, trace });
    } catch (error) {
      // A getter of the input has thrown.
      this.#free.push(slot);
      return job.reject(error);
    }
    job.slot = slot;
    this.#jobs[slot % SLOTS_EACH] = job;
    slots.raw.taskSubmit(slots.at, slot, job.priority, job.parent);
  }

  /** Its slot stays taken until a worker has passed it over, or finished it. */
  cancel(job: Job, reason: unknown): void {
    job.isCancelled = true;
    if (job.slot >= 0) this.#slots.raw.taskCancel(this.#slots.at, job.slot);
    job.reject(reason);
  }

  cancelAll(reason: unknown): void {
    for (const job of this.#jobs) if (job !== undefined) this.cancel(job, reason);
  }

  /** Settles what has ended, and tells of progress. */
  collect(): void {
    const { raw, at } = this.#slots;
    const thread = this.#thread;
    for (
      let word = raw.schedulerFindNews(at, thread, 0);
      word >= 0;
      word = raw.schedulerFindNews(at, thread, word + 1)
    )
      for (let bits = raw.schedulerTakeNews(at, thread, word); bits !== 0; bits &= bits - 1)
        this.#look(thread * SLOTS_EACH + word * 32 + 31 - Math.clz32(bits & -bits));
  }

  #look(slot: number): void {
    const slots = this.#slots;
    const state = slots.raw.taskState(slots.at, slot);
    const job = this.#jobs[slot % SLOTS_EACH];
    if (job?.options.onProgress !== undefined) this.#tellProgress(job);
    if (state <= STATE.queued || state >= STATE.running) return;
    // It has not begun, so its input is where it was.
    if (state === STATE.lost && job?.isCancelled === false)
      return slots.raw.taskSubmit(slots.at, slot, job.priority, job.parent);
    slots.raw.taskRelease(slots.at, slot);
    this.#jobs[slot % SLOTS_EACH] = undefined;
    if (job !== undefined) job.slot = -1;
    if (slots.isParcel(inputField(slot))) this.#parcels.drop(inputField(slot));
    const output = state === STATE.done ? slots.read(outputField(slot)) : undefined;
    if (output === PARCEL) return this.#fetchOutput(slot, job);
    this.#free.push(slot);
    if (state === STATE.done) job?.resolve(output);
    else if (job?.isCancelled === false) this.#crashed(job);
  }

  #fetchOutput(slot: number, job: Job | undefined): void {
    this.#parcels.take(outputField(slot), ({ value, thrown }) => {
      this.#free.push(slot);
      if (thrown === undefined) job?.resolve(value);
      else job?.reject(unpackThrown(thrown));
    });
  }

  #crashed(job: Job): void {
    job.crashes += 1;
    if (job.options.idempotent && job.crashes < ATTEMPTS_MAX) return this.submit(job);
    const message = job.options.idempotent
      ? `${ATTEMPTS_MAX} threads died while they ran the task "${job.name}"; it is not tried again.`
      : `The thread died while it ran the task "${job.name}". If the task can safely run twice, set idempotent: true to retry it.`;
    job.reject(new TardigradeError("SHARED_PEER_GONE", message, { cause: this.crashCause }));
  }

  #tellProgress(job: Job): void {
    const progress = this.#slots.raw.taskProgress(this.#slots.at, job.slot);
    if (progress === job.progress || job.isCancelled) return;
    job.progress = progress;
    try {
      within(job.context, () => job.options.onProgress?.(progress));
    } catch (error) {
      this.cancel(job, error);
    }
  }
}
