/** `bridge/alerts`: the open alerts, retained, for programs and displays that speak MQTT alone. */
import { bridgeTopic } from "../../../protocols/topic.ts";
import { isOpen, keyOf } from "../../model/alerts/records.ts";
import type { AlertView } from "../../model/service/alerts.ts";
import type { GatewayHost } from "../feature-api/feature.ts";

export function alertTopic(
  { site, broker, ownership }: GatewayHost,
  alerts: () => readonly AlertView[],
): Readonly<Record<"publish" | "changed" | "tick", () => void>> {
  let published: readonly AlertView[] | undefined;
  let compared: readonly AlertView[] | undefined;
  const publish = (): void => {
    if (!ownership.isSpokesman) return;
    published = alerts();
    compared = published;
    broker.publish(bridgeTopic(site, "alerts"), JSON.stringify(published.filter(isOpen)), {
      retain: true,
      qos: 1,
    });
  };
  // A fleet in a crash loop changes the details of its alerts all the time, so those wait for the tick.
  const changed = (): void => {
    const now = alerts();
    if (compared === now) return;
    compared = now;
    if (published === undefined || gistOf(published) !== gistOf(now)) publish();
  };
  return { publish, changed, tick: () => (compared === published ? undefined : publish()) };
}

export function gistOf(alerts: readonly AlertView[]): string {
  return alerts
    .filter(isOpen)
    .map((alert) => `${keyOf(alert)} ${alert.code} ${alert.state} ${alert.severity}`)
    .join();
}
