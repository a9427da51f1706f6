/**
 * Finds the keys of a discovery message that the gateway ignores. It watches which keys the reader looks at, so
 * no list can go stale, and a key that Home Assistant adds later is named too.
 */
import type { IgnoredKey } from "../decoder.ts";
import { fieldsOf, type Json } from "../payload.ts";
import { longKey } from "./abbreviations.ts";
import { type EntityConfig, entityConfigs } from "./configs.ts";
import { entityValues } from "./entity-values.ts";

/** entities.ts reads these for every platform. */
const COMMON =
  /^(?:~|platform|name|unique_id|device|device_class|availability(?:_topic|_template|_mode)?|payload_(?:not_)?available)$/;
/** These change neither what a message means nor what a command must be. */
const HARMLESS = new Set(
  [
    // How Home Assistant names and shows an entity.
    "origin object_id default_entity_id icon entity_picture entity_category enabled_by_default visible_by_default",
    "suggested_display_precision display_precision precision mode source_type automation_type initial",
    // The gateway stores each report, and shows only what a device has reported.
    "force_update optimistic tilt_optimistic qos",
    // The device's messages show these too.
    "options event_types supported_features supported_color_modes color_mode brightness color_temp",
  ].flatMap((line) => line.split(" ")),
);
const EFFECTS: readonly (readonly [RegExp, string])[] = [
  [/^retain$/, "Commands are never retained, so that no device acts on an old one."],
  [/^json_attributes/, "Attributes are not stored. A rule under plain.rules can read their topic."],
  [/^on_command_type$/, "Switching on sends only the payload for on, and a brightness is sent alone."],
  [/^code/, "The gateway sends no code."],
  [/^encoding$/, "Payloads are read as UTF-8."],
  [/command_topic$/, "The gateway cannot set this value."],
  [/_topic$/, "The gateway does not read this value."],
];

export function ignoredKeysOf(platform: string, payload: Json): IgnoredKey[] {
  const whole = fieldsOf(payload);
  const components = fieldsOf(whole.components ?? whole.cmps);
  return (entityConfigs(platform, payload) ?? []).flatMap((entity) => {
    const unread = unreadKeysOf(entity);
    if (unread === undefined)
      return {
        key: entity.key,
        effect: `The gateway does not read entities of the platform "${entity.platform.slice(0, 40)}".`,
      };
    // What a component inherits is meant for those that need it.
    return Object.keys(entity.key === "" ? whole : fieldsOf(components[entity.key]))
      .filter((sent) => unread.has(longKey(sent)))
      .map((sent) => ({
        key: entity.key === "" ? sent : `${entity.key}.${sent}`,
        effect: EFFECTS.find(([keys]) => keys.test(longKey(sent)))?.[1],
      }));
  });
}

/** An option that is turned off changes nothing, so it does not count. */
function unreadKeysOf(entity: EntityConfig): ReadonlySet<string> | undefined {
  const unread = new Set(
    Object.entries(entity.config).flatMap(([key, value]) =>
      value === false || value === null || COMMON.test(key) || HARMLESS.has(key) ? [] : key,
    ),
  );
  const config = new Proxy(entity.config, {
    get: (target, key: string) => {
      unread.delete(key);
      return target[key];
    },
  });
  return entityValues({ ...entity, config }) && unread;
}
