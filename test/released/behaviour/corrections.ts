/**
 * The reviewed list of results that today's code has corrected since the last release. An entry stays only if the old
 * result was wrong. Empty the list when you pin a release.
 *
 * An entry tests as narrowly as it can, because all that it matches is hidden. It may allow a new kind of alert, but never
 * a whole kind of missing actions or alerts.
 */
import { MINUTE, PLUGS } from "./cast.ts";
import type { Correction } from "./judge.ts";
import { GATEWAY, type Story } from "./story.ts";

export const CORRECTIONS: readonly Correction[] = [
  {
    why: "A rule went on with the last value of a silent sensor for 65 minutes.",
    matches: ({ device, subject, atMs }, { story }) => {
      const readers = readersOf(lostBefore(atMs, story), story);
      const loads = [...Object.keys(PLUGS), "siren"].filter((id) =>
        readers.some(({ text }) => text.includes(id)),
      );
      // An automation fails if its load is now held.
      const others = subject.startsWith("AUTOMATION_FAILED") ? readersOf(loads, story) : [];
      return (
        [...readers, ...others].some(({ name }) => subject.endsWith(` ${name}`)) ||
        (loads.includes(device) && !subject.startsWith("history"))
      );
    },
  },
  {
    why: "At a new site, a load ran for the seconds until its interlock's sensor had first reported.",
    matches: ({ only, kind, device, atMs }, { story, older }) => {
      const first = older.filter(
        (one) => one.kind === "action" && one.device === device && one.atMs < MINUTE,
      );
      const hasInterlock = story.settings.interlocks?.some((one) => one.device === device) === true;
      const isBlip = first.map(({ what }) => what).join() === "ON,OFF";
      return only === "older" && kind === "action" && atMs < MINUTE && hasInterlock && isBlip;
    },
  },
];

/** Returns the sensors that have gone away by this time, and have stayed away for long enough to count as silent. */
function lostBefore(atMs: number, { steps }: Story): readonly string[] {
  const returnsSoon = (device: string, offMs: number): boolean =>
    steps.some(
      (one) => one.kind === "on" && one.device === device && one.atMs > offMs && one.atMs <= offMs + MINUTE,
    );
  return steps
    .filter(
      (step) => step.kind === "off" && step.atMs <= atMs + MINUTE && !returnsSoon(step.device, step.atMs),
    )
    .map(({ device }) => device)
    .filter((device) => device !== GATEWAY && !(device in PLUGS));
}

/** Returns the entries of the settings that name one of the devices. */
function readersOf(
  devices: readonly string[],
  { settings }: Story,
): readonly { name: string; text: string }[] {
  const { alerts, computed, automations, interlocks = [], outputs = [] } = settings;
  return [...alerts.rules, ...computed, ...automations, ...interlocks, ...outputs]
    .map((entry) => ({ name: entry.name, text: JSON.stringify(entry) }))
    .filter(({ text }) => devices.some((device) => text.includes(device)));
}
