/** Recognises the topics on which third-party MQTT devices take commands. */
import { topicMatches } from "../../protocols/topic-filter.ts";

/**
 * Matches `cmnd/plug/POWER`, `shellies/plug/relay/0/command`, `zigbee2mqtt/lamp/set`, `shelly/rpc` and
 * `zigbee2mqtt/bridge/request/permit_join`. A Shelly reports on `shelly/events/rpc`, and answers the gateway
 * on `tardigrade-set/rpc`, so these two are no commands.
 */
const COMMAND = /(?:^|\/)(?:cmnd|command|set|(?<!\/events\/|^tardigrade-set\/)rpc|bridge\/request)(?:\/|$)/i;

/** `configured` are the filters of further command topics, from `plain.controls`. */
export function commandTopics(configured: readonly string[] = []): (topic: string) => boolean {
  const matchers = configured.map((filter) => (topic: string) => topicMatches(filter, topic));
  return (topic) => COMMAND.test(topic) || matchers.some((matches) => matches(topic));
}
