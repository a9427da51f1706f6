/**
 * The classes that a value can have. They are Home Assistant's device classes, because most firmware that
 * describes itself uses those. The units and kinds follow `components/sensor/const.py` of Home Assistant.
 */
import type { MetricKind } from "./device-model.ts";

export interface MetricClass {
  /** The units that Home Assistant accepts for the class, in its spelling. An empty one means no unit. */
  readonly units: readonly string[];
  /** The kinds that a metric of the class can have. The first is the usual one. */
  readonly kinds: readonly MetricKind[];
}

const LEVEL: readonly MetricKind[] = ["measurement"];
const METER: readonly MetricKind[] = ["counter", "total"];
const EITHER = [...LEVEL, ...METER];
const ENERGY = "J,kJ,MJ,GJ,mWh,Wh,kWh,MWh,GWh,TWh,cal,kcal,Mcal,Gcal";
const PRESSURE = "mPa,Pa,hPa,kPa,bar,cbar,mbar,mmHg,inHg,inH₂O,psi";
const SPEED = "Beaufort,ft/s,in/s,m/s,km/h,kn,mph,mm/s";
const RAINFALL = "in/d,in/h,mm/d,mm/h";
const VOLUME = "ft³,CCF,MCF,m³,L,mL,gal,fl. oz.";

/** Each row has the classes, their units and their kinds. */
const ROWS: readonly (readonly [string, string, (readonly MetricKind[])?])[] = [
  ["absolute_humidity", "g/m³,mg/m³"],
  ["apparent_power", "mVA,VA,kVA"],
  ["aqi,ph", ""],
  ["area", "m²,cm²,km²,mm²,in²,ft²,yd²,mi²,ac,ha", EITHER],
  ["atmospheric_pressure,pressure", PRESSURE],
  ["battery,humidity,moisture", "%"],
  ["blood_glucose_concentration", "mg/dL,mmol/L"],
  ["carbon_dioxide", "ppm"],
  ["carbon_monoxide", "ppm,mg/m³,µg/m³"],
  ["conductivity", "S/cm,mS/cm,µS/cm"],
  ["current", "A,mA"],
  ["data_rate", "bit/s,kbit/s,Mbit/s,Gbit/s,B/s,kB/s,MB/s,GB/s,KiB/s,MiB/s,GiB/s"],
  ["data_size", "bit,kbit,Mbit,Gbit,B,kB,MB,GB,TB,KiB,MiB,GiB,TiB", EITHER],
  ["distance", "mm,cm,m,km,in,ft,yd,mi,nmi", EITHER],
  ["duration", "d,h,min,s,ms", EITHER],
  ["energy", ENERGY, METER],
  ["energy_distance", "kWh/100km,Wh/km,mi/kWh,km/kWh"],
  ["energy_storage", ENERGY],
  ["frequency", "Hz,kHz,MHz,GHz"],
  ["gas", "ft³,CCF,MCF,m³,L", METER],
  ["illuminance", "lx"],
  ["irradiance", "W/m²"],
  ["nitrogen_dioxide,nitrogen_monoxide,nitrous_oxide,ozone,sulphur_dioxide,pm1,pm4,pm10,pm25", "µg/m³"],
  ["power", "mW,W,kW,MW,GW,TW"],
  ["power_factor", "%,"],
  ["precipitation", "mm,cm,in", EITHER],
  ["precipitation_intensity", RAINFALL],
  ["reactive_energy", "varh,kvarh", METER],
  ["reactive_power", "mvar,var,kvar"],
  ["signal_strength", "dB,dBm"],
  ["sound_pressure", "dB,dBA"],
  ["speed", `${SPEED},${RAINFALL}`],
  ["temperature", "°C,°F,K"],
  ["volatile_organic_compounds", "µg/m³,mg/m³"],
  ["volatile_organic_compounds_parts", "ppb,ppm"],
  ["voltage", "µV,mV,V,kV,MV"],
  ["volume", VOLUME, METER],
  ["volume_flow_rate", "m³/h,m³/min,m³/s,ft³/min,L/h,L/min,L/s,gal/h,gal/min,gal/d,mL/s"],
  ["volume_storage", VOLUME],
  ["water", "ft³,CCF,MCF,m³,L,gal", METER],
  ["weight", "µg,mg,g,kg,oz,lb,st", EITHER],
  ["wind_direction", "°", ["angle"]],
  ["wind_speed", SPEED],
];

export const METRIC_CLASSES: ReadonlyMap<string, MetricClass> = new Map(
  ROWS.flatMap(([names, units, kinds = LEVEL]) =>
    names.split(",").map((name) => [name, { units: units.split(","), kinds }] as const),
  ),
);

/** The classes of states that say what a sensor has detected. Nobody can set such a state. */
export const DETECTED_CLASSES: readonly string[] =
  "battery,carbon_monoxide,gas,moisture,motion,occupancy,presence,problem,safety,smoke,tamper,vibration".split(
    ",",
  );

/** The classes of states that are true or false. */
export const STATE_CLASSES: readonly string[] = [
  ...DETECTED_CLASSES,
  ..."battery_charging,cold,connectivity,door,garage_door,heat,light,lock,moving".split(","),
  ..."opening,plug,power,running,sound,update,window".split(","),
];

export const EVENT_CLASSES: readonly string[] = ["button", "doorbell", "motion"];
