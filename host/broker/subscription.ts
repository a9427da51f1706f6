/**
 * Recipients of a message: subscriptions of one client together, one member of each group that shares a
 * subscription.
 */
import type { Qos } from "./packets.ts";
import type { Session, ShareGroup, Subscription } from "./session.ts";

/**
 * A client gets one copy, at the highest QoS of its subscriptions that match, with all their identifiers
 * [MQTT-3.3.4-2], [MQTT-3.3.4-3].
 */
export interface Target {
  readonly session: Session;
  readonly qos: Qos;
  readonly retainAsPublished: boolean;
  readonly identifiers: readonly number[] | undefined;
  /** All subscriptions, to be checked one by one, where one of them wants no echo. */
  readonly subscriptions: readonly Subscription[] | undefined;
}

export interface Route {
  /** It is undefined if nobody subscribes. */
  readonly topicBytes: Buffer | undefined;
  readonly targets: readonly Target[];
  readonly groups: readonly ShareGroup[];
}

const NOWHERE: Route = { topicBytes: undefined, targets: [], groups: [] };

export function routeOf(topic: string, matches: readonly Subscription[]): Route {
  if (matches.length === 0) return NOWHERE;
  const bySession = new Map<Session, Subscription[]>();
  const groups = new Set<ShareGroup>();
  for (const subscription of matches) {
    const { session, group } = subscription;
    if (group !== undefined) {
      groups.add(group);
      continue;
    }
    const known = bySession.get(session);
    if (known === undefined) bySession.set(session, [subscription]);
    else known.push(subscription);
  }
  const targets = [...bySession.values()].map(targetOf);
  return { topicBytes: Buffer.from(topic), targets, groups: [...groups] };
}

export function targetOf(subscriptions: readonly Subscription[]): Target {
  const [{ session }] = subscriptions as [Subscription];
  const identifiers = subscriptions.flatMap(({ identifier }) =>
    identifier === undefined ? [] : [identifier],
  );
  return {
    session,
    qos: Math.max(...subscriptions.map(({ qos }) => qos)) as Qos,
    retainAsPublished: subscriptions.some(({ retainAsPublished }) => retainAsPublished),
    identifiers: identifiers.length === 0 ? undefined : identifiers.sort((one, other) => one - other),
    subscriptions: subscriptions.some(({ noLocal }) => noLocal) ? subscriptions : undefined,
  };
}

/** What is left for the client that said it itself [MQTT-3.8.3-3]. */
export function withoutEcho(target: Target): Target | undefined {
  const others = target.subscriptions?.filter(({ noLocal }) => !noLocal);
  if (others === undefined) return target;
  return others.length === 0 ? undefined : targetOf(others);
}
