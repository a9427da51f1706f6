/** Turns the library's operations into spans, and carries their context, with OpenTelemetry's global API. */
import {
  type Attributes,
  context,
  metrics,
  propagation,
  ROOT_CONTEXT,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import { isThenable } from "../../core/policy/policy.ts";
import type { Carrier, Operation, Telemetry, Watched } from "../../core/telemetry.ts";
import type { Clock } from "../../io/seams.ts";
import { Instruments, SCOPE } from "./instruments.ts";

const MS_PER_S = 1000;
/** An error's code or name that is fit for a label. A message in its place would make series without end. */
const ERROR_TYPE = /^[A-Za-z]\w{0,63}$/;

export class OpenTelemetry implements Telemetry {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #instruments: Instruments | undefined;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  observe<T>({ part, operation, name, id, resultOf }: Operation, work: () => T): T {
    const { active, duration } = this.#current().of(part);
    const labels: Attributes = name === undefined ? { operation } : { name, operation };
    const title = name === undefined || name === operation ? operation : `${name} ${operation}`;
    const span = trace.getTracer(SCOPE).startSpan(`${part} ${title}`);
    if (id !== undefined) span.setAttribute("tardigrade.id", id);
    const inSpan = trace.setSpan(context.active(), span);
    const startedMs = this.#clock.monotonicMs();
    active.add(1, labels);
    const end = (result: string): void => {
      active.add(-1, labels);
      duration.record((this.#clock.monotonicMs() - startedMs) / MS_PER_S, { ...labels, result }, inSpan);
      span.setAttribute("tardigrade.result", result).end();
    };
    const succeed = <Value>(value: Value): Value => {
      end(resultOf?.(value) ?? "ok");
      return value;
    };
    const fail = (error: unknown): never => {
      const type = errorTypeOf(error);
      span.setAttribute("error.type", type);
      span.setStatus({
        code: SpanStatusCode.ERROR,
        message: error instanceof Error ? error.message : type,
      });
      end(type);
      throw error;
    };
    let result: T;
    try {
      result = context.with(inSpan, work);
    } catch (error) {
      return fail(error);
    }
    return isThenable(result) ? (Promise.resolve(result).then(succeed, fail) as T) : succeed(result);
  }

  runPolicy<Work, Call, T>(policy: { run(work: Work, call: Call): T }, work: Work, call: Call): T {
    const run = (): T => policy.run(work, call);
    if (!isWatched(policy)) return run();
    this.watch(policy);
    return this.observe({ part: "policy", operation: policy.kind, name: policy.name }, run);
  }

  watch(source: Watched): void {
    this.#current().watch(source);
  }

  inject(): Carrier | undefined {
    const carrier = {};
    propagation.inject(context.active(), carrier);
    return Object.keys(carrier).length === 0 ? undefined : carrier;
  }

  extract<T>(carrier: Carrier, work: () => T): T {
    // The active context may be that of a connection, whose baggage is not this sender's.
    const sent = propagation.extract(ROOT_CONTEXT, carrier);
    const activeId = trace.getActiveSpan()?.spanContext().spanId;
    const isSentFromHere = activeId !== undefined && activeId === trace.getSpanContext(sent)?.spanId;
    return isSentFromHere ? work() : context.with(sent, work);
  }

  close(): void {
    this.#instruments?.close();
  }

  /** Instruments stay with the provider that made them, and the SDK may start after instrument(). */
  #current(): Instruments {
    const provider = metrics.getMeterProvider();
    if (this.#instruments?.provider === provider) return this.#instruments;
    this.#instruments?.close();
    this.#instruments = new Instruments(provider);
    return this.#instruments;
  }
}

/** A combination from wrap() has no kind. Each of its policies gets a span instead. */
function isWatched(policy: object): policy is Watched {
  return "kind" in policy && typeof policy.kind === "string";
}

function errorTypeOf(error: unknown): string {
  const { code, name } = Object(error);
  return [code, name].find((one) => typeof one === "string" && ERROR_TYPE.test(one)) ?? "_OTHER";
}
