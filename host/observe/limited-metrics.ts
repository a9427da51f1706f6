/** A scrape by a log-in that is limited to tags. It has only the series whose label `device` is one of its own. */
import type { Visible } from "../model/visible.ts";
import { OTHER } from "./metric-table.ts";

/** The labels before `device` are skipped as wholes, because a value may hold any text. */
const DEVICE_LABEL = /^\w+\{(?:\w+="(?:[^"\\]|\\.)*",)*?device="([^"]*)"/;

/** Takes Prometheus's text format, with an empty line between two metrics. */
export function limitedMetrics(text: string, visible: Visible): string {
  if (visible.tags === undefined) return text;
  const isOwn = (line: string): boolean => {
    const device = DEVICE_LABEL.exec(line)?.[1];
    // The series of all devices beyond a metric's limit are added up under this name.
    return device !== undefined && device !== OTHER && visible.has(device);
  };
  return text
    .split("\n\n")
    .map((metric) => metric.split("\n"))
    .filter((lines) => lines.some(isOwn))
    .map((lines) => `${lines.filter((line) => line.startsWith("#") || isOwn(line)).join("\n")}\n`)
    .join("\n");
}
