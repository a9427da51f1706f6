/** Writes numbers, durations and sizes for people. */
import { unitText } from "../../../protocols/unit-text.ts";

export function quantity(value: number, unit: string): string {
  const shown = unitText(unit);
  return `${Math.abs(value) >= 1000 ? Math.round(value) : Number(value.toPrecision(4))} ${shown}`.trim();
}

export function duration(ms: number): string {
  if (ms < 120_000) return `${Math.round(ms / 1000)} s`;
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`;
  return ms < 172_800_000 ? `${Math.round(ms / 3_600_000)} h` : `${Math.round(ms / 86_400_000)} days`;
}

export function size(bytes: number): string {
  return bytes < 1e9 ? `${Math.round(bytes / 1e6)} MB` : `${(bytes / 1e9).toFixed(1)} GB`;
}
