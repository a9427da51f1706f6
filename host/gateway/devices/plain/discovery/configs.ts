/** Reads a discovery message of Home Assistant into one plain configuration for each entity. */
import type { MetricKind, MetricMeaning } from "../../../../model/device-model.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import { expanded } from "./abbreviations.ts";

export type Config = Readonly<Record<string, Json>>;

export interface EntityConfig {
  /** Its key among the components of a device-based message. It is empty in a message for one entity. */
  readonly key: string;
  readonly platform: string;
  /** Its keys are written out, and its topics are complete. */
  readonly config: Config;
}

/** What the components of a device-based message inherit from it. */
const SHARED = /^(?:device|~|availability(?:_\w+)?|payload_(?:not_)?available|state_topic|command_topic)$/;

/** Inherited keys and `~` multiply a message. This limits its size after that. */
export const EXPANDED_CHARS_MAX = 4 * 1024 * 1024;

/** `platform` is the level of the discovery topic that names it. Returns undefined beyond the limit. */
export function entityConfigs(platform: string, payload: Json): EntityConfig[] | undefined {
  if (!isRecord(payload)) return [];
  const whole = expanded(payload);
  if (platform !== "device")
    return expandedSizeOf(whole) > EXPANDED_CHARS_MAX
      ? undefined
      : [{ key: "", platform, config: completed(whole) }];
  const shared = Object.fromEntries(Object.entries(whole).filter(([key]) => SHARED.test(key)));
  const all: EntityConfig[] = [];
  let chars = 0;
  for (const [key, component] of Object.entries(fieldsOf(whole.components))) {
    const own = expanded(component);
    // A component with nothing but its platform is being removed.
    if (typeof own.platform !== "string" || Object.keys(own).length === 1) continue;
    const config = { ...shared, ...own };
    chars += expandedSizeOf(config);
    if (chars > EXPANDED_CHARS_MAX) return undefined;
    all.push({ key, platform: own.platform, config: completed(config) });
  }
  return all;
}

function expandedSizeOf(config: Config): number {
  const text = JSON.stringify(config);
  return text.length + (text.split("~").length - 1) * (textOf(config, "~")?.length ?? 0);
}

/** Replaces `~` in topics with the base topic, and expands the keys of nested objects. */
function completed(config: Config): Config {
  const base = config["~"];
  const withTopics = (part: Config): Record<string, Json> =>
    Object.fromEntries(
      Object.entries(part).map(([key, value]) => {
        const isTopic = typeof base === "string" && typeof value === "string" && key.endsWith("topic");
        return [key, isTopic ? value.replace(/^~|~$/g, () => base) : value];
      }),
    );
  const availability = [config.availability ?? []].flat().map((one) => withTopics(expanded(one)));
  return { ...withTopics(config), device: expanded(config.device), availability };
}

export function textOf(config: Config, key: string): string | undefined {
  const value = config[key];
  return typeof value === "string" && value !== "" ? value : undefined;
}

export function classOf(config: Config): { readonly class?: string } {
  const named = textOf(config, "device_class");
  return named === undefined || !/^[a-z0-9_]{1,48}$/.test(named) ? {} : { class: named };
}

const KINDS: ReadonlyMap<string | undefined, MetricKind> = new Map([
  ["measurement", "measurement"],
  ["total_increasing", "counter"],
  ["total", "total"],
  ["measurement_angle", "angle"],
]);

export function metricMeaningOf(config: Config): MetricMeaning {
  const kind =
    KINDS.get(textOf(config, "state_class")) ??
    (config.device_class === "wind_direction" ? "angle" : undefined);
  return kind === undefined ? {} : { kind };
}
