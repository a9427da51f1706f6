/**
 * The topics that the embedded broker delivers to a log-in that is limited to tags, beside the responses to its own
 * requests. It gets no topic that is not listed here. The whole payload of a listed topic must be about the device
 * or the tag that the topic names, or about no device.
 */
import { topicMatches } from "../../../protocols/topic-filter.ts";
import type { Visible } from "../../model/visible.ts";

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

/** Returns the check of whether a log-in may get a topic. */
export function limitedTopics(site: string): (topic: string, visible: Visible) => boolean {
  const rows = LIMITED_TOPICS.map((pattern) => ({
    filter: pattern.replace("{site}", site).replace(DEVICE, "+").replace(TAG, "+"),
    deviceAt: pattern.split("/").indexOf(DEVICE),
    tagAt: pattern.split("/").indexOf(TAG),
  }));
  return (topic, { has, tags = [] }) =>
    rows.some(
      ({ filter, deviceAt, tagAt }) =>
        topicMatches(filter, topic) &&
        (deviceAt < 0 || has(topic.split("/")[deviceAt] ?? "")) &&
        (tagAt < 0 || tags.includes(topic.split("/")[tagAt] ?? "")),
    );
}

/** Returns the filters of one device's topics. */
export function deviceFilters(site: string, device: string): string[] {
  return LIMITED_TOPICS.filter((pattern) => pattern.includes(DEVICE)).map((pattern) =>
    pattern.replace("{site}", site).replace(DEVICE, device),
  );
}
