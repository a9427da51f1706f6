/**
 * Decides which topics a device may use through the relay. The gateway publishes with its own rights, so no
 * broker checks these messages. A device has `apps/<its id>/#` and what the configuration grants it. It never
 * gets a topic below `tardi/`, where it could pose as another device or send requests.
 */

import { appTopicPrefix, TOPIC_ROOT } from "../../../../protocols/topic.ts";
import { filterCovers } from "../../../../protocols/topic-filter.ts";

export interface Grant {
  readonly devices?: readonly string[];
  readonly publish?: readonly string[];
  readonly subscribe?: readonly string[];
}

/** `wanted` is a topic to publish on, or a filter to subscribe to. */
export function isGranted(
  grants: readonly Grant[],
  device: string,
  use: "publish" | "subscribe",
  wanted: string,
): boolean {
  if (filterProblem(wanted) !== undefined || (use === "publish" && /[+#]/.test(wanted))) return false;
  const granted = grants.flatMap((grant) =>
    grant.devices?.includes(device) === false ? [] : (grant[use] ?? []),
  );
  return [`${appTopicPrefix(device)}#`, ...granted].some((filter) =>
    filterCovers(filter.replaceAll("{device}", device), wanted),
  );
}

/** Returns the end of a sentence that says why nobody can be granted this filter, or undefined. */
export function filterProblem(filter: string): string | undefined {
  const levels = filter.split("/");
  const [first = ""] = levels;
  if (first === TOPIC_ROOT || /^[$+#]/.test(first))
    return `must begin with a plain word other than "${TOPIC_ROOT}", because those topics are the gateway's own`;
  const isWildcard = (level: string, index: number): boolean =>
    level === "+" || (level === "#" && index === levels.length - 1);
  // A broker disconnects a client for such a topic, and here that client is the gateway.
  const hasOddCharacter = /[\p{Control}\p{Noncharacter_Code_Point}]/u.test(filter);
  if (
    filter === "" ||
    hasOddCharacter ||
    levels.some((level, index) => /[+#]/.test(level) && !isWildcard(level, index))
  )
    return "is not a topic filter; + and # stand for whole levels, and # comes last";
  return undefined;
}
