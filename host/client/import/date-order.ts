/**
 * Decides what comes first in dates such as 01/02/2026 or 26.04.22. A date's own form suggests an order, and most
 * files have that one. Each other order is tried on the whole column, and if it fits the rows too, the user must choose.
 */
import { requestError } from "../../../protocols/error.ts";
import type { DateOrder } from "./options.ts";
import { type Column, verdictOf } from "./survey.ts";
import { dayMsOf } from "./times.ts";

const FIRST_PARTS: Readonly<Record<DateOrder, string>> = { dmy: "day", mdy: "month", ymd: "year" };
const ORDERS = Object.keys(FIRST_PARTS) as DateOrder[];
/** A file may be this far ahead of the clock, because of its zone. */
const AHEAD_MS = 2 * 86_400_000;

/** What a column's dates are in one order. */
interface Trial {
  readonly order: DateOrder;
  readonly days: readonly number[];
  /** It is NaN if one of the dates does not exist. */
  readonly newestMs: number;
  readonly spanMs: number;
}

/** `times` is how many different times the table has. Throws REQUEST_INVALID if several orders fit. */
export function dateOrderOf(
  headings: string,
  columns: readonly Column[],
  times: number,
  nowMs: number,
): DateOrder {
  const [first] = columns.flatMap(({ dates }) => [...dates].slice(0, 1));
  if (first === undefined) return "dmy";
  const dates = [...new Set(columns.flatMap((column) => [...column.dates.keys()]))];
  const trials = ORDERS.map((order) => trialOf(dates, order));
  const possible = trials.filter(({ newestMs }) => !Number.isNaN(newestMs));
  const stated = orderInHeading(headings);
  if (possible.some(({ order }) => order === stated)) return stated as DateOrder;
  const {
    answer = "dmy",
    line,
    text,
  } = verdictOf(columns.map(({ order }) => order)) ?? { line: first[1], text: first[0] };
  const usual = trials.find(({ order }) => order === (answer === "either" ? "dmy" : answer)) as Trial;
  const rivals = possible.filter(
    (one) =>
      one.days.join() !== usual.days.join() &&
      ((answer === "either" && one.order === "mdy") ||
        fitsAsWell(one, usual, times >= 2 * dates.length, nowMs)),
  );
  if (rivals.length === 0) return usual.order;
  const orders = [usual, ...rivals].map(({ order }) => order);
  throw requestError(
    `Line ${line}: "${text}" may begin with the ${orders.map((order) => FIRST_PARTS[order]).join(" or with the ")}. Add ${orders.map((order) => `--date-order ${order}`).join(" or ")}.`,
  );
}

function trialOf(dates: readonly string[], order: DateOrder): Trial {
  const days = dates.map((date) => dayMsOf(date, order));
  const existing = days.filter((ms) => !Number.isNaN(ms));
  return { order, days, newestMs: Math.max(...days), spanMs: Math.max(...existing) - Math.min(...existing) };
}

/**
 * A wrong order scatters neighbouring days over months or years. That proves it wrong if a day has several rows. Otherwise
 * the rows may really be months apart, so the rival must also make the file more recent, unless the usual one is yet to come.
 */
function fitsAsWell(rival: Trial, usual: Trial, hasWholeDays: boolean, nowMs: number): boolean {
  const isPast = ({ newestMs }: Trial): boolean => newestMs <= nowMs + AHEAD_MS;
  if (!isPast(rival) || rival.spanMs > usual.spanMs) return false;
  if (rival.spanMs < usual.spanMs && hasWholeDays) return true;
  // Monthly readings such as 01.02.2026 are far more common than a month before a point.
  return rival.order === "ymd" && (!isPast(usual) || rival.newestMs > usual.newestMs);
}

function orderInHeading(headings: string): DateOrder | undefined {
  const [, ymd, dmy, mdy] = /((?<!y)yy\Wmm?\Wdd?)|(dd?\Wmm?)|(mm?\Wdd?\Wyy)/i.exec(headings) ?? [];
  return ymd ? "ymd" : dmy ? "dmy" : mdy ? "mdy" : undefined;
}
