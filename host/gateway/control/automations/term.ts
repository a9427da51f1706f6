/** One node's term as the coordinator, in which it has a runner for each automation and device. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { type Automation, INSTANCES_MAX } from "../../../model/service/automations.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { AlertParts } from "../alert-parts.ts";
import { withdrawNotices } from "./runs/notices.ts";
import { type Records, SEEN_KEY, STATE_PREFIX, type StateRecord } from "./runs/records.ts";
import { RunAlerts } from "./runs/run-alerts.ts";
import { Runner, type RunnerParts } from "./runs/runner.ts";
import { triggersOf } from "./triggers/settings.ts";
import { LOOK_BACK_MS_MAX } from "./triggers/trigger.ts";
import { Triggers } from "./triggers/triggers.ts";

/** The next coordinator looks for missed triggers since the time that is stored this often. */
const SEEN_EVERY_MS = 600_000;
const SEEN_MARGIN_MS = 60_000;

export class Term {
  readonly records: Records;
  readonly triggers: Triggers;
  readonly runners = new Map<string, Runner>();
  /** The automations that do not run for all their devices, because of INSTANCES_MAX. */
  readonly beyondLimit = new Set<string>();
  readonly #parts: RunnerParts;
  readonly #alerts: RunAlerts;
  #wanted = new Set<Runner>();
  #names = new Set<string>();
  /** It is used once, for the first plan. */
  #seenMs: number | undefined;
  #edition: number;
  #seenDueMs = 0;
  #isTidying = false;

  constructor(
    parts: AlertParts & Omit<RunnerParts, "onAlerts" | "runners">,
    stored: ReadonlyMap<string, string>,
  ) {
    this.records = parts.records;
    this.#alerts = new RunAlerts(parts);
    this.#parts = { ...parts, runners: this.runners, onAlerts: (...given) => this.#alerts.show(...given) };
    this.triggers = new Triggers(parts.sources, this.runners);
    const { timeMs = 0 } = JSON.parse(stored.get(SEEN_KEY) ?? "{}");
    this.#edition = parts.sources.time.edition;
    this.#seenMs = Math.max(timeMs - SEEN_MARGIN_MS, parts.host.clock.wallMs() - LOOK_BACK_MS_MAX);
    this.#seenDueMs = parts.host.clock.monotonicMs() + 2 * SEEN_MARGIN_MS;
    for (const [key, text] of stored) {
      if (key === SEEN_KEY) continue;
      const [name = "", device = ""] = key.slice(STATE_PREFIX.length).split("/");
      const runner = this.#add(name, device, JSON.parse(text));
      this.#alerts.show(runner, runner.record.alerts);
      // Storing the run again locks out the node that had it.
      if (runner.record.run) runner.touch();
    }
  }

  /**
   * Gives each automation and device a runner. `changedMs` is the last time at which the settings were still the old
   * ones, and `isStart` marks the first plan after a start or a failover.
   */
  plan(
    automations: readonly Automation[],
    paused: ReadonlySet<string>,
    changedMs: number,
    isStart: boolean,
  ): void {
    const fromMs = Math.min(this.#seenMs ?? changedMs, changedMs);
    this.#seenMs = undefined;
    this.#wanted = new Set();
    this.#names = new Set(automations.map(({ name }) => name));
    this.beyondLimit.clear();
    for (const automation of automations)
      for (const device of this.#parts.sources.devicesOf(automation)) {
        const { name } = automation;
        if (this.#wanted.size >= INSTANCES_MAX) {
          this.beyondLimit.add(name);
          break;
        }
        const runner =
          this.runners.get(`${name}/${device}`) ??
          this.#add(name, device, { version: "", memory: { armedMs: 0, markMs: 0 }, runs: 0, alerts: {} });
        this.#wanted.add(runner);
        if (paused.has(name) || runner.automation === automation) continue;
        const isSame = JSON.stringify(runner.automation) === JSON.stringify(automation);
        runner.automation = automation;
        if (isStart) runner.isStartDue = triggersOf(automation).some(({ gateway }) => gateway);
        if (!isSame) this.triggers.arm(runner, fromMs, changedMs);
      }
    for (const runner of this.runners.values()) {
      const isWanted = this.#wanted.has(runner);
      if (isWanted && !paused.has(runner.name)) continue;
      runner.automation = undefined;
      runner.isStartDue = false;
      this.triggers.arm(runner, fromMs, changedMs);
      if (runner.slots[0]?.version !== "")
        runner.tell(runner.slots.map(({ memory }) => ({ version: "", memory })));
      if (isWanted) runner.cancel("The automation was paused.");
      else runner.cancel("The automation was removed, or no longer applies to the device.");
    }
    this.triggers.tick();
  }

  applied(applied: readonly Applied[]): void {
    this.#updateTimes();
    this.triggers.applied(applied);
  }

  tick(): void {
    this.#updateTimes();
    this.triggers.tick();
    this.#alerts.look();
    // It rejects only when the term is over.
    if (!this.#isTidying) this.#tidy().catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  close(): void {
    this.records.end();
    this.triggers.close();
    for (const runner of this.runners.values()) runner.close();
  }

  /** Stores the records again if their wall times are out of date. */
  #updateTimes(): void {
    const { edition } = this.#parts.sources.time;
    if (edition === this.#edition) return;
    this.#edition = edition;
    this.#seenDueMs = 0;
    this.triggers.tick();
    for (const runner of this.runners.values())
      if (runner.record.run ?? runner.record.lastStartMs) runner.touch();
  }

  #add(name: string, device: string, record: StateRecord): Runner {
    const runner = new Runner(name, device, record, this.#parts);
    this.runners.set(`${name}/${device}`, runner);
    return runner;
  }

  async #tidy(): Promise<void> {
    const { clock } = this.#parts.sources.host;
    this.#isTidying = true;
    for (const [id, runner] of this.runners.size > this.#wanted.size ? this.runners : []) {
      if (this.#wanted.has(runner)) continue;
      if (withdrawNotices(runner.record.alerts)) runner.touch();
      if (!runner.isIdle) continue;
      this.runners.delete(id);
      await this.records.write(runner.key, undefined);
      if (!this.#names.has(runner.name)) await this.records.prune(runner.name, 0);
    }
    const isWatching = this.#wanted.size > 0 && !this.triggers.isResting && !this.records.failure;
    if (isWatching && clock.monotonicMs() >= this.#seenDueMs) {
      this.#seenDueMs = clock.monotonicMs() + SEEN_EVERY_MS;
      await this.records.write(SEEN_KEY, { timeMs: clock.wallMs() });
    }
    this.#isTidying = false;
  }
}
