/** What a receiver with a tag, a place or a device gets of an alert. */
import { hasSelector, matches } from "../../model/alerts/match.ts";
import { type Condition, type KeptAlert, viewOf } from "../../model/alerts/records.ts";
import type { Notification, Receiver } from "../../model/alerts/settings.ts";
import type { AlertLabels } from "../../model/service/alerts.ts";
import { receivedAlert, withoutUndefined } from "./alert-filter.ts";
import type { Pending } from "./deliveries.ts";
import type { Conditions } from "./parts.ts";

export type DeviceNotes = { readonly [Key in "tags" | "place"]?: Condition[Key] | undefined };

export interface ShareSources {
  /** Returns the conditions that an open alert stands for. */
  readonly conditionsOf: (alert: KeptAlert) => Conditions | undefined;
  /** Returns a device's present tags and place. A fleet server has only those in its alerts. */
  readonly notesOf?: (device: string) => DeviceNotes | undefined;
}

export function shareOf(
  receiver: Receiver,
  { alert: kept, step }: Pick<Pending, "alert" | "step">,
  { conditionsOf, notesOf }: ShareSources,
): Pick<Notification, "alert" | "labels"> {
  const [alert, { labels }] = [viewOf(kept), kept];
  // Whoever names a receiver in a step has written the notice for it.
  if (!hasSelector(receiver) || kept.receiver === receiver.name)
    return { alert: { ...alert, ...kept.notifiedAs }, ...(labels && { labels }) };
  const conditions = conditionsOf(kept);
  const standing = new Map(
    [...(conditions?.members ?? []), ...(conditions?.effects ?? [])].map((one) => [one.device, one]),
  );
  const selector = withoutUndefined({ device: receiver.device, tag: receiver.tag, place: receiver.place });
  const has = (device: string): boolean => {
    const { tags, place }: DeviceNotes =
      standing.get(device) ?? notesOf?.(device) ?? kept.parts?.find((part) => part.device === device) ?? {};
    return matches(selector, withoutUndefined({ device, tags, place }));
  };
  const { tag, ...others } = selector;
  // Labels never change. If they fit the receiver, they are from a time at which all devices were its own.
  const own: AlertLabels =
    labels && matches(selector, labels) ? labels : { ...others, ...(tag && { tags: [tag] }) };
  if (step.step !== "resolved")
    return { alert: receivedAlert(alert, has, { kept, conditions }), labels: own };
  // The alert may go on for others, so what stands now says nothing about this end.
  const shown = receivedAlert(alert, has, { kept });
  const end = { state: "resolved", clearedMs: shown.clearedMs ?? step.timeMs } as const;
  return { alert: { ...shown, ...end, ...(step.isPast && { isPast: true }) }, labels: own };
}
