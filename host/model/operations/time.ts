/** Times in a query. */
import { requestError } from "../../../protocols/error.ts";

/** ISO 8601 or milliseconds since 1970; a time without zone is UTC. */
export const TIME_PATTERN =
  "^([0-9]{1,15}|[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9]{2}:[0-9]{2}(:[0-9]{2}(\\.[0-9]{1,9})?)?(Z|[+-][0-9]{2}:[0-9]{2})?)?)$";

/** Milliseconds of a text that has the shape of a time; throws REQUEST_INVALID for a 30th of February. */
export function timeMsOf(name: string, text: string): number {
  if (/^[0-9]+$/.test(text)) return Number(text);
  const hasZone = /Z$|[+-][0-9]{2}:[0-9]{2}$/.test(text);
  const timeMs = Date.parse(hasZone || !text.includes("T") ? text : `${text}Z`);
  const day = text.slice(0, 10);
  // Date.parse makes the 30th of February the 2nd of March.
  if (Number.isNaN(timeMs) || new Date(`${day}T00:00:00Z`).toISOString().slice(0, 10) !== day) {
    throw requestError(`querystring/${name}: ${text} is not a valid time`);
  }
  return timeMs;
}
