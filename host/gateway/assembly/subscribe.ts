/** What comes from the broker goes to the layer that it is for; the broker itself comes and goes. */
import { isWifiAnswer } from "../../../protocols/wifi-change.ts";
import type { Dispose } from "../../io/seams.ts";
import { Inbox } from "../devices/links/inbox.ts";
import type { Parts } from "./device-parts.ts";
import type { GatewayOptions } from "./options.ts";
import type { Queries } from "./queries.ts";

export async function subscribe(
  { site, clock, broker, audit }: GatewayOptions,
  { monitor, ingest, presence, ownership, storing, features, isProxied, receive }: Parts,
  { queries, disposers }: { readonly queries: Queries; readonly disposers: Dispose[] },
): Promise<void> {
  const inbox = new Inbox({
    ...{ site, clock, monitor, audit, isProxied },
    receive: (device, payload) =>
      isWifiAnswer(payload) ? features.tell("wifiAnswered", device, payload) : receive(device, payload),
    serves: (device) => ownership.serves(device),
    takes: (device, delivery) => storing.takesFromBoard(device, delivery),
    isShedding: () => storing.isShedding,
    availability: (device, word) => presence.hint(device, word),
    patch: (device, patch, by) => queries.answers.setDesired(device, patch, { by }),
    get: (device) => features.tell("stateWanted", device),
    request: (delivery) => features.tell("request", delivery),
    refused: () => {
      ingest.totals.refused += 1;
    },
  });
  disposers.push(...(await inbox.subscribe(broker)));
  /**
   * An embedded broker is up at once; an external one whenever its connection is, and then it may have missed
   * anything.
   */
  const changed = (isUp: boolean): void => {
    if (!isUp) {
      const message = "The MQTT broker cannot be reached; devices keep their readings until it is back.";
      return monitor.raise("broker", { code: "BROKER_UNREACHABLE", message });
    }
    monitor.clear("broker");
    features.tell("brokerUp");
    ingest.askHellos((device) => ownership.serves(device));
  };
  let isKnown = false;
  disposers.push(
    broker.onState((isUp) => {
      isKnown = true;
      changed(isUp);
    }),
  );
  // A broker that tells of changes only is up.
  if (!isKnown) changed(true);
}
