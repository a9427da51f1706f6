/**
 * The record of paused automations is a list of names. Somebody may be working on a pump whose automation is
 * paused, so a new name must not end the pause. The settings do not say what was renamed, however. So a new
 * automation takes over the pause of one that has just gone, if the two act on the same device.
 *
 * For that, the list's last entry says on which devices each automation acted.
 */
import type { Automation } from "../../../model/service/automations.ts";

const TARGETS = "targets ";

export interface Pauses {
  readonly names: ReadonlySet<string>;
  /** The record for the present automations. */
  readonly text: string;
}

/** Reads the record. A `change` by a person also drops the pauses of automations that no longer exist. */
export function pausesOf(
  text: string | undefined,
  automations: readonly Automation[],
  change?: { readonly name: string; readonly isPaused: boolean },
): Pauses {
  const entries: readonly string[] = JSON.parse(text ?? "[]");
  const stored = entries.find((entry) => entry.startsWith(`${TARGETS}[`));
  const before = new Map<string, string[]>(JSON.parse(stored?.slice(TARGETS.length) ?? "[]"));
  const now = new Map(automations.map((one) => [one.name, targetsOf(one)]));
  const names = new Set(entries.filter((entry) => entry !== stored));
  const left = [...names].flatMap((name) => (now.has(name) ? [] : (before.get(name) ?? [])));
  for (const [name, targets] of now)
    if (!before.has(name) && targets.some((target) => left.includes(target))) names.add(name);
  for (const name of change ? names : []) if (!now.has(name)) names.delete(name);
  if (change?.isPaused) names.add(change.name);
  else if (change) names.delete(change.name);
  const targets = [...now].map(([name, all]) => [name, names.has(name) ? all : []]);
  return {
    names,
    text: JSON.stringify(names.size === 0 ? [] : [...names, TARGETS + JSON.stringify(targets)]),
  };
}

function targetsOf({ device, tag, place, steps }: Automation): string[] {
  const own = device ?? (tag && `tag:${tag}`) ?? (place && `place:${place}`) ?? "";
  const acting = steps.filter(({ set, command }) => (set ?? command) !== undefined);
  return [...new Set((acting.length > 0 ? acting : steps).map((step) => step.device ?? own))];
}
