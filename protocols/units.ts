/**
 * The one table of units, for devices, rules, expressions, the import and apps' saved values. It translates the units that
 * firmwares write into UCUM codes, and converts between units. Case matters: mWh and MWh differ by a factor
 * of a billion. So each spelling is listed, and any other stays as it is written.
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

/** People also type these. A device that sends one keeps it, because its stored unit must not change. */
const TYPED = new Map(
  Object.entries({
    Cel: "degC deg_C Celsius celsius oC",
    "[degF]": "degF deg_F Fahrenheit fahrenheit oF",
    K: "Kelvin kelvin",
    W: "Watt Watts watts",
    kW: "kw KW",
    "kW.h": "kilowatt-hours",
    V: "v Volts volts",
    A: "amps Amps",
    hPa: "hpa HPa",
    kPa: "kpa",
    mL: "ml",
    L: "liters litre litres Liter Liters Litres",
    "[gal_us]": "gallons Gallons GAL",
    "[cft_i]": "ft3 cf CF",
    m3: "M3",
    CCF: "ccf Ccf HCF",
    therm: "therms Therms",
    in: "inch inches",
    lb: "lbs",
    "km/h": "kph kmh",
    kn: "knots",
    "W/m2": "W/m²",
    "%": "percent",
    deg: "degrees",
    Ohm: "Ω ohm",
  }).flatMap(([code, spellings]) => spellings.split(" ").map((one) => [one, code] as const)),
);

/** A value in some unit is `(value + offset) * factor` in the unit `base`. */
export interface Scale {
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

const [INCH_M, POUND_G, GALLON_L, CUBIC_FOOT_L] = [0.0254, 453.592_37, 3.785_411_784, 28.316_846_592];
const [JOULE_WH, BTU_WH] = [1 / 3600, 0.293_071_070_172_2];

/** Each base has the factors of further units. One without any is known, but cannot be converted. */
const FACTORS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  Pa: {
    bar: 1e5,
    cbar: 1e3,
    mbar: 100,
    atm: 101_325,
    "mm[Hg]": 133.322_387_415,
    "[in_i'Hg]": 3386.388_666_67,
    "inH₂O": 249.088_91,
    "[psi]": 6894.757_293_168,
  },
  L: {
    m3: 1000,
    "[gal_us]": GALLON_L,
    "fl. oz.": GALLON_L / 128,
    "[cft_i]": CUBIC_FOOT_L,
    CCF: 100 * CUBIC_FOOT_L,
    MCF: 1000 * CUBIC_FOOT_L,
  },
  s: { min: 60, h: 3600, d: 86_400 },
  m: { in: INCH_M, "[in_i]": INCH_M, "[ft_i]": 0.3048, yd: 0.9144, mi: 1609.344, nmi: 1852 },
  g: { oz: POUND_G / 16, lb: POUND_G, st: 14 * POUND_G },
  "V.A": { mVA: 1e-3 },
  W: { TW: 1e12, "BTU/h": BTU_WH },
  "W.h": {
    TWh: 1e12,
    ...prefixed("J", JOULE_WH),
    ...prefixed("cal", 4.184 * JOULE_WH),
    BTU: BTU_WH,
    therm: 1e5 * BTU_WH,
  },
  "[ppm]": { "[ppb]": 1e-3 },
  "g/m3": { "mg/L": 1 },
  "L/min": {
    "L/s": 60,
    "mL/s": 0.06,
    "L/h": 1 / 60,
    "m3/h": 1000 / 60,
    "m³/min": 1000,
    "m³/s": 60_000,
    "ft³/min": CUBIC_FOOT_L,
    "gal/min": GALLON_L,
    "[gal_us]/min": GALLON_L,
    "gal/h": GALLON_L / 60,
    "gal/d": GALLON_L / 1440,
  },
  "m/s": {
    "km/h": 1 / 3.6,
    mph: 0.447_04,
    "[mi_i]/h": 0.447_04,
    kn: 1852 / 3600,
    "ft/s": 0.3048,
    "in/s": INCH_M,
    "mm/s": 1e-3,
  },
  "mm/h": { "mm/d": 1 / 24, "in/h": 25.4, "in/d": 25.4 / 24 },
  "m²": {
    m2: 1,
    "mm²": 1e-6,
    "cm²": 1e-4,
    "km²": 1e6,
    ha: 1e4,
    "in²": INCH_M ** 2,
    "ft²": 0.3048 ** 2,
    "yd²": 0.9144 ** 2,
    "mi²": 1609.344 ** 2,
    ac: 4046.856_422_4,
  },
  "S/cm": { "mS/cm": 1e-3, "dS/m": 1e-3, "uS/cm": 1e-6 },
  Ohm: { kOhm: 1e3 },
  B: { ...sizes("B", 1), ...sizes("bit", 1 / 8), By: 1 },
  "B/s": { ...sizes("B/s", 1), ...sizes("bit/s", 1 / 8) },
  lx: { klx: 1e3 },
  "W/m2": {},
  "%": {},
  deg: {},
  rpm: {},
  "[pH]": {},
  dB: {},
  dBm: {},
  dBA: {},
};

const SCALES = new Map<string, Scale>([
  ...[
    ...PREFIXED.map((base) => [base, prefixed(base, 1)] as const),
    ...Object.entries(FACTORS).map(([base, factors]) => [base, { [base]: 1, ...factors }] as const),
  ].flatMap(([base, factors]) =>
    Object.entries(factors).map(([unit, factor]) => [unit, { base, factor }] as const),
  ),
  ["µV", { base: "V", factor: 1e-6 }],
  ["µg", { base: "g", factor: 1e-6 }],
  ["Cel", { base: "Cel", factor: 1 }],
  ["[degF]", { base: "Cel", factor: 1 / 1.8, offset: -32 }],
  ["K", { base: "Cel", factor: 1, offset: -273.15 }],
]);

/** No temperature that a site measures is lower. firmware/typescript/app/scale.ts has the same number. */
const KELVIN_MIN = 100;
/** More digits than any sensor has. */
const CONVERTED_DIGITS = 6;
/** Meters count these quantities, and a consumption is the small difference of two long numbers. */
const COUNTED = { bases: ["L", "W.h"], digits: 12 };

/** `written` is the unit as the device or its manual writes it. */
export function ucumOf(written: string): string {
  const unit = written.trim();
  return UCUM.get(unit) ?? unit;
}

/** Returns a unit as people write it. */
export function spellingOf(unit: string): string {
  return /[[.3]|^(Cel|deg)$/.test(unit) ? (SPELLINGS[unit]?.[0] ?? unit) : unit;
}

/** Returns the code of a unit that a person has typed, whether or not the table has it. */
export function typedUnitOf(typed: string): string {
  return TYPED.get(typed) ?? ucumOf(typed);
}

export function scaleOf(unit: string): Scale | undefined {
  return SCALES.get(unit) ?? SCALES.get(typedUnitOf(unit));
}

/** Returns whether so many kelvins are a difference of temperatures, such as a hysteresis. */
export function isKelvinDifference(kelvins: number): boolean {
  return kelvins < KELVIN_MIN;
}

/**
 * Returns undefined if the two units do not measure the same quantity, or if one is unknown. A difference of temperatures
 * is converted without the offset. For a value that somebody has set, host/model/temperatures.ts says whether it is one.
 */
export function converted(
  value: number,
  fromUnit: string,
  toUnit: string,
  isDifference: boolean = ucumOf(fromUnit) === "K" && isKelvinDifference(value),
): number | undefined {
  if (fromUnit === toUnit) return value;
  const [from, to] = [scaleOf(fromUnit), scaleOf(toUnit)];
  if (from === undefined || to === undefined || from.base !== to.base) return undefined;
  const exact = isDifference
    ? (value * from.factor) / to.factor
    : ((value + (from.offset ?? 0)) * from.factor) / to.factor - (to.offset ?? 0);
  // A meter has many digits, and a change of prefix must keep them.
  const isDecimal = Number.isInteger(rounded(Math.log10(from.factor / to.factor)));
  const digits = COUNTED.bases.includes(from.base) ? COUNTED.digits : CONVERTED_DIGITS;
  return isDecimal ? rounded(exact) : Number(exact.toPrecision(digits));
}

/** Removes the error that a calculation adds to a number's last digits. */
export function rounded(value: number): number {
  return Number(value.toPrecision(14));
}

function prefixed(unit: string, factor: number): Record<string, number> {
  return Object.fromEntries(
    Object.entries(PREFIXES).map(([prefix, times]) => [prefix + unit, times * factor]),
  );
}

function sizes(unit: string, bytes: number): Record<string, number> {
  const prefixes = {
    "": 1,
    k: 1e3,
    M: 1e6,
    G: 1e9,
    T: 1e12,
    Ki: 2 ** 10,
    Mi: 2 ** 20,
    Gi: 2 ** 30,
    Ti: 2 ** 40,
  };
  return Object.fromEntries(
    Object.entries(prefixes).map(([prefix, times]) => [prefix + unit, times * bytes]),
  );
}
