/** Filters. This one is a calibration that people can redo. */
import * as sdk from "tardigrade/firmware";
import { announceNumber } from "../library/primitives";
import { CommandError, command } from "./commands.ts";
import type { FieldOptions } from "./fields.ts";
import type { Filter } from "./filters.ts";
import type { Row, RowScale, ScaleOpener } from "./kept-table.ts";
import { roundedForApp, Scale } from "./scale.ts";
import { TableSetting } from "./table-setting.ts";
import { announceText, REFERENCE, UNIT, WAS_REFERENCE } from "./versions.ts";

/** A second point within this time belongs to the same calibration. */
const SESSION_MS = 30 * 60_000;

export interface CalibrationOptions {
  readonly label?: string;
  /** The unit of the actual values. */
  readonly unit?: string;
  /** The name under which earlier versions have saved the calibration. */
  readonly wasNamed?: string;
  /** The unit and the two actual values of a calibration that an earlier version of the app has saved without noting them. */
  readonly wasUnit?: string;
  readonly wasReferences?: readonly [number, number];
  /**
   * A point is refused if it is further from its declared value than this share of the distance between the two. The
   * default is 0.4, which catches the wrong buffer or weight.
   */
  readonly tolerance?: number;
  /** How long the command waits for the next reading. The default is a minute. */
  readonly timeoutMs?: number;
  /** To refuse the command, return the reason instead of true. */
  readonly when?: () => true | string;
}

/**
 * Converts readings along the line through two points, like `calibrate()`, and declares the command `calibrate-NAME`.
 * That takes the next reading as the measured value of one point. The first point moves the line, and the other one,
 * within 30 minutes, sets its slope. The setting NAME, of up to 14 bytes, keeps both in flash. It needs the
 * capabilities `shadow`, `storage` and `commands`.
 * @example metric("ph", "[pH]", { filters: [median(5), calibration("phProbe", [[1.5, 7], [2.03, 4]])] });
 * @setup
 */
export function calibration(
  name: string,
  points: readonly [readonly [measured: number, actual: number], readonly [measured: number, actual: number]],
  options?: CalibrationOptions,
): Filter {
  if (points[0][0] === points[1][0] || points[0][1] === points[1][1])
    throw new RangeError("The two points must differ in their measured and in their actual values.");
  const line = new Line(name, points, options);
  const choices = [`${points[0][1]}`, `${points[1][1]}`];
  const reference = { type: "string", choices, label: "Reference", unit: options?.unit } as const;
  command(`calibrate-${name}`, { reference }, (given) => line.redo(choices.indexOf(given.reference)));
  return (value) => line.convert(value);
}

class Line {
  private readonly table: TableSetting;
  /** How far a measured value may be from the declared one. */
  private readonly range: number;
  /** The point that was redone last, and the uptime of that. */
  private lastPoint = -1;
  private lastMs = 0;
  private deliver: ((reading: number | undefined) => void) | undefined = undefined;

  constructor(
    name: string,
    private readonly points: readonly (readonly [number, number])[],
    private readonly options: CalibrationOptions | undefined,
  ) {
    const range = Math.min((options?.tolerance ?? 0.4) * Math.abs(points[1][0] - points[0][0]), 1e30);
    const columnOf = ([measured, actual]: readonly [number, number]): FieldOptions => ({
      type: "number",
      label: `Measured at ${actual}`,
      min: measured - range,
      max: measured + range,
    });
    const columns = { first: columnOf(points[0]), second: columnOf(points[1]) };
    const initial = { first: points[0][0], second: points[1][0] };
    const check = (row: Record<string, number>): true | string =>
      (row.second - row.first) * (initial.second - initial.first) > 0 ||
      "The two points are in the wrong order.";
    const open = openerOf(points, options);
    this.table = new TableSetting(name, initial, columns, options?.label, check, options, open);
    announceText(UNIT, options?.unit);
    announceNumber(REFERENCE, points[0][1]);
    announceNumber(REFERENCE, points[1][1]);
    if (options?.wasReferences !== undefined)
      for (const reference of options.wasReferences) announceNumber(WAS_REFERENCE, reference);
    this.range = range;
  }

  convert(value: number): number {
    this.deliver?.(value);
    const { points } = this;
    const first = this.measured(0);
    return points[0][1] + ((points[1][1] - points[0][1]) * (value - first)) / (this.measured(1) - first);
  }

  async redo(point: number): Promise<void> {
    const verdict = this.options?.when?.() ?? true;
    if (verdict !== true) throw new CommandError(verdict);
    const reading = await this.nextReading();
    if (reading === undefined) throw new CommandError("The sensor gives no reading.");
    if (!(Math.abs(reading - this.points[point][0]) <= this.range))
      throw new CommandError(
        `The reading is too far from that of ${this.points[point][1]}. Is this the right reference?`,
      );
    const nowMs = sdk.now() / 1000;
    const isSecond = this.lastPoint >= 0 && this.lastPoint !== point && nowMs - this.lastMs < SESSION_MS;
    const nominal = this.points[1 - point][0];
    const moved = this.measured(1 - point) + (isSecond ? 0 : reading - this.measured(point));
    const other = Math.min(Math.max(moved, nominal - this.range), nominal + this.range);
    if (!this.table.set(point === 0 ? { first: reading, second: other } : { first: other, second: reading }))
      throw new CommandError("The reading does not fit the other point. Is this the right reference?");
    if (!isSecond) this.lastPoint = point;
    this.lastMs = nowMs;
  }

  private async nextReading(): Promise<number | undefined> {
    if (this.deliver !== undefined) throw new CommandError("Another point is being measured.");
    const timer = setTimeout(() => this.deliver?.(undefined), this.options?.timeoutMs ?? 60_000);
    const reading = await new Promise<number | undefined>((resolve) => {
      this.deliver = resolve;
    });
    clearTimeout(timer);
    this.deliver = undefined;
    return reading;
  }

  private measured(point: number): number {
    return (this.table.value as Record<string, number>)[point === 0 ? "first" : "second"];
  }
}

/**
 * The flash has the measured values of the references with which the board was first calibrated. A version with other
 * references gets the points of the same line. If 20 kg were measured as 0.5 and 0 kg as 0.1, then 25 kg are 0.6.
 */
class ReferenceScale implements RowScale {
  /** Converts a place on the line, where the two references are 0 and 1. */
  private readonly scale: Scale;

  constructor(
    name: string,
    points: readonly (readonly [number, number])[],
    options: CalibrationOptions | undefined,
    isOwn: boolean,
  ) {
    const former = isOwn === (options?.wasNamed === undefined) ? options : undefined;
    const was = former?.wasReferences;
    this.scale = new Scale(name, options?.unit ?? "", Infinity, points[0][1], points[1][1]);
    this.scale.open(isOwn, former?.wasUnit, was?.[0], was?.[1]);
  }

  get converts(): boolean {
    return this.scale.converts;
  }

  toApp(row: Row): boolean {
    movePoints(row, this.scale.toFlash(0), this.scale.toFlash(1));
    return !this.scale.isForeign;
  }

  toFlash(row: Row): void {
    movePoints(row, this.scale.toApp(0), this.scale.toApp(1));
  }

  written(): void {
    this.scale.written();
  }
}

function openerOf(
  points: readonly (readonly [number, number])[],
  options: CalibrationOptions | undefined,
): ScaleOpener {
  return (name, isOwn) => new ReferenceScale(name, points, options, isOwn);
}

function movePoints(row: Row, firstPlace: number, secondPlace: number): void {
  const { first, second } = row;
  if (typeof first !== "number" || typeof second !== "number") return;
  row.first = roundedForApp(first + (second - first) * firstPlace);
  row.second = roundedForApp(first + (second - first) * secondPlace);
}
