/** `bridge/alerts`: the open alerts, retained, for programs and displays that speak MQTT alone. */
import { bridgeTopic } from "../../../../protocols/topic.ts";
import type { GatewayHost } from "../feature.ts";
import { isOpen } from "./records.ts";
import type { AlertView } from "./types.ts";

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
