/** Runs a site's automations while this node is its coordinator. A single gateway always is. */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Store } from "../../../cluster/records/store.ts";
import type { Dispose } from "../../../io/seams.ts";
import { type Automation, RUNS_FOLDER } from "../../../model/service/automations.ts";
import { SmallRecords } from "../../feature-api/small-records.ts";
import type { AlertParts } from "../alert-parts.ts";
import type { Reserve } from "../reserve.ts";
import { type Pauses, pausesOf } from "./pauses.ts";
import { moveRecords, Records } from "./runs/records.ts";
import { ReservedStore } from "./runs/reserved-store.ts";
import { Term } from "./term.ts";
import { REST_MS } from "./triggers/triggers.ts";

const STORE_ALERT = "automations-store";
const STORE_PATIENCE_MS = 30_000;
const COPY_EVERY_MS = 60_000;

export class Coordinator {
  automations: readonly Automation[] = [];
  /** It has the runs. */
  readonly store: Store;
  readonly #parts: AlertParts & { readonly reserve: Reserve };
  readonly #shared: Store | undefined;
  readonly #own: ReservedStore;
  /** The names of the paused automations. Unlike the runs, they are part of a backup. */
  readonly #pauses: SmallRecords;
  readonly #stopBroker: Dispose;
  /** The record of the pauses as this node has last read or written it, and what follows from it. */
  #paused: Pauses = pausesOf(undefined, []);
  #term: Term | undefined;
  #beginning: Promise<void> | undefined;
  #stopRest: Dispose | undefined;
  #failure: Records["failure"];
  /** This node has found that the site has neither automations nor runs. */
  #isUnused = false;
  /** The next term follows a start or a failover, and not an error or the site's first automation. */
  #isStart = true;
  #isBrokerUp = true;
  #isClosed = false;
  #generation = -1;
  /** These are monotonic. */
  #changedMs: number;
  #tickedMs: number;
  #copyDueMs = 0;

  constructor(parts: AlertParts, reserve: Reserve, shared: Store | undefined) {
    const { host } = parts;
    this.#parts = { ...parts, reserve };
    this.#shared = shared;
    this.#own = new ReservedStore(host, reserve);
    this.store = shared ?? this.#own;
    this.#pauses = new SmallRecords("paused-automations", host, shared);
    this.#changedMs = host.clock.monotonicMs();
    this.#tickedMs = this.#changedMs;
    this.#stopBroker = host.broker.onState((isUp) => {
      if (isUp && !this.#isBrokerUp) this.term?.triggers.rest();
      this.#isBrokerUp = isUp;
    });
  }

  get term(): Term | undefined {
    if (this.#term?.records.isOver) {
      this.#term.close();
      this.#term = undefined;
    }
    return this.#term;
  }

  /** `changedMs` is the monotonic time at which the settings were last seen unchanged. */
  configure(automations: readonly Automation[], changedMs: number): void {
    const before = this.#paused.text;
    this.automations = automations;
    this.#paused = pausesOf(before, automations);
    if (this.term && this.#paused.text !== before) this.#storePauses();
    this.#plan(changedMs);
    this.lead();
    // The store of a new site must have the pauses before another node becomes the coordinator.
    this.#copyPauses();
  }

  /** Begins a term if this node should have one. */
  lead(): void {
    const { ownership, clock } = this.#parts.host;
    this.#isStart ||= !ownership.isSpokesman;
    this.#isUnused &&= ownership.isSpokesman && this.automations.length === 0;
    const hasBegun = (this.term ?? this.#stopRest ?? this.#beginning) !== undefined;
    if (hasBegun || this.#isUnused || this.#isClosed || !ownership.isSpokesman) return;
    const begin = (): void => {
      this.#stopRest = undefined;
      if (!this.#parts.sources.time.isSettled || !ownership.isCaughtUp) return this.lead();
      this.#beginning = this.#begin().then(
        () => this.#begun(undefined),
        (error: Error) =>
          this.#begun({ sinceMs: clock.monotonicMs(), ...this.#failure, message: error.message }),
      );
    };
    this.#stopRest = clock.alarm(REST_MS, begin, { background: true });
  }

  tick(): void {
    const { clock, monitor, ownership } = this.#parts.host;
    const nowMs = clock.monotonicMs();
    this.lead();
    if (this.term && this.#generation !== this.#parts.sources.generation) this.#plan(this.#tickedMs);
    this.#tickedMs = nowMs;
    this.term?.tick();
    this.#own.tick();
    const failure =
      this.term?.records.failure ??
      (ownership.isSpokesman && this.automations.length > 0 ? this.#failure : undefined);
    if (failure === undefined || nowMs - failure.sinceMs < STORE_PATIENCE_MS) monitor.clear(STORE_ALERT);
    else
      monitor.raise(STORE_ALERT, {
        code: "TIMED_OUT",
        message: `No automation can run, because runs cannot be stored. ${failure.message}`,
      });
    if (this.automations.length === 0 || nowMs < this.#copyDueMs) return;
    this.#copyDueMs = nowMs + COPY_EVERY_MS;
    this.#copyPauses();
  }

  #copyPauses(): void {
    if (this.automations.length === 0 || (this.#shared === undefined && this.term)) return;
    const keep = (text: string | undefined): void => {
      if (!this.term) this.#paused = pausesOf(text, this.automations);
    };
    // A failing disk or store has an alert of its own.
    this.#pauses.read().then(keep, ignoring(OUTAGES, DISK_FAILURES));
  }

  /** If this fails, the next term finds the same pauses in the older record. */
  #storePauses(): void {
    this.#pauses
      .change((text) => pausesOf(text, this.automations).text)
      .catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  /** On another node than the coordinator, the answer can be a minute old. */
  wasPaused(name: string): boolean {
    return this.#paused.names.has(name);
  }

  async paused(): Promise<ReadonlySet<string>> {
    return (this.term ? this.#paused : pausesOf(await this.#pauses.read(), this.automations)).names;
  }

  async pause(name: string, isPaused: boolean): Promise<void> {
    if (!this.#parts.host.ownership.isSpokesman)
      throw new TardigradeError(
        "DEVICE_ELSEWHERE",
        "No node runs the automations at the moment; try again soon.",
      );
    let stored = "[]";
    await this.#pauses.change((text) => {
      stored = pausesOf(text, this.automations, { name, isPaused }).text;
      return stored;
    });
    await this.#beginning;
    this.#paused = pausesOf(stored, this.automations);
    this.#plan(this.#parts.host.clock.monotonicMs());
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopBroker();
    this.#stopRest?.();
    this.#term?.close();
    await this.#pauses.close();
    await this.#own.close();
  }

  async #begin(): Promise<void> {
    const { host } = this.#parts;
    const hasFolder = (await host.disk.list(RUNS_FOLDER)).length > 0;
    const hasStore = this.automations.length > 0 || this.#shared !== undefined || hasFolder;
    if (hasFolder && this.#shared !== undefined) await moveRecords(this.#own, this.#shared);
    const records = hasStore ? new Records(this.store, host) : undefined;
    const stored = await records?.load();
    this.#isUnused = !stored?.size && this.automations.length === 0;
    if (this.#isUnused) this.#isStart = false;
    if (records === undefined || stored === undefined || this.#isUnused) return;
    const pauses = await this.#pauses.readShared();
    this.#paused = pausesOf(pauses, this.automations);
    if (this.#paused.text !== (pauses ?? "[]")) this.#storePauses();
    if (this.#isClosed || records.isOver) return;
    this.#term = new Term({ ...this.#parts, records, isBrokerUp: () => this.#isBrokerUp }, stored);
    this.#plan(Math.max(this.#changedMs, host.clock.monotonicMs() - COPY_EVERY_MS), this.#isStart);
    this.#isStart = false;
  }

  #begun(failure: Records["failure"]): void {
    this.#failure = failure;
    this.#beginning = undefined;
  }

  #plan(changedMs: number, isStart = false): void {
    const { clock } = this.#parts.host;
    const changedWallMs = Math.floor(clock.wallMs() - (clock.monotonicMs() - changedMs));
    this.#changedMs = changedMs;
    this.#generation = this.#parts.sources.generation;
    this.term?.plan(this.automations, this.#paused.names, changedWallMs, isStart);
  }
}
