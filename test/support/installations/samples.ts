/** What a sensor really measured, and when. */
import type { ReportRow } from "../../../host/exports/testing.ts";
import type { Site } from "./site.ts";
import { dayOf, MINUTE } from "./time.ts";

/** A reading this close to midnight may be on either day. */
const TIMING_MS = 5000;
const ROUNDING = 0.011;

export class Samples {
  readonly site: Site;
  readonly device: string;
  readonly metric: string;
  readonly #above: number | undefined;
  /** Time, value, and 1 if it may be lost. It is outside the heap, whose growth is judged. */
  #rows = new Float64Array(3 * 1024);
  #length = 0;

  /** With `above`, it also checks the time beyond that limit. */
  constructor(site: Site, device: string, metric: string, above?: number) {
    this.site = site;
    this.device = device;
    this.metric = metric;
    this.#above = above;
  }

  add(value: number): void {
    if (this.#length === this.#rows.length)
      this.#rows = new Float64Array(this.#rows.buffer.transfer(this.#length * 16));
    this.#rows.set([this.site.life.nowMs, value, 0], this.#length);
    this.#length += 3;
  }

  mayLose(sinceMs: number): void {
    for (let at = this.#length - 3; (this.#rows[at] ?? 0) >= sinceMs; at -= 3) this.#rows[at + 2] = 1;
  }

  check(where: string, row: ReportRow): void {
    const [{ ledger, nowMs }, { name, fromMs, toMs }] = [this.site.life, row];
    if (
      [fromMs - 1, fromMs, toMs - 1, toMs].map((ms) => Number(dayOf(ms).startsWith(name))).join("") !== "0110"
    )
      ledger.fail(`Wrong report: ${where} does not begin and end at local midnight.`);
    const [all, sure]: [number[], number[]] = [[], []];
    let [beyondMs, doubtMs] = [0, MINUTE];
    for (let at = 0; at < this.#length; at += 3) {
      const timeMs = this.#rows[at] as number;
      if (timeMs < fromMs - 15 * MINUTE || timeMs > toMs + TIMING_MS) continue;
      const [value = 0, mayBeLost, nextMs] = this.#rows.subarray(at + 1, at + 4);
      if (timeMs > fromMs - TIMING_MS) all.push(value);
      if (!mayBeLost && timeMs > fromMs + TIMING_MS && timeMs < Math.min(toMs, nowMs) - TIMING_MS)
        sure.push(value);
      if (value <= (this.#above ?? value)) continue;
      if (mayBeLost || !nextMs || nextMs - timeMs > 14 * MINUTE) doubtMs += 15 * MINUTE;
      else beyondMs += Math.max(0, Math.min(nextMs, toMs) - Math.max(timeMs, fromMs));
    }
    ledger.expect(`${where} count`, row.count, sure.length, all.length);
    if (sure.length === 0) return;
    const [least, most] = [Math.min(...all), Math.max(...all)];
    const mean = sure.reduce((sum, one) => sum + one) / sure.length;
    const slack = ROUNDING + (most - least) * (1 - sure.length / all.length);
    ledger.expect(`${where} minimum`, row.min, least - ROUNDING, Math.min(...sure) + ROUNDING);
    ledger.expect(`${where} maximum`, row.max, Math.max(...sure) - ROUNDING, most + ROUNDING);
    ledger.expect(`${where} mean`, row.mean, mean - slack, mean + slack);
    if (this.#above !== undefined && !row.remarks?.includes("roll-ups"))
      ledger.expect(`${where} time beyond the limit`, row.beyondMs, beyondMs - doubtMs, beyondMs + doubtMs);
  }
}
