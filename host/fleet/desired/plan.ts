/** Compares one site with a desired state: what differs and why, and what the server can do about it now. */
import type { Value } from "../../../protocols/messages.generated.ts";
import { refusalByState } from "../../gateway/control/outputs/refusals.ts";
import { rivalryText, standingOf } from "../../gateway/services/rollouts/plan/awaiting.ts";
import { rangeProblemOf } from "../../model/announced-ranges.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { digestOfRules } from "../../model/service/fleet-rules.ts";
import type { Difference, FleetDevice } from "../types.ts";
import type { Desired } from "./wanted.ts";

export type PlannedDevice = Omit<FleetDevice, "metrics">;

export interface SiteFacts {
  readonly isSilent: boolean;
  readonly requests: string | null;
  /** The digests of the rules that the site has for each tag, or null if it accepts none. */
  readonly rules: Readonly<Record<string, number>> | null;
  readonly devices: readonly PlannedDevice[];
  /** Why the site has lately refused the settings or the release of each device. */
  readonly refused?: Readonly<Record<string, string>> | undefined;
}

export interface Plan {
  devices: number;
  conforming: number;
  readonly differences: Difference[];
  /** The devices that are online and can take the release. */
  readonly outdated: string[];
  /** The site would refuse a rollout to the whole tag. */
  hasUnfit: boolean;
  readonly settings: Map<string, Record<string, Value>>;
  /** Some of those settings are for a device that is online. */
  hasEffect: boolean;
  /** The rules differ, and the site can take them now. */
  needsRules: boolean;
  /** The server can send a release or settings now. */
  canAct: boolean;
}

const OFFLINE = "The device is offline, and gets it when it returns.";

export function planOf(desired: Desired, all: readonly Desired[], site: SiteFacts): Plan {
  const { tag, rules } = desired.wanted;
  const plan: Plan = {
    devices: 0,
    conforming: 0,
    differences: [],
    outdated: [],
    hasUnfit: false,
    settings: new Map(),
    hasEffect: false,
    needsRules: false,
    canAct: false,
  };
  const digest = Object.entries(site.rules ?? {}).find(([name]) => name === tag)?.[1];
  const devices = site.devices.filter(({ tags }) => tags?.includes(tag));
  if (digest !== digestOfRules(rules) && (devices.length > 0 || digest !== undefined)) {
    plan.needsRules = site.rules !== null;
    const why = plan.needsRules
      ? undefined
      : "The site accepts no rules. Its admin can set `forward.acceptRules`.";
    plan.differences.push({ what: digest === undefined ? "The rules are missing" : "The rules differ", why });
  }
  // If only rules are wanted, the devices of a site without them show nothing.
  const provesNothing =
    plan.differences.length > 0 &&
    !desired.release &&
    Object.keys(desired.wanted.settings ?? {}).length === 0;
  const refused = new Map(Object.entries(site.refused ?? {}));
  for (const device of devices) {
    const others = all.filter(({ wanted }) => wanted.tag !== tag && device.tags?.includes(wanted.tag));
    const before = plan.differences.length;
    const refusal = refused.get(device.id);
    // A setting may be new in the release, or mean something else there.
    if (!awaitsRelease(plan, { ...device, refusal }, desired, others))
      planSettings(plan, { ...device, refusal }, desired, others);
    plan.hasEffect ||= device.state === "online" && plan.settings.has(device.id);
    plan.devices += 1;
    plan.conforming += Number(plan.differences.length === before && !provesNothing);
  }
  const hindrance = site.isSilent
    ? "The site is silent."
    : site.requests === "operator"
      ? undefined
      : "The site takes no changes. Its admin can set `forward.requests` to operator.";
  return {
    ...plan,
    differences: plan.differences.map((one) => ({ ...one, why: hindrance ?? one.why })),
    needsRules: hindrance === undefined && plan.needsRules,
    canAct: hindrance === undefined && plan.outdated.length + plan.settings.size > 0,
  };
}

/** Returns the part of a plan that concerns the rules, which have waves of their own. */
export function rulesPartOf(plan: Plan): Plan {
  const differences = plan.differences.filter(({ device }) => device === undefined);
  return {
    ...plan,
    differences,
    conforming: differences.length > 0 ? 0 : plan.devices,
    canAct: plan.needsRules,
  };
}

/** Returns whether the device will get the release, and does not run it for good yet. */
function awaitsRelease(
  plan: Plan,
  device: PlannedDevice & { readonly refusal: string | undefined },
  { release, wanted }: Desired,
  others: readonly Desired[],
): boolean {
  if (release === undefined) return false;
  const { id, app, version, state, firmware, refusal } = device;
  const rivalTag = others.find((other) => (other.release ?? release).id !== release.id)?.wanted.tag;
  const { force = false, revision } = wanted.rollout ?? {};
  const terms = {
    release,
    kept: [],
    force,
    ...(revision && { revision }),
    rivalTag,
    setback: refusal,
    stopsAtFailure: true,
  };
  const standing = standingOf({ ...device, firmware: firmware ?? undefined }, terms);
  if (standing.state === "runs") return false;
  const unfit = standing.state === "awaits" ? undefined : standing.notes.map(textOf).join(" ");
  const why = unfit ?? (state === "online" ? undefined : OFFLINE);
  plan.differences.push({
    device: id,
    what: `It runs ${app} ${version}, not ${release.name} ${release.version}`,
    why,
  });
  plan.hasUnfit ||= unfit !== undefined;
  if (why === undefined) plan.outdated.push(id);
  return unfit === undefined;
}

function planSettings(
  plan: Plan,
  device: PlannedDevice & { readonly refusal: string | undefined },
  { wanted }: Desired,
  others: readonly Desired[],
): void {
  const { id, state, reported, desired, overruled } = device;
  for (const [key, value] of Object.entries(wanted.settings ?? {})) {
    if (isSame(reported?.[key], value) && isSame(desired?.[key] ?? value, value)) continue;
    const rival = others.find((other) => !isSame(other.wanted.settings?.[key] ?? value, value));
    let why = conflictWith(rival) ?? settingProblem(device, key, value) ?? device.refusal;
    if (why === undefined && isSame(desired?.[key], value)) {
      const holder = overruled?.[key];
      why = holder
        ? `At the site, ${holder} has decided otherwise.`
        : state === "online"
          ? "The device has not confirmed it."
          : OFFLINE;
    } else if (why === undefined) plan.settings.set(id, { ...plan.settings.get(id), [key]: value });
    const present = isSame(reported?.[key], value) ? desired?.[key] : reported?.[key];
    plan.differences.push({ device: id, what: `${key} is ${present ?? "missing"}, not ${value}`, why });
  }
}

/** Returns why a device cannot take a setting, by what it last reported. */
export function settingProblem(
  {
    reported,
    states,
    board,
    app,
    stopped,
  }: Pick<DeviceSummary, "stopped" | "reported" | "states" | "board" | "app">,
  key: string,
  value: Value,
): string | undefined {
  const present = reported?.[key];
  if (present === undefined && stopped) return "The device's app is stopped, so its settings are unknown.";
  if (present === undefined) return `The device has no setting "${key}".`;
  if (typeof present !== typeof value)
    return `"${key}" is a ${typeof present}, not ${JSON.stringify(value)}.`;
  const state = states?.find(({ name }) => name === key);
  if (state === undefined) return undefined;
  if (board !== app || state.isReadOnly) return refusalByState(state, value);
  // A third-party device often accepts more words than it declares.
  return value === present ? undefined : rangeProblemOf(state, value);
}

/** A desired state has fields where the command has options. */
function textOf({ text, detail }: { readonly text: string; readonly detail?: string | undefined }): string {
  const worded = text.replace("add --force", "set `force`").replace("--revision", "`revision`");
  return detail === undefined ? worded : `${worded} (${detail})`;
}

function conflictWith(rival: Desired | undefined): string | undefined {
  return rival && rivalryText(rival.wanted.tag);
}

/** A board reports a number in single precision. */
function isSame(found: unknown, wanted: Value): boolean {
  return found === wanted || (typeof wanted === "number" && found === Math.fround(wanted));
}
