/**
 * The topics that the embedded broker delivers to a log-in that is limited to tags, beside the responses to its own
 * requests. It gets no topic that is not listed here. The whole payload of a listed topic must be about the device
 * or the tag that the topic names, or about no device.
 */
import { topicMatches } from "../../../protocols/topic-filter.ts";
import { openTagsOf } from "../../model/customers.ts";
import type { TaggedDevices } from "../../model/device-index.ts";

const DEVICE = "{device}";
const TAG = "{tag}";

export const LIMITED_TOPICS: readonly string[] = [
  "tardi/{site}/{device}",
  "tardi/{site}/{device}/availability",
  "tardi/{site}/{device}/telemetry",
  "tardi/{site}/{device}/event",
  "tardi/{site}/{device}/restart",
  "tardi/{site}/{device}/health-change",
  "tardi/{site}/bridge/home-assistant/{device}",
  "tardi/{site}/bridge/alerts/{tag}",
  "tardi/{site}/bridge/state",
  "tardi/{site}/bridge/brokers",
  "apps/{device}/#",
];

/** Returns the tags of which a log-in needs one to get a topic, or undefined if every log-in may get it. */
export type Audience = (topic: string) => readonly string[] | undefined;

const NOBODY: readonly string[] = [];

export function limitedTopics(site: string, tagged: () => TaggedDevices): Audience {
  const rows = LIMITED_TOPICS.map((pattern) => ({
    filter: pattern.replace("{site}", site).replace(DEVICE, "+").replace(TAG, "+"),
    deviceAt: pattern.split("/").indexOf(DEVICE),
    tagAt: pattern.split("/").indexOf(TAG),
  }));
  return (topic) => {
    // No topic matches two rows.
    const row = rows.find(({ filter }) => topicMatches(filter, topic));
    if (row === undefined) return NOBODY;
    if (row.deviceAt >= 0) return openTagsOf(tagged().get(topic.split("/")[row.deviceAt] ?? "")) ?? NOBODY;
    return row.tagAt < 0 ? undefined : [topic.split("/")[row.tagAt] ?? ""];
  };
}

/** Returns the filters of one device's topics. */
export function deviceFilters(site: string, device: string): string[] {
  return filtersWith(site, DEVICE, [device]);
}

/** Returns the filters of all listed topics that a log-in with these tags may get now. */
export function limitedFilters(site: string, tags: readonly string[], devices: TaggedDevices): string[] {
  const common = patternsAt(site).filter((pattern) => !pattern.includes(DEVICE) && !pattern.includes(TAG));
  return [...common, ...filtersWith(site, TAG, tags), ...filtersWith(site, DEVICE, devices.ids(tags))];
}

function filtersWith(site: string, placeholder: string, names: readonly string[]): string[] {
  const patterns = patternsAt(site).filter((pattern) => pattern.includes(placeholder));
  return names.flatMap((name) => patterns.map((pattern) => pattern.replace(placeholder, name)));
}

function patternsAt(site: string): string[] {
  return LIMITED_TOPICS.map((pattern) => pattern.replace("{site}", site));
}
