/**
 * The topics that the embedded broker delivers to a log-in that is limited to tags, beside the responses to its own
 * requests. It gets no topic that is not listed here. The whole payload of a listed topic must be about the device
 * that the topic names, or about no device.
 */
import { topicMatches } from "../../../protocols/topic-filter.ts";

const DEVICE = "{device}";

export const LIMITED_TOPICS: readonly string[] = [
  "tardi/{site}/{device}",
  "tardi/{site}/{device}/availability",
  "tardi/{site}/{device}/telemetry",
  "tardi/{site}/{device}/event",
  "tardi/{site}/{device}/restart",
  "tardi/{site}/{device}/health-change",
  "tardi/{site}/bridge/home-assistant/{device}",
  "tardi/{site}/bridge/state",
  "tardi/{site}/bridge/brokers",
  "apps/{device}/#",
];

/** Returns the check of a topic. `has` says whether the log-in may see a device. */
export function limitedTopics(site: string): (topic: string, has: (device: string) => boolean) => boolean {
  const rows = LIMITED_TOPICS.map((pattern) => ({
    filter: pattern.replace("{site}", site).replace(DEVICE, "+"),
    deviceAt: pattern.split("/").indexOf(DEVICE),
  }));
  return (topic, has) =>
    rows.some(
      ({ filter, deviceAt }) =>
        topicMatches(filter, topic) && (deviceAt < 0 || has(topic.split("/")[deviceAt] ?? "")),
    );
}
