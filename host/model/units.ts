/**
 * Translates the units that firmwares write into UCUM codes, and converts between units. Case matters: mWh
 * and MWh differ by a factor of a billion. So each spelling is listed, and any other stays as it is written.
 */

const SPELLINGS: Readonly<Record<string, readonly string[]>> = {
  deg: ["°"],
  Cel: ["°C", "°c", "ºC", "℃", "C", "c"],
  "[degF]": ["°F", "°f", "ºF", "℉", "F", "f"],
  "%": ["%RH", "%rh", "%rH"],
  "1": ["lqi", "LQI", "#"],
  W: ["w", "watt"],
  V: ["volt", "Volt"],
  "V.A": ["VA", "va"],
  "kV.A": ["kVA"],
  var: ["VAR", "VAr", "Var"],
  kvar: ["kVAR", "kVAr", "kVar"],
  "mW.h": ["mWh"],
  "W.h": ["Wh", "wh", "WH"],
  "kW.h": ["kWh", "kwh", "KWh", "KWH", "kWH", "Kwh"],
  "MW.h": ["MWh"],
  "GW.h": ["GWh"],
  "V.A.h": ["VAh"],
  "kV.A.h": ["kVAh"],
  "var.h": ["varh", "VArh", "VARh"],
  "kvar.h": ["kvarh", "kVArh", "kVARh", "kVarh"],
  "[ppm]": ["ppm", "PPM"],
  "[ppb]": ["ppb", "PPB"],
  "[psi]": ["psi", "PSI"],
  mbar: ["mBar"],
  "mm[Hg]": ["mmHg"],
  "[in_i'Hg]": ["inHg"],
  "ug/m3": ["µg/m³", "μg/m³", "µg/m3", "ug/m³"],
  "mg/m3": ["mg/m³"],
  "g/m3": ["g/m³"],
  m3: ["m³"],
  "m3/h": ["m³/h"],
  L: ["l", "liter"],
  "L/min": ["l/min"],
  "L/h": ["l/h"],
  "uS/cm": ["µS/cm", "μS/cm"],
  "[pH]": ["pH", "ph", "PH"],
  "m/s2": ["m/s²"],
  lx: ["lux", "Lux", "Lx"],
  m: ["meters"],
  "[ft_i]": ["ft"],
  "[cft_i]": ["ft³"],
  "[gal_us]": ["gal"],
  kOhm: ["kΩ"],
  s: ["sec", "Sec", "sec.", "seconds", "Seconds"],
  min: ["min.", "minute", "minutes"],
  h: ["Hr", "hour", "hours", "Hours"],
  d: ["day", "Day", "days"],
};

const UCUM = new Map(
  Object.entries(SPELLINGS).flatMap(([code, spellings]) => spellings.map((one) => [one, code] as const)),
);

/** A value in some unit is `(value + offset) * factor` in the unit `base`. */
interface Scale {
  readonly base: string;
  readonly factor: number;
  readonly offset?: number;
}

const PREFIXES = { u: 1e-6, m: 1e-3, c: 1e-2, "": 1, h: 1e2, k: 1e3, M: 1e6, G: 1e9 };
const PREFIXED = [
  "W",
  "V",
  "A",
  "W.h",
  "V.A",
  "V.A.h",
  "var",
  "var.h",
  "Pa",
  "m",
  "g",
  "s",
  "Hz",
  "L",
  "g/m3",
];

const SCALES = new Map<string, Scale>([
  ...PREFIXED.flatMap((base) =>
    Object.entries(PREFIXES).map(([prefix, factor]) => [prefix + base, { base, factor }] as const),
  ),
  ["Cel", { base: "Cel", factor: 1 }],
  ["[degF]", { base: "Cel", factor: 1 / 1.8, offset: -32 }],
  ["K", { base: "Cel", factor: 1, offset: -273.15 }],
  ["bar", { base: "Pa", factor: 1e5 }],
  ["mbar", { base: "Pa", factor: 100 }],
  ["mm[Hg]", { base: "Pa", factor: 133.322_387_415 }],
  ["[in_i'Hg]", { base: "Pa", factor: 3386.388_666_67 }],
  ["[psi]", { base: "Pa", factor: 6894.757_293_168 }],
  ["m3", { base: "L", factor: 1000 }],
  ["[gal_us]", { base: "L", factor: 3.785_411_784 }],
  ["min", { base: "s", factor: 60 }],
  ["h", { base: "s", factor: 3600 }],
  ["d", { base: "s", factor: 86_400 }],
  ["[ft_i]", { base: "m", factor: 0.3048 }],
  ["[ppm]", { base: "[ppm]", factor: 1 }],
  ["[ppb]", { base: "[ppm]", factor: 1e-3 }],
  ["L/min", { base: "L/min", factor: 1 }],
  ["L/h", { base: "L/min", factor: 1 / 60 }],
  ["m3/h", { base: "L/min", factor: 1000 / 60 }],
  ["m/s", { base: "m/s", factor: 1 }],
  ["km/h", { base: "m/s", factor: 1 / 3.6 }],
  ["mph", { base: "m/s", factor: 0.447_04 }],
  ["kn", { base: "m/s", factor: 1852 / 3600 }],
]);

/** A new metric is stored in these units instead, so that one alert rule fits all devices. */
const PREFERRED = new Map([
  ["[degF]", "Cel"],
  ["mbar", "hPa"],
  ["mm[Hg]", "hPa"],
  ["[in_i'Hg]", "hPa"],
]);

/** More digits than any sensor has. */
const CONVERTED_DIGITS = 6;

/** `written` is the unit as the device or its manual writes it. */
export function ucumOf(written: string): string {
  const unit = written.trim();
  return UCUM.get(unit) ?? unit;
}

/** Returns a unit as people write it. */
export function spellingOf(unit: string): string {
  return /[[.3]|^(Cel|deg)$/.test(unit) ? (SPELLINGS[unit]?.[0] ?? unit) : unit;
}

export function scaleOf(unit: string): Scale | undefined {
  return SCALES.get(unit);
}

export function preferredUnit(unit: string): string {
  return PREFERRED.get(unit) ?? unit;
}

/** Returns undefined if the two units do not measure the same quantity, or if one is unknown. */
export function converted(value: number, fromUnit: string, toUnit: string): number | undefined {
  if (fromUnit === toUnit) return value;
  const [from, to] = [SCALES.get(fromUnit), SCALES.get(toUnit)];
  if (from === undefined || to === undefined || from.base !== to.base) return undefined;
  const exact = ((value + (from.offset ?? 0)) * from.factor) / to.factor - (to.offset ?? 0);
  // A meter has many digits, and a change of prefix must keep them.
  const isDecimal = Number.isInteger(rounded(Math.log10(from.factor / to.factor)));
  return isDecimal ? rounded(exact) : Number(exact.toPrecision(from.base === "L" ? 12 : CONVERTED_DIGITS));
}

/** Removes the error that a calculation adds to a number's last digits. */
export function rounded(value: number): number {
  return Number(value.toPrecision(14));
}
