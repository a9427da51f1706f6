/** Third-party devices: the gateway decodes what they publish over MQTT. */

import { isTimeZone } from "../../../core/time-zone.ts";
import { shown } from "../../../io/yaml/path.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { Plain } from "./config.ts";
import type { PluginMachine } from "./start.ts";

export const plain = declareFeature({
  sections: {
    plain: configSection({
      schema: Plain,
      nodeKeys: ["plain.plugins"],
      liveKeys: ["plain.sensors"],
      check: ({ rules }, add) => {
        for (const [rule, { fields }] of rules.entries())
          for (const [at, { timeZone }] of fields.entries())
            if (timeZone !== undefined && !isTimeZone(timeZone))
              add(
                ["plain", "rules", rule, "fields", at, "timeZone"],
                `timeZone ${shown(timeZone)} is not a time zone; give an IANA name such as Europe/Berlin or UTC`,
              );
      },
    }),
  },
  start: async ({ settings }, machine: PluginMachine) => {
    const { families, rules, plugins } = settings().plain;
    if (families.length + rules.length + plugins.length === 0) return undefined;
    return {
      sources: [await (await import("./start.ts")).plainSource(settings().plain, machine, settings)],
    };
  },
});
