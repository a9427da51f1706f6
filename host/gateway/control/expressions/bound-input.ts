/** One input of a formula, with the sources that it reads and the unit that it has. */
import { truthOfWord } from "../../../model/value-words.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { Coverage } from "./coverage.ts";
import { aggregate, CLOCK_UNITS, joinLabels, numberOf, TESTING_AGGREGATES } from "./functions.ts";
import { LastChange } from "./last-change.ts";
import { HOUR_MS, LongWindow } from "./long-window.ts";
import { MovingWindow } from "./moving-window.ts";
import { type Program, programOf, type Result, type Units } from "./program.ts";
import { type Convert, commonUnitOf, converterOf } from "./quantities.ts";
import type { Source } from "./source.ts";
import type { Input } from "./translation.ts";

/** A longer window is not computed from single samples. */
const EXACT_WINDOW_MS_MAX = 24 * HOUR_MS;

/** Returns the unit of an input whose sources have these units. */
export function quantityOf(input: Input, units: readonly (string | undefined)[]): Units["inputs"][number] {
  if (input.clock) return { unit: CLOCK_UNITS[input.clock] };
  if (input.sinceMs || input.trigger === "seconds") return { unit: "s" };
  if (!input.aggregate)
    return { unit: units[0], isDifference: input.window?.kind === "change", window: input.window?.kind };
  if (TESTING_AGGREGATES.includes(input.aggregate)) return {};
  const unit = commonUnitOf(units);
  return { unit, isMixed: units.some((one) => converterOf(one, unit)) };
}

/** Returns a device's label, or its id if it has none. */
export function labelOfDevice(host: GatewayHost, device: string): string {
  return host.queries.device(device)?.label ?? device;
}

export class BoundInput {
  readonly input: Input;
  readonly sources: readonly Source[];
  /** It computes a window or since() from the source's past. */
  readonly past: MovingWindow | LongWindow | LastChange | undefined;
  /** The result of random(), which is drawn once for each formula. */
  readonly draw: number | undefined;
  readonly #host: GatewayHost;
  /** What is done with the value of each member of a tag, by its unit. */
  readonly #members = new Map<
    string | undefined,
    { convert?: Convert | undefined; test?: Program | undefined }
  >();

  constructor(host: GatewayHost, input: Input, sources: readonly Source[], maxAgeMs: number) {
    const { window, sinceMs } = input;
    const first = sources[0] as Source;
    const isLong = window !== undefined && window.spanMs > EXACT_WINDOW_MS_MAX;
    this.#host = host;
    this.input = input;
    this.sources = sources;
    this.draw = input.clock === "random" ? host.random.unit() : undefined;
    for (const source of sources) source.require(maxAgeMs, isLong ? HOUR_MS : (window?.spanMs ?? 0));
    if (window) {
      const coverage = new Coverage(host, first, window.spanMs, maxAgeMs);
      this.past = isLong
        ? new LongWindow(host, first, window, maxAgeMs, coverage)
        : new MovingWindow(first, window, maxAgeMs, coverage);
    } else if (sinceMs) this.past = new LastChange(host, first);
  }

  /** It is a word such as `on`, and the device has no value of that name. */
  get isWord(): boolean {
    return this.input.word !== undefined && this.sources[0]?.series === undefined;
  }

  /** Follows the present units of the sources, and returns the input's. */
  fit(): Units["inputs"][number] {
    const { each, tag } = this.input;
    const units = this.sources.map(({ unit }) => unit);
    const quantity = quantityOf(this.input, units);
    this.#members.clear();
    for (const unit of tag ? new Set(units) : []) {
      const test = each && programOf(each, "truth", { inputs: [{ unit }] });
      const convert = converterOf(unit, quantity.unit);
      if (test ?? convert) this.#members.set(unit, { test, convert });
    }
    return quantity;
  }

  /** Returns the aggregate of the members to which the value applies. */
  aggregated(read: (source: Source) => Result, readsIdle = false): Result {
    const { aggregate: kind = "sum" } = this.input;
    const labels: string[] = [];
    const numbers: number[] = [];
    for (const source of this.sources) {
      const value = source.series && (readsIdle || !source.series.row.isOutOfService) ? read(source) : null;
      if (value === null) continue;
      const member = this.#members.size === 0 ? undefined : this.#members.get(source.unit);
      const plain = typeof value === "string" ? (truthOfWord(value, source.words) ?? value) : value;
      const number = numberOf(member?.test ? tested(member.test, source, value) : plain);
      numbers.push(member?.convert?.(number) ?? number);
      if (kind === "labels" && number) labels.push(labelOfDevice(this.#host, source.device));
    }
    if (numbers.length === 0 && this.sources.some(({ series }) => series)) return null;
    if (kind !== "labels") return aggregate(kind, numbers);
    // One silent device must not suppress the message about the others.
    return Number.isNaN(aggregate("any", numbers)) ? undefined : joinLabels(labels);
  }
}

function tested(test: Program, source: Source, value: Result): Result {
  return test({ value: () => value, isKnown: () => value !== undefined, words: () => source.words });
}
