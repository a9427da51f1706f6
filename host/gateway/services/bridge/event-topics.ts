/**
 * Publishes events and the report of crashes over MQTT. In a site each message comes from one node: an event of a
 * device from the node that acts on its record, and anything else from the coordinator.
 */

import { bridgeTopic, TOPIC_ROOT } from "../../../../protocols/topic.ts";
import type { Due } from "../../../io/every.ts";
import { EVENT_TOPICS, LISTED_CRASHES_MAX } from "../../../model/service/event-topics.ts";
import type { GatewayEvent } from "../../../model/service/service.ts";
import { shownEvent } from "../../data/state/events.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";

/** The report follows a boot or a crash this often at most. With the wait for a tick, that makes a minute. */
const AFTER_NEWS_MS = 50_000;
/** Without news, only its running times change. */
const REFRESH_MS = 15 * 60_000;

export const eventTopics: Feature = (host) => {
  const { site, broker, ownership, events, projection } = host;
  const report = crashesTopic(host);
  const publish = (event: GatewayEvent, path: string, device = ""): void =>
    broker.publish(`${TOPIC_ROOT}/${site}/${path.replace("{device}", device)}`, JSON.stringify(event), {
      qos: 1,
    });
  const stop = events.listenToRare((event) => {
    switch (event.type) {
      case "restart":
        return publish(event, EVENT_TOPICS.restart, event.restart.device);
      case "health":
        return publish(event, EVENT_TOPICS.health, event.device);
      case "alert":
      case "rollout":
        if (ownership.isSpokesman) publish(event, EVENT_TOPICS[event.type]);
    }
  });
  projection.restarts.listeners.add(report.changed);
  return {
    name: "event topics",
    // Listeners also get the events that other nodes have stored, so these are taken from the records.
    applied: (applied) => {
      for (const one of applied)
        if (one.type === "event") publish(shownEvent(one), EVENT_TOPICS.event, one.row.id);
    },
    brokerUp: report.publish,
    ownershipGained: report.changed,
    dueMs: report.dueMs,
    tick: report.tick,
    close: () => {
      stop();
      projection.restarts.listeners.delete(report.changed);
    },
  };
};

function crashesTopic(
  host: GatewayHost,
): Readonly<Record<"publish" | "changed" | "tick", () => void> & { dueMs: Due }> {
  const { site, broker, clock, ownership, queries } = host;
  let publishedMs = Number.NEGATIVE_INFINITY;
  /** The callers of a crash are found later than its record, so news makes two reports. */
  let reportsDue = 0;
  const publish = (): void => {
    if (!ownership.isSpokesman) return;
    publishedMs = clock.monotonicMs();
    reportsDue = Math.max(0, reportsDue - 1);
    const { crashes, releases } = queries.crashes();
    const report = { crashes: crashes.slice(0, LISTED_CRASHES_MAX), releases };
    broker.publish(bridgeTopic(site, "crashes"), JSON.stringify(report), { retain: true, qos: 1 });
  };
  const dueMs = (): number => publishedMs + (reportsDue > 0 ? AFTER_NEWS_MS : REFRESH_MS);
  return {
    publish,
    dueMs,
    changed: () => {
      reportsDue = 2;
    },
    tick: () => {
      if (clock.monotonicMs() >= dueMs()) publish();
    },
  };
}
