/** Writes a report of about 370 characters as JSON, and reads it again. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  const channels = samples
    .slice(0, sizes.channels)
    .map((raw, id) => ({ id, raw, volts: raw / 1000, ok: raw < 3000 }));
  const report = { device: "pump-house", channels };
  const text = JSON.stringify(report);
  const parsed: typeof report = JSON.parse(text);
  let sum = text.length + parsed.device.length;
  for (const channel of parsed.channels) if (channel.ok) sum += channel.raw + channel.volts;
  return Math.floor(sum);
}
