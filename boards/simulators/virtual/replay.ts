/** Real series as sensor input: a CSV's column becomes an ADC channel. */
import type { AnalogSource } from "./pins.ts";

export interface Channel {
  readonly column: string;
  /** The values that correspond to zero and to full scale of the ADC. */
  readonly low: number;
  readonly high: number;
}

/**
 * Replays columns on the ADC channels 0, 1 and so on. It advances one row every `rowMs`, interpolates
 * linearly between rows, and starts over at the end. Give each board its own `firstRow`, so that their
 * readings differ.
 */
export function replay(options: {
  readonly series: readonly Float64Array[];
  readonly channels: readonly Channel[];
  readonly rowMs: number;
  readonly firstRow?: number;
}): AnalogSource {
  return (channel, uptimeUs) => {
    const values = options.series[channel];
    const scale = options.channels[channel];
    if (values === undefined || scale === undefined) return Number.NaN;
    const row = uptimeUs / 1000 / options.rowMs + (options.firstRow ?? 0);
    const index = Math.floor(row) % values.length;
    const from = values[index] as number;
    const to = values[(index + 1) % values.length] as number;
    const value = from + (to - from) * (row % 1);
    return (value - scale.low) / (scale.high - scale.low);
  };
}
