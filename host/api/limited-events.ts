/** The event stream of a log-in that is limited to tags. It gets no type of event that is not handled here. */
import type { Clock } from "../io/seams.ts";
import { isOpen, keyOf } from "../model/alerts/records.ts";
import type { AlertView, GatewayEvent, GatewayService } from "../model/service/service.ts";
import { deviceFor, type Visible } from "../model/visible.ts";

/** Returns what one client gets for an event, if anything. */
export type EventFilter = (event: GatewayEvent) => GatewayEvent | undefined;

export function limitedEvents(
  service: Pick<GatewayService, "device" | "devices" | "alerts" | "alertFor">,
  visible: Visible,
  clock: Pick<Clock, "wallMs">,
): EventFilter {
  const { has } = visible;
  /** The client knows these devices, so it has to learn when one is no longer its own. */
  const known = new Set(service.devices({ withoutMetrics: true }, visible).map(({ id }) => id));
  const alertFor = alertFilter(service, visible, clock);
  return (event) => {
    switch (event.type) {
      case "device": {
        const { id } = event.device;
        if (!has(id))
          return known.delete(id) ? { type: "removed", offset: event.offset, device: id } : undefined;
        known.add(id);
        return { ...event, device: deviceFor(visible, event.device) };
      }
      case "removed":
        return known.delete(event.device) ? event : undefined;
      case "readings": {
        if (!has(event.device)) return undefined;
        // A wall screen can gain a device without a change of that device, as when another one gets a tag.
        const isNew = visible.dashboard !== undefined && !known.has(event.device);
        const device = isNew ? service.device(event.device) : undefined;
        if (device === undefined) return event;
        known.add(device.id);
        return { type: "device", offset: event.offset, device: deviceFor(visible, device) };
      }
      case "event":
      case "log":
      case "error":
      case "health":
        return has(event.device) ? event : undefined;
      case "restart":
        return has(event.restart.device) ? event : undefined;
      case "shadow":
        return has(event.shadow.device) ? event : undefined;
      case "command":
        return has(event.command.device) ? event : undefined;
      case "alert": {
        const alert = alertFor(event.alert);
        return alert && { ...event, alert };
      }
      default:
        return undefined;
    }
  };
}

/**
 * An alert may go on for other devices after the client's have recovered, and it then ends for the client. A change
 * that concerns only other devices is not sent.
 */
function alertFilter(
  service: Pick<GatewayService, "alerts" | "alertFor">,
  visible: Visible,
  clock: Pick<Clock, "wallMs">,
): (alert: AlertView) => AlertView | undefined {
  const open = new Map<string, AlertView>();
  const filter = (alert: AlertView): AlertView | undefined => {
    const [before, now] = [open.get(keyOf(alert)), service.alertFor(alert, visible)];
    if (now !== undefined && isOpen(alert)) open.set(keyOf(alert), now);
    else open.delete(keyOf(alert));
    if (now !== undefined) return JSON.stringify(now) === JSON.stringify(before) ? undefined : now;
    // An alert remembers only its first devices after they have left it.
    return before && isOpen(before) && before.devices?.every(visible.has)
      ? { ...before, state: "resolved", clearedMs: clock.wallMs() }
      : undefined;
  };
  for (const alert of service.alerts().filter(isOpen)) filter(alert);
  return filter;
}
