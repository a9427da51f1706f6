/** Sparkplug B: the gateway publishes readings to a SCADA system as an edge node. */

import { Type } from "typebox";
import { checkLogin } from "../../../io/mqtt/login-config.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { Sparkplug } from "./config.ts";

export const sparkplug = declareFeature({
  sections: {
    sparkplug: configSection({
      schema: Type.Optional(Sparkplug),
      check: (value, add) => checkLogin("sparkplug", value, add),
    }),
  },
  start: async ({ site, settings, store }) => {
    const config = settings().sparkplug;
    return config && (await import("./start.ts")).startSparkplug(config, site, store);
  },
});
