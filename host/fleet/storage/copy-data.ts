/** Raw readings in the binary format of COPY (PostgreSQL's manual, "COPY", "Binary Format"). */

export const COPY_READINGS =
  "copy fleet.readings (series, time, value, clock, is_time_estimated, is_repaired) from stdin (format binary)";

const HEADER = Buffer.from("PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0", "latin1");
const FIELDS = 6;
const ROW_BYTES_MAX = 2 + 4 * FIELDS + 4 * 8 + 2;
const YEAR_2000_SECONDS = 946_684_800;

interface RawRow {
  readonly of: { readonly series: string };
  readonly timeMs: number;
  readonly value: number | null;
  readonly clock?: string | undefined;
  readonly isTimeEstimated?: boolean;
  readonly isRepaired?: boolean;
}

export function copyData(rows: readonly RawRow[]): Buffer<ArrayBuffer> {
  // A length of -1 is null, and a field count of -1 is the end.
  const bytes = Buffer.alloc(HEADER.length + rows.length * ROW_BYTES_MAX + 2, 0xff);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  let at = HEADER.copy(bytes);
  /** Writes a field's length, and returns where its value goes. */
  const field = (length: number): number => {
    view.setInt32(at, length);
    at += 4 + length;
    return at - length;
  };
  for (const { of, timeMs, value, clock, isTimeEstimated, isRepaired } of rows) {
    view.setInt16(at, FIELDS);
    at += 2;
    view.setBigInt64(field(8), BigInt(of.series));
    view.setBigInt64(field(8), BigInt(microsecondsOf(timeMs)));
    if (value === null) at += 4;
    else view.setFloat64(field(8), value);
    if (clock === undefined) at += 4;
    else view.setBigInt64(field(8), BigInt(clock));
    if (isTimeEstimated) view.setInt8(field(1), 1);
    else at += 4;
    if (isRepaired) view.setInt8(field(1), 1);
    else at += 4;
  }
  return bytes.subarray(0, at + 2);
}

/** Rounds exactly as to_timestamp() does, with ties to even, because queries find a reading by that. */
function microsecondsOf(timeMs: number): number {
  const exact = (timeMs / 1000 - YEAR_2000_SECONDS) * 1e6;
  const rounded = Math.round(exact);
  return rounded - exact === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded;
}
