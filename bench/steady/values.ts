/** What each device of the steady workload sends: ten values every ten seconds, as a Zigbee device might. */
export const PERIOD_MS = 10_000;

export const METRICS = [
  { name: "temperature", unit: "°C", mean: 21, swing: 4, places: 1 },
  { name: "humidity", unit: "%", mean: 50, swing: 15, places: 1 },
  { name: "pressure", unit: "hPa", mean: 1010, swing: 12, places: 1 },
  { name: "illuminance", unit: "lx", mean: 400, swing: 300, places: 0 },
  { name: "co2", unit: "ppm", mean: 700, swing: 250, places: 0 },
  { name: "power", unit: "W", mean: 120, swing: 100, places: 1 },
  { name: "current", unit: "A", mean: 0.6, swing: 0.5, places: 2 },
  { name: "voltage", unit: "V", mean: 230, swing: 4, places: 1 },
  { name: "battery", unit: "%", mean: 85, swing: 5, places: 0 },
  { name: "linkquality", unit: "lqi", mean: 150, swing: 60, places: 0 },
] as const;

/** Returns a slow wave with noise for each of the first metrics. The same arguments give the same values. */
export function valuesOf(
  device: number,
  round: number,
  metrics: number = METRICS.length,
): [metric: string, value: number][] {
  return METRICS.slice(0, metrics).map(({ name, mean, swing, places }, at) => {
    const noise = (Math.sin(device * 131 + round * 17 + at) * 43_758) % 1;
    const value = mean + swing * (0.8 * Math.sin(device + at + round / 500) + 0.2 * noise);
    return [name, Math.round(value * 10 ** places) / 10 ** places];
  });
}
