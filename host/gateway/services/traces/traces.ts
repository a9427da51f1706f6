/** What the tracer knows, for those who ask; and how to switch it on, where there is none. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { TraceService } from "../../../model/service/traces.ts";
import type { Answering, GatewayHost } from "../../feature-api/feature.ts";

const OFF = "Tracing is off. Turn it on with `tardi config set tracing.ratio 0.1`.";

export function traces({ tracer, projection }: GatewayHost): Answering<keyof TraceService> {
  const applied = (): void => tracer?.applied(projection.applied);
  return {
    name: "traces",
    applied,
    copied: applied,
    answers: {
      traces: () => tracer?.traces() ?? { isOn: false, verdict: OFF, hops: [], traces: [] },
      trace: (id) => {
        if (tracer === undefined) throw new TardigradeError("NOT_FOUND", OFF);
        return tracer.trace(id);
      },
    },
  };
}
