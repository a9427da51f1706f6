/**
 * There are three ways to quiet an alert, as in the alarm model of OPC UA Part 9. Every command and key is a form
 * of one of them, and one list shows them all.
 *
 *   acknowledged     Somebody looks after the alert.
 *   shelved          Silences, maintenance windows, `alerts.ignore`, and a rule's `unless`.
 *   out of service   A device that is marked so, or is idle by the `unless` of an entry in `alerts.ignore`.
 */
import type { AlertMatch, AlertState, AlertView, Quiet, Silence } from "../service/alerts.ts";
import type { DeviceSummary } from "../service/devices.ts";
import type { AlertSettings } from "./settings.ts";

export interface QuietSources {
  readonly alerts: readonly AlertView[];
  readonly silences: readonly Silence[];
  readonly devices?: readonly Pick<DeviceSummary, "id" | "label" | "isOutOfService">[];
  readonly settings?: Pick<AlertSettings, "ignore" | "rules">;
  /** What a match without fields selects. The default is "the whole site". */
  readonly everything?: string;
}

/** The id of a window of `alerts.maintenance` begins with this. */
export const RECURRING = "recurring ";

export function listQuiet(sources: QuietSources): Quiet[] {
  const { silences, devices = [], settings, everything = "the whole site" } = sources;
  const open = sources.alerts.filter(({ clearedMs }) => clearedMs === undefined);
  const about = (match: AlertMatch): Pick<Quiet, "match" | "what"> => {
    const { alert: id, ...others } = match;
    const { summary, message = id } = open.find((one) => one.id === id) ?? {};
    const parts = [summary ?? message, ...Object.entries(others).map((entry) => entry.join(" "))];
    return { match, what: parts.filter(Boolean).join(", ") || everything };
  };
  const acknowledged = open
    .filter(({ state }) => state === "acknowledged")
    .map(({ id, history = [], acknowledgedUntilMs: untilMs }): Quiet => {
      const { by, comment } = history.findLast(({ step }) => step === "acknowledged") ?? {};
      const end = untilMs === undefined ? { until: "until the alert ends" } : { untilMs };
      return {
        way: "acknowledged",
        ...about({ alert: id }),
        ...(by && { by }),
        ...(comment && { comment }),
        ...end,
      };
    });
  const shelved = silences.map(
    ({ id, match, by, comment, fromMs, untilMs }): Quiet => ({
      way: "shelved",
      ...about(match),
      ...(id.startsWith(RECURRING) ? { setting: by } : { by, silence: id }),
      ...(comment && { comment }),
      fromMs,
      untilMs,
    }),
  );
  const idle = devices
    .filter(({ isOutOfService }) => isOutOfService)
    .map(
      ({ id, label }): Quiet => ({
        way: "out of service",
        match: { device: id },
        what: label ? `${label} (${id})` : id,
        until: "until it is put into service",
      }),
    );
  const ignored = (settings?.ignore ?? []).map(
    ({ unless, ...match }): Quiet => ({
      way: unless === undefined ? "shelved" : "out of service",
      ...about(match),
      setting: "alerts.ignore",
      until: unless === undefined ? "until the entry is removed" : `whenever ${unless} is false`,
    }),
  );
  const excused = (settings?.rules ?? []).flatMap(({ name, unless }): Quiet[] =>
    unless === undefined
      ? []
      : [
          {
            way: "shelved",
            match: {},
            what: `rule ${name}`,
            setting: "alerts.rules",
            until: `whenever ${unless} is true`,
          },
        ],
  );
  return [...acknowledged, ...shelved, ...idle, ...ignored, ...excused];
}

/** Returns what people read for the state of an alert. */
export function wordOfState(state: AlertState): string {
  return state === "silenced" || state === "maintenance" ? "shelved" : state;
}

/** Returns the time and the origin of an entry, as in "until 13:00, by ana". */
export function termsOf(quiet: Quiet, nowMs: number, timeText: (timeMs: number) => string): string {
  const { fromMs = nowMs, untilMs, until, by, setting } = quiet;
  const span = untilMs === undefined ? until : `until ${timeText(untilMs)}`;
  const origin = setting === undefined ? by && `by ${by}` : `set in ${setting}`;
  return [fromMs > nowMs ? `from ${timeText(fromMs)} ${span}` : span, origin].filter(Boolean).join(", ");
}
