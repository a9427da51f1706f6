/** The library's metrics in one meter provider. docs/library/opentelemetry.md lists them. */
import {
  type Attributes,
  type BatchObservableResult,
  type Counter,
  type Histogram,
  type Meter,
  type MeterProvider,
  type ObservableGauge,
  trace,
  type UpDownCounter,
} from "@opentelemetry/api";
import { BREAKER_STATES } from "../../core/policy/circuit-breaker.ts";
import type { Operation, Watched } from "../../core/telemetry.ts";

export const SCOPE = "tardigrade";

/** The SDK's default buckets are made for milliseconds. */
const BUCKETS_S = [0.0001, 0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60];

/** For each kind of policy, the event that the results of its calls do not show. */
const EVENTS: Readonly<Record<string, string>> = {
  retry: "retry",
  hedge: "hedge",
  fallback: "fallback",
  "circuit-breaker": "stateChange",
};

interface Gauge {
  readonly metric: string;
  readonly description: string;
  /** Returns the values in an object's state, by the object's kind. */
  readonly read: Readonly<Record<string, Read>>;
}

type Read = (state: unknown) => readonly (readonly [value: number, labels?: Attributes])[];

const field =
  (name: string): Read =>
  (state) => [[Object(state)[name]]];

const GAUGES: readonly Gauge[] = [
  {
    metric: "tardigrade.breaker.state",
    description: "Circuit breakers in each state.",
    read: { "circuit-breaker": (now) => BREAKER_STATES.map((state) => [Number(state === now), { state }]) },
  },
  {
    metric: "tardigrade.bulkhead.limit",
    description: "Calls that a bulkhead lets run at once.",
    read: { bulkhead: field("limit") },
  },
  {
    metric: "tardigrade.bulkhead.queued",
    description: "Calls that wait in a bulkhead's queue.",
    read: { bulkhead: field("queued") },
  },
  {
    metric: "tardigrade.rate_limit.remaining",
    description: "Calls that a rate limit would let pass now.",
    read: { "rate-limit": field("remaining"), "fleet-rate-limit": field("held") },
  },
  {
    metric: "tardigrade.actor.queued",
    description: "Messages in an actor's mailbox.",
    read: { actor: field("queued") },
  },
  {
    metric: "tardigrade.task.queued",
    description: "Runs of a pool that have not started.",
    read: { task: field("queued") },
  },
];

interface PartInstruments {
  readonly duration: Histogram;
  readonly active: UpDownCounter;
}

export class Instruments {
  readonly provider: MeterProvider;
  readonly #meter: Meter;
  readonly #parts = new Map<Operation["part"], PartInstruments>();
  readonly #events: Counter;
  readonly #gauges: ReadonlyMap<ObservableGauge, Gauge>;
  /** Programs may make a policy for each request and forget it, so nothing here keeps one alive. */
  readonly #sources = new Set<WeakRef<Watched>>();
  readonly #subscriptions = new WeakMap<Watched, Disposable | undefined>();
  readonly #collected = new FinalizationRegistry<WeakRef<Watched>>((ref) => this.#sources.delete(ref));

  constructor(provider: MeterProvider) {
    this.provider = provider;
    this.#meter = provider.getMeter(SCOPE);
    this.#events = this.#meter.createCounter("tardigrade.policy.events", {
      description: "Retries, hedges, fallbacks and a breaker's changes of state.",
    });
    this.#gauges = new Map(
      GAUGES.map((gauge) => [
        this.#meter.createObservableGauge(gauge.metric, { description: gauge.description }),
        gauge,
      ]),
    );
    this.#meter.addBatchObservableCallback(this.#collect, [...this.#gauges.keys()]);
  }

  of(part: Operation["part"]): PartInstruments {
    const instruments = this.#parts.get(part) ?? {
      duration: this.#meter.createHistogram(`tardigrade.${part}.duration`, {
        description: "The duration of operations, by their result.",
        unit: "s",
        advice: { explicitBucketBoundaries: BUCKETS_S },
      }),
      active: this.#meter.createUpDownCounter(`tardigrade.${part}.active`, {
        description: "Operations that have begun and not ended.",
      }),
    };
    this.#parts.set(part, instruments);
    return instruments;
  }

  watch(source: Watched): void {
    if (this.#subscriptions.has(source)) return;
    const { kind, name } = source;
    const event = EVENTS[kind];
    const count = (detail: unknown): void => {
      this.#events.add(1, { name, event });
      const { error: _, ...attributes } = Object(detail);
      trace.getActiveSpan()?.addEvent(String(event), attributes);
    };
    this.#subscriptions.set(source, event === undefined ? undefined : source.on?.(event, count));
    const ref = new WeakRef(source);
    this.#sources.add(ref);
    this.#collected.register(source, ref);
  }

  close(): void {
    this.#meter.removeBatchObservableCallback(this.#collect, [...this.#gauges.keys()]);
    for (const source of this.#living()) this.#subscriptions.get(source)?.[Symbol.dispose]();
  }

  #living(): readonly Watched[] {
    return [...this.#sources].flatMap((ref) => ref.deref() ?? []);
  }

  readonly #collect = (result: BatchObservableResult): void => {
    const sources = this.#living();
    for (const [instrument, { read }] of this.#gauges) {
      // Objects of the same name share a series, which has their sum.
      const series = new Map<string, { readonly labels: Attributes; sum: number }>();
      for (const source of sources)
        for (const [value, own] of read[source.kind]?.(source.state) ?? []) {
          const labels = { name: source.name, ...own };
          const one = series.getOrInsert(JSON.stringify(labels), { labels, sum: 0 });
          // A closed policy reports an error number, which is negative.
          one.sum += Math.max(value, 0);
        }
      for (const { labels, sum } of series.values()) result.observe(instrument, sum, labels);
    }
  };
}
