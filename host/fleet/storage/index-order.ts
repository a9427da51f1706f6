/**
 * Sorts rows by their series before they are written. A series' number is a hash, so rows in the order of
 * their arrival jump all over an index. In the index's order, PostgreSQL finds its pages in the CPU's cache.
 */

/** Only the first 24 bits of a series' 64 count, so that they fit into one number with the row's place. */
const IGNORED = 2 ** 40;
const LOWEST = -(2 ** 23);

/** The rows of one series keep their order. Sorting numbers is much faster than calling a comparison. */
export function inIndexOrder<Row>(rows: readonly Row[], seriesOf: (row: Row) => string): Row[] {
  const { length } = rows;
  const keys = new Float64Array(length);
  for (let at = 0; at < length; at += 1)
    keys[at] = (Math.floor(Number(seriesOf(rows[at] as Row)) / IGNORED) - LOWEST) * length + at;
  keys.sort();
  return rows.map((_, at) => rows[(keys[at] as number) % length] as Row);
}
