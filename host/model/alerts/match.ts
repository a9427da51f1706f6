/** Whether a silence, a rule or a receiver means a device or a condition. */
import { SEVERITIES, type Severity } from "../../../protocols/table.ts";
import type { AlertMatch, DeviceMatch } from "../service/alerts.ts";
import type { Condition } from "./records.ts";
import type { AlertSettings, Receiver } from "./settings.ts";

type Subject = Partial<Pick<Condition, "code" | "device" | "tags" | "place" | "gateway" | "site">>;

export function matches(
  { code, device, tag, place, gateway, site, sites }: AlertMatch & { readonly sites?: readonly string[] },
  subject: Subject,
): boolean {
  return (
    (code === undefined || code === subject.code) &&
    (device === undefined || device === subject.device) &&
    (tag === undefined || subject.tags?.includes(tag) === true) &&
    (place === undefined || place.trim().toLowerCase() === subject.place?.toLowerCase()) &&
    (site === undefined || site === subject.site) &&
    (sites === undefined || !subject.site || sites.includes(subject.site)) &&
    (gateway === undefined || gateway === subject.gateway)
  );
}

/** A device that is out of service can still burn, leak, leave a pump on, or have a run under way. */
export const SAFETY_CODES = /^(WATER_LEAK|SMOKE|GAS_LEAK|CARBON_MONOXIDE|HAZARD_|OUTPUT_|AUTOMATION_)/;

export function isIgnored({ ignore }: Pick<AlertSettings, "ignore">, condition: Condition): boolean {
  const isIdle = condition.isOutOfService === true && !SAFETY_CODES.test(condition.code);
  return isIdle || ignore.some((one) => one.unless === undefined && matches(one, condition));
}

/** Returns the receivers that get more than the notices of steps that name them. */
export function generalReceivers({ receivers }: { readonly receivers: readonly Receiver[] }): Receiver[] {
  return receivers.filter(({ onlyNamed }) => !onlyNamed);
}

export function hasSelector({ device, tag, place }: DeviceMatch): boolean {
  return (device ?? tag ?? place) !== undefined;
}

/** Returns the highest of the severities, or "info" if there are none. */
export function worstOf(all: readonly { readonly severity: Severity }[]): Severity {
  return all.reduce<Severity>(
    (worst, { severity }) => (rankOf(severity) > rankOf(worst) ? severity : worst),
    "info",
  );
}

export function rankOf(severity: Severity): number {
  return SEVERITIES.indexOf(severity);
}
