/** Lists what a card could hold, so that its author picks things and types no names. */

import type { Card, Item } from "../../../model/dashboards/schemas.ts";
import { isMeter } from "../../../model/service/consumption.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { valueText } from "../../format.ts";
import { rankedStates, stateOf, stateText } from "../../values.ts";
import { commandsOf } from "./automatic.ts";
import { type Directory, nameOf, type Source } from "./directory.ts";

/** Only this many of a tag's devices are asked what they have. */
const SAMPLES_MAX = 24;

export interface Offer {
  readonly name: string;
  readonly kinds: readonly [Item["kind"], ...Item["kind"][]];
  /** A device that has it, and its value there. */
  readonly device: DeviceSummary;
  readonly text: string;
}

export interface OfferGroup {
  readonly title: string;
  readonly source: Source;
  readonly offers: readonly Offer[];
}

/** Groups the offers by where they come from. `others` are the ids of further devices. */
export function offersFor(card: Card, directory: Directory, others: readonly string[]): OfferGroup[] {
  const own = directory.devicesOf(card).slice(0, SAMPLES_MAX);
  const tagsOf = (relation: "inside" | "beside") =>
    [...new Set(own.flatMap((one) => directory[relation](one)).flatMap(({ tags = [] }) => tags))].slice(
      0,
      SAMPLES_MAX,
    );
  const sources: Source[] = [
    {},
    ...tagsOf("inside").map((inside) => ({ inside })),
    ...tagsOf("beside").map((beside) => ({ beside })),
    ...[...new Set(others)].map((device) => ({ device })),
  ];
  return sources.flatMap((source) => {
    const devices = own.map((one) => directory.resolve(one, source)).filter((one) => typeof one !== "string");
    const alike = Map.groupBy(devices.flatMap(offersOf), ({ name, kinds }) => `${kinds[0]} ${name}`);
    const offers = [...alike.values()].flatMap((all) => all.slice(0, 1));
    return offers.length === 0 ? [] : { title: sourceText(source, directory), source, offers };
  });
}

export function sourceText({ inside, beside, device }: Source, directory: Directory): string {
  if (inside ?? beside) return inside ? `the ${inside} inside it` : `the ${beside} at the same place`;
  if (device === undefined) return "the device itself";
  const found = directory.devices.get(device);
  return found ? nameOf(found) : device;
}

function offersOf(device: DeviceSummary): Offer[] {
  const metrics = device.metrics.map(
    (metric): Offer => ({
      name: metric.name,
      kinds: isMeter(metric) ? ["value", "chart", "consumption"] : ["value", "chart"],
      device,
      text: valueText(metric.value, metric.unit),
    }),
  );
  const states = rankedStates(device).flatMap((name): Offer | [] => {
    const offer = { name, device, text: stateText(device, name, device.reported?.[name]) };
    const isReadOnly = stateOf(device, name)?.isReadOnly;
    // A plug's `power` is both a reading and a switch, and a value of that name is the reading.
    if (metrics.some((one) => one.name === name)) return isReadOnly ? [] : { ...offer, kinds: ["control"] };
    return { ...offer, kinds: isReadOnly ? ["value", "chart"] : ["value", "chart", "control"] };
  });
  const commands = commandsOf(device).map((name): Offer => ({ name, kinds: ["command"], device, text: "" }));
  return [...metrics, ...states, ...commands];
}
