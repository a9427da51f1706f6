/** What a log-in that is limited to tags may list and answer. alert-filter.ts words each alert for it. */
import { TardigradeError } from "../../../protocols/error.ts";
import { limitError } from "../../access/principal.ts";
import { RECURRING } from "../../model/alerts/quiet.ts";
import { isOpen } from "../../model/alerts/records.ts";
import type { AlertMatch, AlertService, AlertView, Silence } from "../../model/service/alerts.ts";
import { tagOf } from "../../model/tags.ts";
import { requireVisible, type Visible } from "../../model/visible.ts";
import { isMeant } from "./silences.ts";

type Alerts = Pick<AlertService, "alerts" | "alertFor">;

export function alertsFor(service: Alerts, visible: Visible): AlertView[] {
  const shown = service.alerts().flatMap((alert) => service.alertFor(alert, visible) ?? []);
  // An alert that goes on for other devices may have ended for the caller.
  return shown.sort((a, b) => Number(isOpen(b)) - Number(isOpen(a)));
}

/** Returns the gateway's id for an alert that the caller may answer. Throws NOT_FOUND or FORBIDDEN. */
export function answerableId(
  service: Alerts,
  visible: Visible,
  id: string,
  answer: Parameters<typeof isMeant>[1] = {},
): string {
  if (visible.tags === undefined) return id;
  const meant = service.alerts().filter((one) => isMeant(one, answer));
  const alert = meant.find((one) => {
    const shown = service.alertFor(one, visible);
    return shown?.id === id && isMeant(shown, answer);
  });
  if (alert === undefined)
    throw new TardigradeError("NOT_FOUND", `No alert "${id.slice(0, 100)}" is open; it may have ended.`);
  // The gateway finds an alert by its id, which two may have while a site is split.
  const isOwn = (one: AlertView): boolean => {
    const shown = service.alertFor(one, visible);
    return shown !== undefined && !shown.isReadOnly;
  };
  if (meant.every((one) => one.id !== alert.id || isOwn(one))) return alert.id;
  throw limitError("Answering this alert", visible.tags, "Shelve the alerts of your device instead.");
}

/** Returns the silences that can cover only the caller's devices. */
export function silencesFor(service: Alerts & Pick<AlertService, "silences">, visible: Visible): Silence[] {
  if (visible.tags === undefined) return [...service.silences()];
  return service.silences().flatMap((silence) => {
    const { match } = silence;
    if (!isWithin(match, visible) || silence.id.startsWith(RECURRING)) return [];
    if (match.alert === undefined) return silence;
    const covered = service.alerts().find(({ id }) => id === match.alert);
    const alert = (covered && service.alertFor(covered, visible)?.id) ?? "an earlier alert";
    return { ...silence, match: { ...match, alert } };
  });
}

/**
 * Returns the match to store for a new silence. It names a device or a tag of the log-in even beside an alert's id,
 * because somebody else's device may join that alert later. Throws FORBIDDEN, NOT_FOUND or DEVICE_UNKNOWN.
 */
export function limitedMatch(service: Alerts, visible: Visible, given: AlertMatch): AlertMatch {
  if (visible.tags === undefined) return given;
  const match = { ...given, ...(given.tag !== undefined && { tag: tagOf(given.tag) }) };
  if (match.device !== undefined) requireVisible(visible, match.device);
  const isUnknownTag = match.tag !== undefined && !visible.hasTag(match.tag);
  if (!isWithin(match, visible) || isUnknownTag || (match.place ?? match.gateway) !== undefined)
    throw limitError("This silence", visible.tags, "Give one of your devices or tags, and no place or node.");
  return match.alert === undefined ? match : { ...match, alert: answerableId(service, visible, match.alert) };
}

function isWithin({ device, tag = "" }: AlertMatch, visible: Visible): boolean {
  return device === undefined ? visible.tags?.includes(tag) === true : visible.has(device);
}
