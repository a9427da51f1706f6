/**
 * A subscription brings the retained messages that its client may have at that moment. A limited log-in gains
 * a device later if that gets its tag, or first reports. It then needs the device's retained messages too.
 */
import { topicMatches } from "../../../protocols/topic-filter.ts";
import type { Router } from "../../broker/router.ts";
import { openTagsOf } from "../../model/customers.ts";
import type { TaggedDevices } from "../../model/device-index.ts";
import { deviceFilters } from "./limited-topics.ts";

/** Returns a function to be called regularly. It sends what the clients have gained since its last call. */
export function gainedDevices(router: Router, site: string, tagged: () => TaggedDevices): () => void {
  const known = new Map<string, readonly string[] | undefined>();
  return () => {
    const changed: { id: string; gained: readonly string[]; before: readonly string[] }[] = [];
    for (const [id, device] of tagged()) {
      const tags = openTagsOf(device);
      const before = known.get(id);
      if (before === tags) continue;
      known.set(id, tags);
      const gained = tags?.filter((tag) => !before?.includes(tag)) ?? [];
      if (gained.length > 0) changed.push({ id, gained, before: before ?? [] });
    }
    for (const session of changed.length === 0 ? [] : router.sessions.all()) {
      const limit = session.identity?.tags ?? [];
      const isOwn = (tag: string): boolean => limit.includes(tag);
      const messages = changed
        .filter(({ gained, before }) => gained.some(isOwn) && !before.some(isOwn))
        .flatMap(({ id }) => deviceFilters(site, id).flatMap((filter) => router.retainedFor(filter)));
      for (const subscription of messages.length === 0 ? [] : session.subscriptions.values())
        for (const message of messages)
          if (topicMatches(subscription.filter, message.topic))
            router.offerRetained(session, subscription, message);
    }
  };
}
