/** Forwarding: the gateway sends what it has stored to an upstream broker. */

import { Type } from "typebox";
import { counter, gauge } from "../../../io/metric-rows.ts";
import { operationsOn } from "../../../model/operations/operation.ts";
import { fields } from "../../../model/operations/schema-parts.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkForward, Forward, type ForwardConfig } from "./config.ts";
import type { ForwardingOptions } from "./forwarding.ts";
import type { Resender } from "./resend.ts";

export const forwarding = declareFeature({
  sections: { forward: configSection({ schema: Type.Optional(Forward), check: checkForward }) },
  operations: [
    operationsOn<Resender>()({
      summary: "Returns a page of the uplink's messages that were stored since a time, for a fleet server",
      role: "viewer",
      input: fields({
        fromMs: Type.Optional(Type.Number({ minimum: 0 })),
        cursor: Type.Optional(Type.String({ maxLength: 128 })),
      }),
      output: Type.Object({ messages: Type.Array(Type.Unknown()), next: Type.Optional(Type.String()) }),
      mqtt: { verb: "uplink/resend" },
      handle: ({ fromMs = 0, cursor }, { service }) => service.page(fromMs, cursor),
    }),
  ] as const,
  start: async ({ settings }, machine: { openUplink(config: ForwardConfig): Promise<ForwardingOptions> }) => {
    const { forward } = settings();
    return (
      forward && {
        feature: (await import("./resend.ts")).resender,
        forwarder: await machine.openUplink(forward),
        acceptsFleetRules: forward.acceptRules === true,
      }
    );
  },
  metrics: [
    counter("tardigrade_forwarded_total", "Records that the upstream broker has acknowledged."),
    counter(
      "tardigrade_forward_refused_total",
      "Packets that the upstream broker rejected, which are saved separately.",
    ),
    counter(
      "tardigrade_forward_missed_bytes_total",
      "Bytes that retention deleted from the log before they could be forwarded.",
    ),
    counter(
      "tardigrade_forward_given_up_total",
      "Saved rejected packets that were deleted to make space for newer ones.",
    ),
    counter("tardigrade_forward_comparisons_total", "Completed comparisons with the fleet server."),
    counter(
      "tardigrade_forward_repaired_total",
      "Readings that the fleet server lacked, and got from the history.",
    ),
    counter("tardigrade_forward_unrepaired_total", "Readings that the fleet server lacks, and cannot get."),
    gauge("tardigrade_forwarder_connected", "1 while the upstream broker is connected."),
    gauge("tardigrade_forwarder_backlog_bytes", "Bytes of the log that are not forwarded yet."),
  ],
});

/** It reports on the other features and passes requests to them, so they must be open while it is. */
export const forwarder = declareFeature({
  load: async () => (await import("./forwarding.ts")).forwarding,
  opensLast: true,
});
