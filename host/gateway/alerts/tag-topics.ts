/**
 * `bridge/alerts/TAG`: the open alerts as a customer sees them, for each tag to which a log-in is limited.
 */
import { bridgeTopic } from "../../../protocols/topic.ts";
import { isOpen } from "../../model/alerts/records.ts";
import type { AlertService } from "../../model/service/alerts.ts";
import { visibleTo } from "../../model/visible.ts";
import type { GatewayHost } from "../feature-api/feature.ts";
import { gistOf } from "./alert-topic.ts";

export interface TagTopics {
  /** Publishes the lists in which an alert is new, or has another state, severity or set of devices. */
  changed(): void;
  /** Publishes the lists that differ in anything. */
  tick(): void;
  /** Publishes all lists, for a broker that may have none. */
  publish(): void;
  close(): void;
}

export function tagTopics(
  { site, broker, ownership, projection }: GatewayHost,
  service: Pick<AlertService, "alerts" | "alertFor">,
  limitedTags: () => readonly string[],
): TagTopics {
  const published = new Map<string, { readonly gist: string; readonly text: string }>();
  let isDue = false;
  let isClosed = false;
  const send = (tag: string, text: string): void =>
    broker.publish(bridgeTopic(site, `alerts/${tag}`), text, { retain: true, qos: 1 });
  const compare = (by: "gist" | "text"): void => {
    if (!ownership.isSpokesman) return published.clear();
    const tags = limitedTags();
    for (const tag of published.keys()) {
      if (tags.includes(tag)) continue;
      published.delete(tag);
      send(tag, "");
    }
    const open = tags.length === 0 ? [] : service.alerts().filter(isOpen);
    for (const tag of tags) {
      const visible = visibleTo([tag], projection.rows);
      const own = open.flatMap((alert) => service.alertFor(alert, visible) ?? []).filter(isOpen);
      const now = { gist: `${gistOf(own)} ${own.map(({ devices }) => devices)}`, text: JSON.stringify(own) };
      if (now[by] === published.get(tag)?.[by]) continue;
      published.set(tag, now);
      send(tag, now.text);
    }
  };
  return {
    // One step may change hundreds of alerts, and each calls this.
    changed: () => {
      if (isDue) return;
      isDue = true;
      queueMicrotask(() => {
        isDue = false;
        if (!isClosed) compare("gist");
      });
    },
    tick: () => compare("text"),
    publish: () => {
      for (const tag of published.keys()) published.set(tag, { gist: "", text: "" });
      compare("text");
    },
    close: () => {
      isClosed = true;
    },
  };
}
