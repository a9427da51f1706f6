/**
 * `tardigrade/opentelemetry`: spans and metrics of policies, actors, tasks, locks and transactions. It is the
 * only entry point that needs `@opentelemetry/api`. The guide is docs/library/opentelemetry.md.
 */
import { hook } from "../core/telemetry.ts";
import { portableClock } from "../io/portable.ts";
import { OpenTelemetry } from "../library/opentelemetry/telemetry.ts";

/**
 * Reports the library's work in this thread to OpenTelemetry's global tracer and meter providers. You can call
 * it before or after you start the SDK or create your policies. Disposing of the result ends the reports, and
 * so does a later call, which takes their place.
 */
export function instrument(): Disposable {
  const telemetry = new OpenTelemetry(portableClock());
  hook.telemetry?.close();
  hook.telemetry = telemetry;
  return {
    [Symbol.dispose]: () => {
      telemetry.close();
      if (hook.telemetry === telemetry) hook.telemetry = undefined;
    },
  };
}
