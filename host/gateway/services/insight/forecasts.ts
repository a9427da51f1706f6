/** The series that are forecast: the disk, batteries, flash, and any metric that somebody asks for. */
import { requestError } from "../../../../protocols/error.ts";
import type { Timed } from "../../../insight/even-steps.ts";
import type { ForecastQuery, Learning, Outlook } from "../../../model/service/insight.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { ownNode } from "../../alerts/causes/parts.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { SavedLists } from "../../data/state/saved-lists.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { outlookOf, type Question } from "./outlook.ts";

const DAY_MS = 86_400_000;
/** Samples of the disk; when they are too many every second goes, so they reach ever further back. */
const SAMPLES_MAX = 800;
/** Each sample writes the whole list again. */
const SAMPLE_PAUSE_MS_MIN = 60_000;
const SAMPLED_MS_MAX = 180 * DAY_MS;
const BATTERIES_SHOWN = 3;
const BATTERY_EMPTY = 5;
/** A rise by so many points is a new battery. */
const RECHARGED = 20;
/** Roll-ups are taken where they give so many values. */
const ENOUGH = 48;
/** At least so many records fit two sectors of a journal, each of which bears 100,000 erases. */
const FLASH_WRITES = 400 * 100_000;

export class Forecasts {
  readonly #host: GatewayHost;
  readonly #lists: SavedLists<Timed>;
  readonly #learning: Learning;
  #disk: readonly Timed[];

  constructor(host: GatewayHost, lists: SavedLists<Timed>, learning: Learning) {
    this.#host = host;
    this.#lists = lists;
    this.#learning = learning;
    this.#disk = lists.get("disk");
  }

  /** Measures only when a sample is due, which is ever more seldom. */
  sampleDisk(measure: () => number | undefined): void {
    const timeMs = this.#host.clock.wallMs();
    const isKept = (one: Timed): boolean => one.timeMs < timeMs && timeMs - one.timeMs < SAMPLED_MS_MAX;
    const firstMs = this.#disk.find(isKept)?.timeMs ?? timeMs;
    const lastMs = this.#disk.findLast(isKept)?.timeMs ?? 0;
    const pauseMs = Math.max(SAMPLE_PAUSE_MS_MIN, (timeMs - firstMs) / SAMPLES_MAX);
    const value = timeMs - lastMs < pauseMs ? undefined : measure();
    if (value === undefined) return;
    const kept = this.#disk.filter(isKept);
    this.#disk = [...kept.filter((_, at) => kept.length < SAMPLES_MAX || at % 2 === 0), { timeMs, value }];
    this.#lists.set("disk", this.#disk);
  }

  async outlook(): Promise<readonly Outlook[]> {
    const rows = [...this.#host.projection.rows.values()].filter(({ isRemoved }) => !isRemoved);
    const disk = {
      part: ownNode(this.#host),
      metric: "free disk",
      unit: "By",
      points: this.#disk,
      below: 0,
      event: "Disk full",
    };
    const batteries = rows
      .filter(({ values }) => values.battery?.unit === "%")
      .sort((a, b) => (a.values.battery?.value ?? 0) - (b.values.battery?.value ?? 0))
      .slice(0, BATTERIES_SHOWN)
      .map(({ id }): Question => {
        const question = this.#question({ device: id, metric: "battery", below: BATTERY_EMPTY });
        const from = question.points.findLastIndex(
          ({ value }, at, all) => value > (all[at - 1]?.value ?? value) + RECHARGED,
        );
        return { ...question, points: question.points.slice(Math.max(0, from)), event: "Battery empty" };
      });
    const told: Outlook[] = [];
    for (const question of [...(this.#disk.length > 0 ? [disk] : []), ...batteries])
      told.push(await outlookOf(question, this.#learning));
    return [...told, ...flashOf(rows)];
  }

  async forecast(query: ForecastQuery): Promise<Outlook> {
    if (query.above !== undefined && query.below !== undefined)
      throw requestError("Give only one limit for a forecast: above or below.");
    return outlookOf(this.#question(query), this.#learning);
  }

  #question({ device, metric, ...limit }: ForecastQuery): Question {
    const { queries, clock, row } = this.#host;
    const read = (resolution: "hour" | "minute" | "raw"): readonly Timed[] =>
      queries.history({ device, metric, fromMs: 0, toMs: clock.wallMs(), resolution, limit: 10_000 });
    let points = read("hour");
    if (points.length < ENOUGH) points = read("minute");
    if (points.length < ENOUGH) points = read("raw");
    const values = row(device)?.values ?? {};
    if (!Object.hasOwn(values, metric))
      throw requestError(
        `${device} has no metric "${metric.slice(0, 40)}"; it has ${Object.keys(values).join(", ") || "none"}.`,
      );
    return { part: `device:${device}`, metric, unit: values[metric]?.unit ?? "", points, ...limit };
  }
}

/** Of the board that writes most. Boards count from their boot, so this is a rate, and no forecast. */
function flashOf(rows: readonly DeviceRow[]): readonly Outlook[] {
  const rates = rows.flatMap(({ id, resources, boots }) => {
    const [writes = 0, upMs] = [
      resources?.flashWrites,
      (resources?.timeMs ?? 0) - (boots.at(-1)?.originMs ?? Number.NaN),
    ];
    // A boot writes some by itself.
    return writes > 10 && upMs > 0 ? [{ id, writes, upMs, inMs: (FLASH_WRITES * upMs) / writes }] : [];
  });
  return rates
    .sort((a, b) => a.inMs - b.inMs)
    .slice(0, 1)
    .map(({ id, writes, upMs, inMs }) => ({
      ...{ part: `device:${id}`, metric: "flash writes", unit: "1", inMs },
      verdict:
        "At this rate, a new flash chip would wear out in " +
        `${inMs > 730 * DAY_MS ? `${Math.round(inMs / 365 / DAY_MS)} years` : duration(inMs)}.`,
      method: `Based on ${writes} writes in the ${duration(upMs)} since the board booted.`,
    }));
}
