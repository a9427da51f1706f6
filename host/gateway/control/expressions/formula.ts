/**
 * A formula is an expression that is bound to devices. Its value at any time follows from the stored samples,
 * which replays and previews use. Only live(), present() and proven() read the table of present values.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { mapInSteps, type Steps } from "../../../core/steps.ts";
import { isAlarm } from "../../../model/alerts/hazards.ts";
import { MAX_AGE_SECONDS, type Sample } from "../../../model/sample.ts";
import type { Worded } from "../../../model/value-words.ts";
import { AHEAD_MS_MAX } from "../../data/state/device-row.ts";
import { wasElsewhere } from "../../data/state/places.ts";
import { BoundInput, labelOfDevice } from "./bound-input.ts";
import { clockValueAt } from "./clock-values.ts";
import type { Expression } from "./expression.ts";
import { LastChange } from "./last-change.ts";
import type { Program, Result, Scope } from "./program.ts";
import type { SeriesName } from "./series-name.ts";
import { findSeries, type Source, type SourceReader, searchKeyOf, unitOf } from "./source.ts";
import type { Sources } from "./sources.ts";
import type { Stored } from "./stored-samples.ts";
import { type Input, keyOfName, TRIGGER_DEVICE } from "./translation.ts";

export interface FormulaOptions {
  /** The device whose values the bare names are. */
  readonly device: string;
  readonly maxAgeSeconds?: number | undefined;
  /** A tag includes the known values of devices that are out of service, as an interlock needs. */
  readonly readsIdle?: boolean;
  /** Imported and old values are unknown, so that they start no automation. Windows still count them. */
  readonly onlyNews?: boolean;
  /** Values that are in doubt count like others, because the result can start nothing. */
  readonly takesDoubt?: boolean;
  /** Called for each new sample. Other sources may not have their samples of the same batch yet. */
  readonly onChange?: () => void;
  /** Called for each new sample too, and when an input has a new present value that is not stored yet. */
  readonly onNews?: () => void;
  /** The unit to which the result is converted. */
  readonly unit?: string | undefined;
  /** The values of `trigger.NAME`. They are read at each evaluation, and one that is absent is unknown. */
  readonly trigger?: Readonly<Record<string, Result>> | undefined;
  /** The metric or state whose words and unit `trigger.from`, `trigger.to` and `trigger.value` have. */
  readonly triggerValue?: { readonly device: string; readonly name: string } | undefined;
}

const MINUTE_MS = 60_000;
/** A formula with more sources than this is evaluated in steps of time, and not for each sample. */
const EXACT_SOURCES_MAX = 64;
const SOURCES_PER_SECOND = 500;
/** One call of samples() reads its sources at most this often in all. It leaves the oldest samples out. */
const READS_MAX = 500_000;
/** One step looks for times among about this many samples, or reads its sources this often. */
const STEP_READS = 1000;
/** Many sources soon reach READS_MAX, so these newest shares of a long span are tried before all of it. */
const TRIED = { shares: [1 / 256, 1 / 32, 1 / 6, 1], sourcesMin: 4, spanMsMin: 86_400_000 };
const NEVER = Number.POSITIVE_INFINITY;

export class Formula implements Scope, SourceReader {
  readonly maxAgeMs: number;
  readonly #all: Sources;
  readonly #expression: Expression;
  readonly #options: FormulaOptions;
  #bound: readonly BoundInput[] = [];
  #program: Program | undefined;
  #sources: readonly Source[] = [];
  #generation = -1;
  readonly #oldestMs = { changed: NEVER, edited: NEVER, skipped: NEVER };
  /** The arguments of the running evaluation. */
  #timeMs = 0;
  #ignores: ((source: Source) => boolean) | undefined;
  #view: "history" | "present" | "proven" = "history";
  /** The sources that the last call of present() has needed and found in doubt. */
  #doubted: readonly Source[] = [];
  #missing: Set<Source> | undefined;
  #isSoFar = false;

  constructor(all: Sources, expression: Expression, options: FormulaOptions) {
    this.#all = all;
    this.#expression = expression;
    this.#options = options;
    this.maxAgeMs = (options.maxAgeSeconds ?? MAX_AGE_SECONDS) * 1000;
    this.#bind();
  }

  get sources(): readonly Source[] {
    this.#bind();
    return this.#sources;
  }

  /** Its samples lie on multiples of this time. */
  get stepMs(): number {
    const { length } = this.sources;
    return length > EXACT_SOURCES_MAX ? 1000 * Math.ceil(length / SOURCES_PER_SECOND) : 1;
  }

  /** Returns the time of the newest sample, which may be a little ahead of this node's clock. */
  newestMs(nowMs: number): number {
    let newestMs = 0;
    for (const source of this.sources) {
      const at = source.indexAt(nowMs + AHEAD_MS_MAX);
      newestMs = Math.max(newestMs, source.samples[at]?.timeMs ?? 0);
    }
    return newestMs;
  }

  /** Returns the earliest time from now on at which all samples count. */
  presentMs(): number {
    const nowMs = this.#all.host.clock.wallMs();
    return Math.max(nowMs, this.newestMs(nowMs));
  }

  /** Returns undefined if the value is unknown or does not apply. A source that it `ignores` is unknown. */
  at(timeMs: number, ignores?: (source: Source) => boolean): Value | undefined {
    return this.resultAt(timeMs, ignores) ?? undefined;
  }

  /** Works like at(), but returns null if the value does not apply. */
  resultAt(timeMs: number, ignores?: (source: Source) => boolean): Result {
    this.#bind();
    this.#timeMs = timeMs;
    this.#ignores = ignores;
    this.#program ??= this.#fit();
    return this.#program(this);
  }

  /** Returns the sources that an unknown result has needed and found unknown. */
  missingAt(timeMs: number): readonly Source[] {
    this.#missing = new Set();
    try {
      return this.resultAt(timeMs) === undefined ? [...this.#missing] : [];
    } finally {
      this.#missing = undefined;
    }
  }

  /** Says which input stands for one device but finds several, if there is such an input. */
  describeAmbiguity(): string | undefined {
    const found = this.#bound.find(({ input, sources }) => input.relation && !input.aggregate && sources[1]);
    const devices = found?.sources.slice(0, 2).map(({ device }) => device);
    return found && `${found.input.text} finds both ${devices?.join(" and ")}. Correct the devices' places.`;
  }

  /** The length of its longest window, or 0. */
  get windowMs(): number {
    return Math.max(0, ...this.#expression.inputs.map(({ window }) => window?.spanMs ?? 0));
  }

  /** Returns whether one of its windows has no result. */
  isFilling(timeMs: number): boolean {
    return this.#bound.some(({ past }) => Number.isNaN(past?.at(timeMs)));
  }

  /** Returns the value that may start something. A doubt makes it unknown, but a leak or smoke always counts. */
  live(): Value | undefined {
    const value = this.present();
    if (this.#options.takesDoubt || this.#doubted.every((source) => this.#isAlarm(source))) return value;
    return this.proven() === value ? value : undefined;
  }

  /** Returns the value from the table of present values, whether or not those are in doubt. */
  present(): Value | undefined {
    this.#doubted = [];
    return this.#in("present", () => this.at(this.presentMs()));
  }

  /** Works like present(), but with the last live value of each source that is in doubt. */
  proven(): Value | undefined {
    return this.#in("proven", () => this.at(this.presentMs()));
  }

  /** The sources that the last call of present() or live() has needed and found in doubt. */
  get doubted(): readonly Source[] {
    return this.#doubted;
  }

  liveInputs(): Record<string, Value | null> {
    return this.#in("present", () => this.inputsAt(this.presentMs()));
  }

  /** Returns the value of each input by its text, with null for an unknown one. */
  inputsAt(timeMs: number): Record<string, Value | null> {
    this.at(timeMs);
    return Object.fromEntries(
      this.#bound.flatMap(({ input, isWord }, at) => (isWord ? [] : [[input.text, this.value(at) ?? null]])),
    );
  }

  /** Returns the rising times after `afterMs` and up to `toMs` at which the value can change. */
  times(afterMs: number, toMs: number, stepMs = this.stepMs): number[] {
    const [startMs, endMs] = [Math.floor(afterMs / stepMs) * stepMs, Math.floor(toMs / stepMs) * stepMs];
    if (startMs >= endMs) return [];
    const times = new Set<number>();
    const add = (timeMs: number): void => {
      if (timeMs > startMs && timeMs <= endMs) times.add(Math.ceil(timeMs / stepMs) * stepMs);
    };
    for (const source of this.sources) {
      const lifetimeMs = source.lifetimeMs(this.maxAgeMs);
      for (let at = Math.max(source.indexAt(startMs), 0); at < source.samples.length; at += 1) {
        const { timeMs } = source.samples[at] as Sample;
        if (timeMs > endMs) break;
        add(timeMs);
        const staleMs = timeMs + lifetimeMs;
        if (staleMs <= endMs && staleMs < (source.samples[at + 1]?.timeMs ?? NEVER)) add(staleMs);
      }
      for (const timeMs of source.absenceEdges()) add(timeMs);
    }
    for (const { input, past, sources } of this.#bound) {
      if (past instanceof LastChange)
        for (const timeMs of past.times(startMs, endMs, input.sinceMs)) add(timeMs);
      if (input.clock || input.isOnline || past)
        for (let timeMs = startMs - (startMs % MINUTE_MS) + MINUTE_MS; timeMs <= endMs; timeMs += MINUTE_MS)
          // A window also moves while its source is quiet.
          if (sources[0]?.isState || sources[0]?.valueAt(timeMs, MINUTE_MS) === undefined) add(timeMs);
    }
    const { root, inputs } = this.#expression;
    if (stepMs <= 1000 && root.type === "truth" && inputs.some(({ clock }) => clock === "now")) {
      const edges = [startMs, ...times].sort((a, b) => a - b);
      for (const [at, fromMs] of edges.entries()) add(this.#turnMs(fromMs, (edges[at + 1] ?? endMs + 1) - 1));
    }
    return times.size < 2 ? [...times] : [...times].sort((a, b) => a - b);
  }

  /** Finds the second at which now() changes the result in a span without samples, or returns infinity. */
  #turnMs(fromMs: number, toMs: number): number {
    let low = Math.floor(fromMs / 1000);
    let high = Math.floor(toMs / 1000);
    if (low >= high) return NEVER;
    const first = this.at(fromMs);
    if (this.at(high * 1000) === first) return NEVER;
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (this.at(middle * 1000) === first) low = middle;
      else high = middle;
    }
    return high * 1000;
  }

  /** Returns the value at the start of a span, and at each time in it at which the value can change. */
  *samples(fromMs: number, toMs: number): Steps<Stored> {
    const most = Math.floor(READS_MAX / Math.max(this.sources.length, 10));
    const startMs = this.stepMs > 1 ? Math.max(fromMs, toMs - most * this.stepMs) : fromMs;
    const isLarge = this.sources.length >= TRIED.sourcesMin && toMs - startMs >= TRIED.spanMsMin;
    let times: number[] = [];
    for (const share of isLarge ? TRIED.shares : [1])
      if (times.length < most)
        times = yield* this.#newestTimes(startMs + (1 - share) * (toMs - startMs), toMs, most);
    if (times.length < most) times.unshift(startMs);
    yield* this.prepare(times[0] ?? startMs);
    return {
      samples: yield* mapInSteps(times, (timeMs) => ({ timeMs, value: this.at(timeMs) }), this.stepItems),
      isCut: times[0] !== fromMs,
    };
  }

  /** Reads the older history that evaluations from that time on need, so that none of them takes long. */
  *prepare(timeMs: number): Steps<void> {
    for (const { past } of this.#bound) if (past && "prepare" in past) yield* past.prepare(timeMs);
  }

  /** This many evaluations make one step of a long read. */
  get stepItems(): number {
    return Math.ceil(STEP_READS / Math.max(this.sources.length, 10));
  }

  /** Works like times(), but piece by piece, and keeps only the newest. */
  *#newestTimes(afterMs: number, toMs: number, most: number): Steps<number[]> {
    const { sources, stepMs } = this;
    let count = 0;
    for (const source of sources) {
      yield* source.load(Math.floor(afterMs / stepMs) * stepMs);
      count += source.indexAt(toMs) - source.indexAt(afterMs);
      yield;
    }
    yield* this.prepare(afterMs);
    const pieceMs = Math.ceil((toMs - afterMs) / Math.max(1, count / STEP_READS));
    let times: number[] = [];
    for (let fromMs = afterMs; fromMs < toMs; fromMs += pieceMs) {
      for (const timeMs of this.times(fromMs, Math.min(fromMs + pieceMs, toMs))) times.push(timeMs);
      if (times.length > 2 * most) times = times.slice(-most);
      yield;
    }
    return times.slice(-most);
  }

  /**
   * Returns the time of the oldest sample of a kind since the last such call, or infinity. A sample is "changed" if it
   * has arrived, "edited" if a user has imported or deleted it, and "skipped" if it was too late for the present.
   */
  take(kind: "changed" | "edited" | "skipped"): number {
    const fromMs = this.#oldestMs[kind];
    this.#oldestMs[kind] = NEVER;
    return fromMs;
  }

  edited(fromMs: number): void {
    this.#oldestMs.edited = Math.min(this.#oldestMs.edited, fromMs);
  }

  changed(fromMs: number): void {
    this.#oldestMs.changed = Math.min(this.#oldestMs.changed, fromMs);
    for (const { past } of this.#bound) if (past && "changed" in past) past.changed(fromMs);
    this.#options.onChange?.();
    this.#options.onNews?.();
  }

  arrived(skippedMs = NEVER): void {
    this.#oldestMs.skipped = Math.min(this.#oldestMs.skipped, skippedMs);
    this.#options.onNews?.();
  }

  reshaped(): void {
    this.#program = undefined;
    if (this.#bound.some(({ input }) => input.word !== undefined)) this.#listSources();
  }

  value(at: number): Result {
    const value = this.#read(this.#bound[at] as BoundInput);
    return typeof value === "number" && !Number.isFinite(value) ? undefined : value;
  }

  isKnown(at: number): boolean {
    const missing = this.#missing;
    this.#missing = undefined;
    const value = this.value(at);
    this.#missing = missing;
    return value !== undefined && value !== null;
  }

  soFar(run: Program): Result {
    this.#isSoFar = true;
    try {
      return run(this);
    } finally {
      this.#isSoFar = false;
    }
  }

  local(kind: "time" | "date", timeMs: number): Result {
    return clockValueAt(kind, this.#all.host, timeMs);
  }

  words(at: number): Worded {
    const bound = this.#bound[at];
    const series = bound && this.#triggerSeriesOf(bound.input);
    return series
      ? this.#all.host.meanings.ofState(series.row, series.name)
      : (bound?.sources[0]?.words ?? {});
  }

  close(): void {
    for (const { sources } of this.#bound) for (const source of sources) this.#all.release(source, this);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #in<Found>(view: "present" | "proven", evaluate: () => Found): Found {
    this.#view = view;
    try {
      return evaluate();
    } finally {
      this.#view = "history";
    }
  }

  #isAlarm({ series, isState }: Source): boolean {
    const { host, present } = this.#all;
    if (series === undefined || !isState) return false;
    return isAlarm(host.meanings.ofState(series.row, series.name), present.read(series, NEVER));
  }

  #read(bound: BoundInput): Result {
    const { input, sources, past } = bound;
    if (input.key === "") return this.#readOther(bound);
    if (input.relation !== undefined) return this.#readRelated(bound);
    if (input.aggregate !== undefined)
      return bound.aggregated((source) => this.#readSource(source), this.#options.readsIdle);
    if (bound.isWord) return input.word;
    const value = this.#readSource(sources[0] as Source);
    if (past === undefined || value === undefined || value === null) return value;
    // A change that is not stored yet has only just happened.
    const isNew = past instanceof LastChange && value !== sources[0]?.valueAt(this.#timeMs, this.maxAgeMs);
    return isNew ? 0 : past.at(this.#timeMs, this.#isSoFar, value);
  }

  /** What a hydrometer has measured before it was moved says nothing about its present tank. */
  #readRelated(bound: BoundInput): Result {
    const { input, sources } = bound;
    const { host } = this.#all;
    const read = (source: Source): Result => {
      const inner = host.row(input.relation === "inside" ? source.device : this.#options.device);
      const isBeforeMove = (timeMs: number) => inner && wasElsewhere(inner, timeMs, host.clock.wallMs());
      if (isBeforeMove(this.#timeMs)) return null;
      const value = this.#readSource(source);
      if (value === undefined || source.isState || input.relation === "around") return value;
      const at = source.indexAt(this.#timeMs);
      return isBeforeMove(source.samples[at]?.timeMs ?? this.#timeMs) ? null : value;
    };
    if (sources[0] === undefined) return null;
    if (input.aggregate !== undefined) return bound.aggregated(read);
    if (sources.length === 1) return read(sources[0]);
    for (const source of sources) this.#missing?.add(source);
    return undefined;
  }

  #readSource(source: Source): Result {
    const isHidden = this.#options.onlyNews && source.isImportedAt(this.#timeMs);
    const value = isHidden || this.#ignores?.(source) ? undefined : this.#valueOf(source);
    if (value !== undefined) return value;
    const { device, name } = source;
    if (this.#all.host.row(device)?.isOutOfService || this.#all.computed?.isNull(device, name, this.#timeMs))
      return null;
    if (this.#missing && !this.#all.computed?.isResting(device, name, this.#timeMs))
      this.#missing.add(source);
    return undefined;
  }

  #valueOf(source: Source): Value | undefined {
    if (this.#view === "history") return source.valueAt(this.#timeMs, this.maxAgeMs);
    const { present, computed } = this.#all;
    const { series } = source;
    if (series === undefined) return undefined;
    const value = present.read(series, this.maxAgeMs, this.#options.onlyNews);
    const quality =
      value === undefined || source.isState ? undefined : computed?.qualityOf(source.device, source.name);
    if (quality?.isKnown === false) return undefined;
    if (quality?.doubted.length) {
      if (this.#view === "proven") return undefined;
      this.#doubted = [...new Set([...this.#doubted, ...quality.doubted])];
    }
    const doubt = present.doubts.of(series.row, series.name);
    // A value that is missing is unknown in both views, unless a late message has replaced it.
    if (doubt === undefined || (value === undefined && doubt.reason !== "late")) return value;
    if (this.#view === "proven") return present.readFormer(series, doubt, this.maxAgeMs);
    if (!this.#doubted.includes(source)) this.#doubted = [...this.#doubted, source];
    return value;
  }

  #deviceOf({ device = this.#options.device }: Input): string {
    return device === TRIGGER_DEVICE ? String(this.#options.trigger?.device ?? "") : device;
  }

  #readOther({ input, draw }: BoundInput): Result {
    const { clock, trigger } = input;
    const device = this.#deviceOf(input);
    const { host } = this.#all;
    if (input.isLabel) return host.row(device) && labelOfDevice(host, device);
    if (clock !== undefined) return draw ?? clockValueAt(clock, host, this.#timeMs);
    if (trigger !== undefined) return this.#options.trigger?.[trigger] ?? undefined;
    // Presence has no history, so a device counts as online up to its last message.
    if (this.#timeMs < (host.row(device)?.lastSeenMs ?? 0)) return true;
    const state = host.queries.device(device)?.state ?? "unknown";
    return state === "unknown" ? undefined : state === "online";
  }

  #triggerSeriesOf({ trigger = "" }: Input): SeriesName | undefined {
    const { triggerValue, trigger: values } = this.#options;
    if (triggerValue === undefined || !["from", "to", "value"].includes(trigger)) return undefined;
    const prefersState = typeof values?.[trigger] !== "number";
    const key = searchKeyOf({ key: keyOfName(triggerValue.name), prefersState });
    return findSeries(this.#all.host.row(triggerValue.device), key);
  }

  #fit(): Program {
    const inputs = this.#bound.map((bound) => {
      const series = this.#triggerSeriesOf(bound.input);
      return series ? { unit: unitOf(this.#all.host.meanings, series) } : bound.fit();
    });
    return this.#expression.bind({ inputs, result: this.#options.unit });
  }

  #bind(): void {
    const all = this.#all;
    if (this.#generation === all.generation) return;
    const { inputs } = this.#expression;
    const before = this.#bound;
    this.#generation = all.generation;
    if (before.length > 0 && inputs.every(({ tag }) => tag === undefined)) return;
    this.#bound = inputs.map((input, at) => {
      const { tag, key } = input;
      if (!tag && before[at]) return before[at];
      const own = this.#deviceOf(input);
      const devices = tag ? all.membersOf(tag, input.relation, own) : [own];
      const sources = key === "" ? [] : devices.map((id) => all.open(id, searchKeyOf(input), this));
      return new BoundInput(all.host, input, sources, this.maxAgeMs);
    });
    const used = new Set(this.#bound.flatMap(({ sources }) => sources));
    for (const source of before.flatMap(({ sources }) => sources))
      if (!used.has(source)) all.release(source, this);
    this.#program = undefined;
    this.#listSources();
  }

  #listSources(): void {
    this.#sources = [...new Set(this.#bound.flatMap(({ sources, isWord }) => (isWord ? [] : sources)))];
  }
}
