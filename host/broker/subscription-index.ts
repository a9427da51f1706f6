/**
 * Finds the subscriptions that a topic goes to. Those of clients that are limited to tags stand under these tags, so
 * a message costs nothing for the clients that may not get it. A topic's tags are looked up for each message, so a
 * change of a device's tags counts at once.
 */
import { FilterIndex } from "./filter-index.ts";
import type { Subscription } from "./session.ts";
import { type Route, routeOf } from "./subscription.ts";

/** See BrokerRules.audienceOf(). */
export type AudienceOf = (topic: string) => readonly string[] | undefined;

/** Every limited client's subscriptions also stand under this name, which no tag can have. */
const EVERY_TAG = "*";

export class SubscriptionIndex {
  readonly #audienceOf: AudienceOf;
  readonly #unlimited = new FilterIndex<Subscription, Route>(routeOf);
  readonly #byTag = new Map<string, { readonly filters: FilterIndex<Subscription, Route>; count: number }>();

  constructor(audienceOf: AudienceOf) {
    this.#audienceOf = audienceOf;
  }

  add(subscription: Subscription): void {
    const tags = tagsOf(subscription);
    if (tags === undefined) return this.#unlimited.add(subscription.filter, subscription);
    for (const tag of tags) {
      const listed = this.#byTag.get(tag) ?? { filters: new FilterIndex(routeOf), count: 0 };
      this.#byTag.set(tag, listed);
      listed.filters.add(subscription.filter, subscription);
      listed.count += 1;
    }
  }

  /** The session must have the tags that it had when the subscription was added. */
  delete(subscription: Subscription): void {
    const tags = tagsOf(subscription);
    if (tags === undefined) return this.#unlimited.delete(subscription.filter, subscription);
    for (const tag of tags) {
      const listed = this.#byTag.get(tag);
      if (listed === undefined) continue;
      listed.filters.delete(subscription.filter, subscription);
      listed.count -= 1;
      if (listed.count === 0) this.#byTag.delete(tag);
    }
  }

  route(topic: string): Route {
    let route = this.#unlimited.match(topic);
    if (this.#byTag.size === 0) return route;
    for (const tag of this.#audienceOf(topic) ?? [EVERY_TAG]) {
      const limited = this.#byTag.get(tag)?.filters.match(topic);
      if (limited !== undefined && limited.targets.length > 0) route = joined(route, limited);
    }
    return route;
  }
}

/** A group picks its member by itself, so a shared subscription stands under no tag. */
function tagsOf({ session, group }: Subscription): ReadonlySet<string> | undefined {
  const tags = group === undefined ? session.identity?.tags : undefined;
  return tags && new Set([EVERY_TAG, ...tags]);
}

/** A client that has two of a device's tags gets one copy. */
function joined(route: Route, limited: Route): Route {
  const sessions = new Set(route.targets.map(({ session }) => session));
  const further = limited.targets.filter(({ session }) => !sessions.has(session));
  return { topicBytes: limited.topicBytes, targets: [...route.targets, ...further], groups: route.groups };
}
