/**
 * Finds the topics that a device's description asks the gateway to use, and those that stand for the devices
 * that a payload names. They are compared with the sender's grants before the message is accepted, because a
 * retained message no longer says who has sent it.
 */
import anyAscii from "any-ascii";
import type { NamedTopic, NamedTopics } from "../../../access/named-topic.ts";
import { type Family, topicsOfFamily } from "../../../model/family-names.ts";
import { slugOf } from "./decoder.ts";
import { type Config, entityConfigs } from "./discovery/configs.ts";
import { announcedBases, DISCOVERY } from "./families/tasmota-layout.ts";
import { fieldsOf, readPayload } from "./payload.ts";
import { devicesInPayload, type Rule } from "./rule.ts";

interface PlainSettings {
  readonly families: readonly Family[];
  readonly rules?: readonly Rule[];
  readonly topics?: Parameters<typeof topicsOfFamily>[1];
}

export function namedTopics(settings: PlainSettings): NamedTopics {
  const described = describedTopics(settings);
  const devices = devicesInPayload(settings.rules ?? []);
  return (topic, payload) => [
    ...described(topic, payload),
    ...devices(topic, payload).map(({ family, name }) => {
      const slug = slugOf(anyAscii(name));
      return { topic: `devices/${family}/${slug}`, isCommand: false, owners: [slug, `${family}-${slug}`] };
    }),
  ];
}

function describedTopics({ families, topics }: PlainSettings): NamedTopics {
  const isRead = families.includes("homeassistant") || families.includes("esphome");
  // The usual prefix is always checked, because its family may be turned on while a message is retained.
  const prefixes = [
    ...topicsOfFamily("homeassistant"),
    ...(isRead ? topicsOfFamily("homeassistant", topics) : []),
  ];
  return (topic, payload) => {
    if (!topic.endsWith("/config")) return [];
    const mac = DISCOVERY.exec(topic)?.[1];
    if (mac !== undefined) return namedByTasmota(mac, fieldsOf(readPayload(payload)));
    if (!prefixes.some((prefix) => topic.startsWith(`${prefix}/`))) return [];
    const json = readPayload(payload) ?? null;
    // A message that is too large for one reading may still be used with the other.
    return ["sensor", "device"]
      .flatMap((platform) => entityConfigs(platform, json) ?? [])
      .flatMap(({ config }) => [config, ...[config.availability].flat().map(fieldsOf)])
      .flatMap(namedByEntity);
  };
}

function namedByEntity(config: Config): NamedTopic[] {
  return Object.entries(config).flatMap(([key, topic]) =>
    // The gateway never uses its own topics for a discovered device.
    key.endsWith("topic") && typeof topic === "string" && topic !== "" && !topic.startsWith("tardi/")
      ? [{ topic, isCommand: key.endsWith("command_topic") || key.startsWith("set_") }]
      : [],
  );
}

/** With the usual prefixes, whoever has a device's `tele` topics is that device. */
function namedByTasmota(mac: string, config: Config): NamedTopic[] {
  const bases = announcedBases(mac, config);
  if (bases === undefined) return [];
  const { tele, stat, commands, hasUsualPrefixes } = bases;
  if (hasUsualPrefixes) return [{ topic: `${tele}/SENSOR`, isCommand: false }];
  return [
    { topic: `${tele}/SENSOR`, isCommand: false },
    { topic: `${stat}/RESULT`, isCommand: false },
    { topic: `${commands}/POWER`, isCommand: true },
  ];
}
