/** Makes a dashboard, and the contents of a card, from what devices declare. */
import { CARDS_MAX } from "../../../model/dashboards/limits.ts";
import type { Dashboard, Item, Section } from "../../../model/dashboards/schemas.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { wordsOf } from "../../format.ts";
import { isControl, isGenericCommand, mainValues, rankedStates, stateOf } from "../../values.ts";
import { type Directory, type Source, sortByName } from "./directory.ts";

/** What lies beyond these numbers is left out. The device list and the devices' pages have it. */
const MOST = { tags: 6, values: 4, controls: 2, commands: 3, inside: 2, lines: 3 };
const OTHERS = "Other devices";

/** Tags of devices that people can operate come first. A tag that would add no device gets no section. */
export function automaticDashboard(directory: Directory): Dashboard {
  const groups = [...directory.byTag]
    .map(([tag, devices]) => ({ tag, devices, rank: devices.some(isOperable) ? 0 : 1 }))
    .sort((a, b) => a.rank - b.rank || b.devices.length - a.devices.length || a.tag.localeCompare(b.tag));
  const left = new Set(directory.devices.values());
  const sections: Section[] = [];
  for (const { tag, devices } of groups) {
    if (sections.length === MOST.tags) break;
    if (wordsOf(tag) === OTHERS || !devices.some((device) => left.has(device))) continue;
    for (const device of devices) left.delete(device);
    sections.push({ title: wordsOf(tag), cards: [{ tag }] });
  }
  const cards = sortByName([...left])
    .slice(0, CARDS_MAX)
    .map(({ id }) => ({ device: id }));
  if (cards.length > 0) sections.push({ title: sections.length > 0 ? OTHERS : "Devices", cards });
  return { id: "overview", title: "Overview", sections, tiles: [], version: 0 };
}

export function automaticItems(device: DeviceSummary, directory: Directory): Item[] {
  const controls = controlsOf(device).slice(0, MOST.controls);
  const main = mainValues(device, MOST.values + controls.length)
    .filter((one) => typeof one !== "string" || !controls.includes(one))
    .slice(0, MOST.values);
  const metrics = main.filter((one) => typeof one !== "string");
  const lines = metrics.filter(({ unit }) => unit === metrics[0]?.unit).slice(0, MOST.lines);
  const related = directory
    .inside(device)
    .slice(0, MOST.inside)
    .flatMap((other) => {
      const source: Source = other.tags?.[0] ? { inside: other.tags[0] } : { device: other.id };
      if (directory.resolve(device, source) !== other) return [];
      return mainValues(other, 1).map((one) => ({
        name: typeof one === "string" ? one : one.name,
        ...source,
      }));
    });
  const itemsOf = (kind: Item["kind"], some: readonly (string | { name: string })[]): Item[] =>
    some.map((one) => ({ kind, name: typeof one === "string" ? one : one.name }));
  const items = [
    ...itemsOf("value", metrics),
    ...related.map((one): Item => ({ kind: "value", ...one })),
    ...itemsOf(
      "value",
      main.filter((one) => typeof one === "string"),
    ),
    ...itemsOf("control", controls),
    ...itemsOf("command", commandsOf(device).slice(0, MOST.commands)),
    ...itemsOf("chart", lines),
    ...related.map((one): Item => ({ kind: "chart", ...one })),
  ];
  return [...new Map(items.map((item) => [itemKey(item), item])).values()];
}

export function itemKey({ kind, name, inside, beside, device, args }: Item): string {
  return JSON.stringify([kind, name, inside, beside, device, args]);
}

export function controlsOf(device: DeviceSummary): string[] {
  return rankedStates(device).filter((name) => isControl(stateOf(device, name), device.reported?.[name]));
}

export function commandsOf(device: DeviceSummary): string[] {
  return device.commands.filter((name) => !isGenericCommand(device, name));
}

const isOperable = (device: DeviceSummary): boolean =>
  device.commands.length > 0 || controlsOf(device).length > 0;
