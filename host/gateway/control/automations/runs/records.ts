/**
 * What is stored of automations, and the only way to write it. Each write names the value that it replaces,
 * so of two nodes that both take themselves for the coordinator, only one can begin a step.
 *
 *   automations/state/NAME/DEVICE        the trigger's memory, the running run and the alerts, in one record
 *   automations/runs/NAME/TIME DEVICE N  a run that has ended
 *   automations/seen                     a recent time at which the triggers were watched
 */

import type { Severity } from "../../../../../protocols/table.ts";
import { below, entriesOf, type Store } from "../../../../cluster/records/store.ts";
import type { NoticeDetails } from "../../../../model/service/alerts.ts";
import {
  type Automation,
  RUNS_PREFIX,
  type RunView,
  type Step,
  type StepView,
  type Values,
} from "../../../../model/service/automations.ts";
import type { CommandTicket } from "../../../../model/service/commands.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { TriggerScope } from "../triggers/settings.ts";
import type { Fired, Memory, Slot } from "../triggers/trigger.ts";

export interface StepRecord {
  readonly step: Step;
  state: StepView["state"];
  /** When it became due, in the run's own time. */
  dueMs?: number;
  endedMs?: number;
  note?: string | undefined;
  /** Whether its branch was taken. It is absent until that is decided, and without `if` and `else`. */
  verdict?: boolean | "unknown" | undefined;
  /** It undoes what this run or the one before has done, so it runs whatever its verdict is. */
  isOwed?: boolean;
  /** It sets back what this run has changed, so it counts as `always` (set-backs.ts). */
  setsBack?: boolean;
  /** The computed length of a wait. */
  seconds?: number;
  hasSetVariables?: boolean;
  /** What was sent, so that another node sends exactly the same. */
  values?: Values | undefined;
  ticket?: CommandTicket | undefined;
}

/** A run keeps its steps and limits, so an edit does not change it. */
export interface RunRecord extends Pick<RunView, "number" | "startedMs" | "cause" | "values"> {
  readonly limits: Omit<Automation, "steps">;
  readonly scope?: TriggerScope;
  readonly steps: readonly StepRecord[];
  /** The run's own time, which counts from its trigger, at the wall time `savedMs`. */
  ageMs: number;
  savedMs: number;
  /** A step may have had an effect, so the steps with `always` must run. */
  hasActed: boolean;
  /** It is set as soon as the other steps are given up. */
  outcome?: RunView["outcome"];
  reason?: string;
  /** An "off" was overruled, so the run ends before its next step that is not safe. */
  onlySafeBecause?: string;
}

export interface RunAlert {
  readonly summary: string;
  readonly cause?: string | undefined;
  readonly severity: Severity;
  readonly timeMs: number;
  readonly count: number;
  /** It ends as soon as the receivers have had time to get it. */
  readonly isOver: boolean;
  /** The only receiver that gets a notice. */
  readonly receiver?: string | undefined;
  readonly notice?: NoticeDetails | undefined;
  /** The further devices that its words can tell of. It is absent if those are unknown or many. */
  readonly reads?: readonly string[] | undefined;
}

export interface Queued extends Fired {
  /** When it was last seen waiting behind a run that was going as planned. */
  seenMs: number;
  isStale?: boolean;
}

export interface StateRecord {
  /** `version` and `memory` belong to the first trigger. The other triggers have theirs in `more`. */
  version: string;
  memory: Memory;
  more?: readonly Slot[] | undefined;
  runs: number;
  /** The runs in the hour that began at `fromMs`. */
  rate?: { readonly fromMs: number; readonly count: number };
  run?: RunRecord | undefined;
  /** The triggers that wait for the run's end (pacing.ts). */
  queued?: Queued[] | undefined;
  /** When the cooldown began. */
  lastStartMs?: number | undefined;
  /** By "problem", or by the step and time of a notice (notices.ts). */
  readonly alerts: Record<string, RunAlert>;
}

export const STATE_PREFIX = "automations/state/";
export const SEEN_KEY = "automations/seen";
export const RUNS_KEPT = 50;
const WRITES_AT_ONCE = 32;
const RETRY_MS = 1000;

/** It is thrown to stop whatever a node does after it has ceased to be the coordinator. */
export const REPLACED = new Error("Another node runs the automations now.");

export async function readRuns(store: Store, name: string): Promise<(readonly [string, string])[]> {
  const runs: (readonly [string, string])[] = [];
  for await (const entry of entriesOf(store, below(`${RUNS_PREFIX}${name}/`))) runs.unshift(entry);
  return runs;
}

/** Moves the records of a gateway that has become the first node of a site, so that its runs go on. */
export async function moveRecords(folder: Store, shared: Store): Promise<void> {
  // A site that has run automations has newer records than any folder.
  if ((await shared.get(SEEN_KEY)) !== undefined) return;
  for (const prefix of [STATE_PREFIX, RUNS_PREFIX, SEEN_KEY])
    for await (const [key, text] of entriesOf(folder, below(prefix))) {
      await shared.swap(key, undefined, text);
      await folder.swap(key, text, undefined);
    }
}

/** The records during one node's term as the coordinator. */
export class Records {
  readonly #store: Store;
  readonly #host: GatewayHost;
  /** It is in each record, so that this node can tell its own write from an equal one. */
  readonly #writer: number;
  readonly #known = new Map<string, string>();
  readonly #queue: (() => void)[] = [];
  /** The keys of the ended runs of each automation, the newest first. */
  readonly #runKeys = new Map<string, string[]>();
  #writing = 0;
  #isOver = false;
  /** Since when writes have failed by the monotonic clock, and why. */
  failure: { readonly sinceMs: number; readonly message: string } | undefined;

  constructor(store: Store, host: GatewayHost) {
    this.#store = store;
    this.#host = host;
    this.#writer = host.random.u32();
  }

  get isOver(): boolean {
    this.#isOver ||= !this.#host.ownership.isSpokesman;
    return this.#isOver;
  }

  end(): void {
    this.#isOver = true;
  }

  mustLead(): void {
    if (this.isOver) throw REPLACED;
  }

  async load(): Promise<ReadonlyMap<string, string>> {
    for await (const [key, text] of entriesOf(this.#store, { from: SEEN_KEY, to: below(STATE_PREFIX).to }))
      this.#known.set(key, text);
    return this.#known;
  }

  /** Resolves when the record is durable, however long that takes. Rejects only with REPLACED. */
  async write(key: string, record: object | undefined): Promise<void> {
    const before = this.#known.get(key);
    const text = record && JSON.stringify({ ...record, writer: this.#writer });
    if (before === text) return this.mustLead();
    const store = this.#store;
    // An attempt that has failed may have been written all the same.
    const swap = async (): Promise<boolean> =>
      (await store.swap(key, before, text)) || (await store.get(key)) === text;
    if (!(await this.#retried(swap))) this.end();
    this.mustLead();
    if (text === undefined) this.#known.delete(key);
    else this.#known.set(key, text);
  }

  async archive(run: RunView): Promise<void> {
    const { automation: name, startedMs, device, number } = run;
    const key = `${RUNS_PREFIX}${name}/${String(startedMs).padStart(15, "0")} ${device} ${String(number).padStart(9, "0")}`;
    await this.#retried(() => this.#store.swap(key, undefined, JSON.stringify(run)));
    const keys = await this.#keysOf(name);
    if (!keys.includes(key)) keys.unshift(key);
    await this.prune(name, RUNS_KEPT);
  }

  async prune(name: string, kept: number): Promise<void> {
    for (const key of (await this.#keysOf(name)).splice(kept))
      await this.#retried(async () => this.#store.swap(key, await this.#store.get(key), undefined));
  }

  async #keysOf(name: string): Promise<string[]> {
    const stored = this.#runKeys.has(name) ? [] : await this.#retried(() => readRuns(this.#store, name));
    const keys = this.#runKeys.get(name) ?? stored.map(([key]) => key);
    this.#runKeys.set(name, keys);
    return keys;
  }

  async #retried<T>(request: () => Promise<T>): Promise<T> {
    const { clock } = this.#host;
    if (this.#writing >= WRITES_AT_ONCE) await new Promise<void>((resolve) => this.#queue.push(resolve));
    else this.#writing += 1;
    try {
      for (;;) {
        this.mustLead();
        this.failure ??= { sinceMs: clock.monotonicMs(), message: "The store does not answer." };
        try {
          const result = await request();
          this.failure = undefined;
          return result;
        } catch (error) {
          this.failure = { sinceMs: clock.monotonicMs(), ...this.failure, message: (error as Error).message };
          await new Promise<void>((resolve) => clock.alarm(RETRY_MS, resolve, { background: true }));
        }
      }
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#writing -= 1;
      else next();
    }
  }
}
