/**
 * Shelly's topics. The first generation publishes below `shellies/`, and later ones below a prefix of their
 * own.
 */
import type { Decoder, DecoderContext } from "../decoder.ts";
import { fieldsOf } from "../payload.ts";
import { familyDecoder, payloadOf } from "../reading.ts";
import { shellyGen1 } from "./shelly-gen1.ts";
import { baseOf, queryOf, SHELLY_GEN2, timerOf } from "./shelly-gen2.ts";

const FAMILY = "shelly";
const NAMES_MAX = 50_000;

/** `layouts` are the prefixes of the later generations, such as `home/{device}`. */
export function shelly(layouts: readonly string[]): Decoder {
  /** Devices whose prefix is not their id. Their notifications have shown that they are Shellies. */
  const renamed = new Set<string>();
  let context: DecoderContext | undefined;
  const gen1 = familyDecoder(FAMILY, { layouts: ["shellies/{device}"], topics: shellyGen1() });
  // Without a level of their own, the topics of other vendors' devices would look the same.
  const isBare = layouts.includes("{device}");
  const bare = familyDecoder(
    FAMILY,
    { layouts: isBare ? ["{device}"] : [], topics: SHELLY_GEN2 },
    (name) => /^shelly(?!$)/i.test(name) || renamed.has(name),
  );
  const below = familyDecoder(FAMILY, {
    layouts: layouts.filter((one) => one !== "{device}"),
    topics: SHELLY_GEN2,
  });
  const identified = new Set<string>();
  const of = (topic: string): Decoder | undefined => [gen1, below, bare].find((one) => one.reads(topic));
  return {
    filters: [...gen1.filters, ...bare.filters, ...below.filters],
    open: (given) => {
      context = given;
    },
    reads: (topic) => of(topic) !== undefined,
    timerOf,
    queryOf,
    questionsOf: ({ family, name, fields, switchTopic }) => {
      if (family !== FAMILY) return [];
      // Only the later generations have components, such as `switch:0`.
      if (!fields.some((field) => field.includes(":")))
        return [{ topic: `shellies/${name}/command`, payload: "update" }];
      const bases = switchTopic
        ? [baseOf({ topic: switchTopic })]
        : layouts.map((layout) => layout.replace("{device}", () => name)).filter((one) => !/[+#]/.test(one));
      // Each component is asked, because the whole device would answer on a topic that no decoder reads.
      const parts = [...new Set(fields.map((field) => field.split(".")[0]))];
      return bases.flatMap((base) =>
        parts.map((part) => ({ topic: `${base}/command/${part}`, payload: "status_update" })),
      );
    },
    learn: (topic, payload) => {
      const name = /(?:^|\/)([^/]+)\/events\/rpc$/.exec(topic)?.[1];
      if (name === undefined || identified.has(topic) || identified.size >= NAMES_MAX) return false;
      const { src } = fieldsOf(payloadOf(payload));
      if (typeof src !== "string" || !/^shelly/i.test(src)) return false;
      identified.add(topic);
      renamed.add(name);
      context?.identify(FAMILY, [{ name, address: src }]);
      return false;
    },
    decode: (topic, payload) => of(topic)?.decode(topic, payload),
  };
}
