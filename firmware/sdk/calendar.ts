/** Dates of the Gregorian calendar, for clock chips and GPS receivers. */

/**
 * Returns the milliseconds since 1970 at which a day begins in UTC. `month` and `day` count from 1. Returns
 * NaN for a date that does not exist, or that is not in the years 1970 to 2099.
 */
export function dateMs(year: i32, month: i32, day: i32): f64 {
  if (year < 1970 || year > 2099 || month < 1 || month > 12 || day < 1 || day > daysIn(year, month))
    return NaN;
  let days = (year - 1970) * 365 + (year - 1969) / 4 + day - 1;
  for (let earlier = 1; earlier < month; earlier += 1) days += daysIn(year, earlier);
  return f64(days) * 86_400_000;
}

function daysIn(year: i32, month: i32): i32 {
  if (month == 2) return year % 4 == 0 ? 29 : 28;
  return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31;
}
