/**
 * What an app reads from the world while the build runs its setup(). The build cannot know what a device will
 * read, so it tries several sets of values that differ as much as possible.
 */
import { ERRORS } from "../../../protocols/table.ts";
import type { AppImports } from "../../simulators/virtual/running-app.ts";

export interface Inputs {
  /** Undefined stands for a number that was never stored. */
  readonly stored: number | undefined;
  /** Fills each byte that is read from a bus, an ADC channel or the random generator. */
  readonly byte: number;
  /** 0, or the error that every bus and ADC channel returns. */
  readonly status: number;
  readonly uptimeUs: number;
}

/** A first start, with every part present and every reading 0. */
export const FIRST_START: Inputs = { stored: undefined, byte: 0, status: 0, uptimeUs: 0 };
export const LATER_STARTS: readonly Inputs[] = [
  { stored: 100 / 3, byte: 0x33, status: 0, uptimeUs: 12_345_678 },
  { stored: 1, byte: 0x01, status: 0, uptimeUs: 1000 },
  { stored: -1e9 / 7, byte: 0xff, status: 0, uptimeUs: 3e13 },
  { stored: 0, byte: 0x80, status: -ERRORS.PART_MISSING.number, uptimeUs: 0 },
];

const WALL_MS = Date.UTC(2030, 0, 1);

/** Returns the imports that read the world. Each calls `onRead`. */
export function inputImports(
  { stored, byte, status, uptimeUs }: Inputs,
  bytes: (at: number, length: number) => Uint8Array,
  onRead: () => void,
): AppImports {
  /** Reading 0 leaves the buffer as it is, like a part that echoes. */
  const fill = (at: number, length: number): number => {
    if (status === 0 && byte !== 0) bytes(at, length).fill(byte);
    return status;
  };
  const answers: Record<string, (...values: number[]) => number | bigint> = {
    stored_read: (_index, initial) => stored ?? (initial as number),
    value_read: (_key, _length, at, capacity) =>
      stored === undefined || status !== 0
        ? -ERRORS.KEY_MISSING.number
        : fill(at as number, capacity as number) || (capacity as number),
    value_next_key: () => -ERRORS.KEY_MISSING.number,
    now_us: () => BigInt(uptimeUs),
    wall_ms: () => (uptimeUs === 0 ? 0 : WALL_MS + uptimeUs / 1000),
    random: () => byte * 0x0101_0101,
    pin_read: () => byte & 1,
    adc_read: () => status || byte * 0x0101,
    i2c_transfer: (...values) => fill(values[4] as number, values[6] as number),
    spi_transfer: (...values) => fill(values[3] as number, values[4] as number),
    onewire_reset: () => status,
    onewire_bits: (_pin, _bits, count) => status || (byte * 0x0101) & (2 ** (count as number) - 1),
    pulses_read: (...values) =>
      fill(values[2] as number, values[3] as number) || (byte && (values[3] as number)),
  };
  return Object.fromEntries(
    Object.entries(answers).map(([name, answer]) => [
      name,
      (...values: number[]) => {
        onRead();
        return answer(...values);
      },
    ]),
  );
}
