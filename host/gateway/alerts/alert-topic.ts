/** `bridge/alerts`: the open alerts, retained, for programs and displays that speak MQTT alone. */
import { bridgeTopic } from "../../../protocols/topic.ts";
import { isOpen } from "../../model/alerts/records.ts";
import type { AlertView } from "../../model/service/alerts.ts";
import type { GatewayHost } from "../feature-api/feature.ts";

export function alertTopic(
  { site, broker, ownership }: GatewayHost,
  alerts: () => readonly AlertView[],
): { readonly publish: () => void; readonly changed: () => void } {
  let published: readonly AlertView[] | undefined;
  const publish = (): void => {
    if (!ownership.isSpokesman) return;
    published = alerts();
    broker.publish(bridgeTopic(site, "alerts"), JSON.stringify(published.filter(isOpen)), {
      retain: true,
      qos: 1,
    });
  };
  return { publish, changed: () => (published === alerts() ? undefined : publish()) };
}
