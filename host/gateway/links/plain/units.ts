/**
 * Units: UCUM of what people's firmware writes, and one unit for what a device can be set to tell in several.
 */

const UCUM: Readonly<Record<string, string>> = {
  "°": "deg",
  "°c": "Cel",
  "℃": "Cel",
  c: "Cel",
  "%rh": "%",
  lqi: "1",
  "#": "1",
  va: "V.A",
  var: "var",
  kvar: "kvar",
  wh: "W.h",
  kwh: "kW.h",
  mwh: "MW.h",
  vah: "V.A.h",
  kvah: "kV.A.h",
  varh: "var.h",
  kvarh: "kvar.h",
  ppm: "[ppm]",
  ppb: "[ppb]",
  psi: "[psi]",
  "µg/m³": "ug/m3",
  "μg/m³": "ug/m3",
  "ug/m3": "ug/m3",
  "mg/m³": "mg/m3",
  "m³": "m3",
  "m³/h": "m3/h",
  "l/min": "L/min",
  "l/h": "L/h",
  l: "L",
  "µs/cm": "uS/cm",
  "μs/cm": "uS/cm",
  ph: "[pH]",
  "m/s²": "m/s2",
  lux: "lx",
  ft: "[ft_i]",
  gal: "[gal_us]",
};

/**
 * Units that are converted, so that a metric keeps one unit and one history when somebody changes the
 * device's display setting.
 */
const CONVERTED: Readonly<Record<string, readonly [string, (value: number) => number]>> = {
  "°f": ["Cel", (value) => (value - 32) / 1.8],
  "℉": ["Cel", (value) => (value - 32) / 1.8],
  f: ["Cel", (value) => (value - 32) / 1.8],
  mbar: ["hPa", (value) => value],
  mmhg: ["hPa", (value) => value * 1.333_223_874_15],
  inhg: ["hPa", (value) => value * 33.863_886_666_7],
};

/** More than any sensor has. */
const CONVERTED_DIGITS = 6;

/** `written` is the unit as the device or its manual writes it. */
export function measuredIn(
  value: number,
  written: string,
): { readonly value: number; readonly unit: string } {
  const key = written.trim().toLowerCase();
  const converted = CONVERTED[key];
  if (converted !== undefined)
    return { unit: converted[0], value: Number(converted[1](value).toPrecision(CONVERTED_DIGITS)) };
  return { value, unit: UCUM[key] ?? written.trim() };
}

/** What a calculation adds to a number's last digits goes. */
export function rounded(value: number): number {
  return Number(value.toPrecision(12));
}

/** Units that a name tells, where the payload does not. */
const BY_NAME: Readonly<Record<string, string>> = {
  temperature: "Cel",
  humidity: "%",
  battery: "%",
  power: "W",
  voltage: "V",
  current: "A",
  energy: "kW.h",
  pressure: "hPa",
  illuminance: "lx",
  signal: "dBm",
  uptime: "s",
  frequency: "Hz",
};

export function unitOfName(metric: string): string {
  return BY_NAME[metric.split("-").at(-1) ?? ""] ?? "";
}
