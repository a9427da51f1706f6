/** App topics: the gateway publishes and subscribes for apps on boards that have no MQTT client. */
import { Type } from "typebox";
import { counter } from "../../../io/metric-rows.ts";
import { closed, text } from "../../../io/yaml/schema-parts.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { filterProblem } from "./grants.ts";

const filters = (description: string) =>
  Type.Optional(
    Type.Array(text("A topic filter, in which {device} stands for the device's id"), {
      maxItems: 64,
      description,
    }),
  );

const Grant = Type.Object(
  {
    devices: Type.Optional(
      Type.Array(text("A device id"), {
        minItems: 1,
        maxItems: 1024,
        description: "The devices that get this grant (default: all)",
      }),
    ),
    publish: filters("Topics on which they may publish"),
    subscribe: filters("Topics to which they may subscribe"),
  },
  closed,
);

const AppTopics = Type.Object(
  {
    grants: Type.Array(Grant, {
      maxItems: 256,
      description: "Topics that apps may use besides apps/{device}/#",
    }),
  },
  { ...closed, description: "The MQTT topics that the gateway relays for apps on boards with a cable" },
);

export const appTopics = declareFeature({
  sections: {
    appTopics: configSection({
      schema: Type.Optional(AppTopics),
      isLive: true,
      check: ({ grants }, problem) => {
        for (const [index, grant] of grants.entries())
          for (const use of ["publish", "subscribe"] as const)
            for (const [at, filter] of (grant[use] ?? []).entries()) {
              const message = filterProblem(filter.replaceAll("{device}", "device"));
              if (message !== undefined)
                problem(["appTopics", "grants", index, use, at], `"${filter}" ${message}`);
            }
      },
    }),
  },
  metrics: [
    counter(
      "tardigrade_app_topic_messages_total",
      "Messages that the gateway relayed for apps, by direction: up or down.",
      ["direction"],
    ),
  ],
  start: async ({ settings, namedTopics }) =>
    (await import("./relay.ts")).openRelay(() => settings().appTopics?.grants ?? [], namedTopics),
});
