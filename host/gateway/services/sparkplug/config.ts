/** The section `sparkplug` of tardigrade.yaml. */
import { Type } from "typebox";
import { LOGIN_KEYS } from "../../../io/mqtt/login-config.ts";
import { closed, MQTT_URL, text } from "../../../io/yaml/schema-parts.ts";

const TOPIC_LEVEL = { pattern: "^[^/#+\\u0000]{1,64}$" };

export const Sparkplug = Type.Object(
  {
    url: text("URL of the SCADA system's MQTT broker", { pattern: MQTT_URL }),
    standbyUrls: Type.Optional(
      Type.Array(text("URL of another broker", { pattern: MQTT_URL }), {
        maxItems: 8,
        description: "Brokers to try in turn if the connection fails or the primary host is not online",
      }),
    ),
    group: text("Sparkplug group id", { ...TOPIC_LEVEL, default: "tardigrade" }),
    node: Type.Optional(text("Sparkplug edge node id (default: the site name)", TOPIC_LEVEL)),
    primaryHost: Type.Optional(
      text(
        "Id of the primary host; readings are held back until its STATE message says that it is online",
        TOPIC_LEVEL,
      ),
    ),
    ...LOGIN_KEYS,
  },
  {
    ...closed,
    description:
      "Publish readings and states as a read-only Sparkplug B 3.0 edge node. After an outage, the missed readings " +
      "are sent as historical data, and those of the last minutes before the outage are repeated",
  },
);
