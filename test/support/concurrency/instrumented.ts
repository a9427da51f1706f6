/** Tasks and an actor for a thread that has OpenTelemetry too. They report the context in which they run. */
import { isMainThread } from "node:worker_threads";
import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } from "@opentelemetry/core";
import { instrument } from "../../../host/exports/opentelemetry.ts";
import type { Task } from "../../../host/exports/tasks.ts";

export function propagateContexts(): void {
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
}

if (!isMainThread) {
  propagateContexts();
  instrument();
}

export const look = (input: number) => ({
  input,
  spanId: trace.getActiveSpan()?.spanContext().spanId,
  tenant: propagation.getActiveBaggage()?.getEntry("tenant")?.value,
});
export const forkLook = (input: number, task: Task) => task.fork(look, input);
export const looker = () => ({ look });
