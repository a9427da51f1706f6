/** Reads the values that a LoRaWAN network server's codec has decoded, among them samples that come late. */
import { BELIEVED_FROM_MS } from "../../../../model/wall-clock.ts";
import { CLOCK_SLACK_MS } from "../message-time.ts";
import { fieldsOf, isRecord, type Json, leavesOf, numberOf } from "../payload.ts";
import { payloadTimeOf } from "../payload-time.ts";
import type { Measuring, Said, Stating } from "../said.ts";

/** The units of a normalized payload, from lib/payload.json in TheThingsNetwork/lorawan-devices. */
const NORMALIZED: ReadonlyMap<string, Measuring> = new Map([
  ["battery", { name: "battery-voltage", unit: "V" }],
  ["air.temperature", { unit: "Cel" }],
  ["air.relativeHumidity", { name: "air-humidity", unit: "%", class: "humidity" }],
  ["air.pressure", { unit: "hPa" }],
  ["air.co2", { unit: "ppm" }],
  ["air.lightIntensity", { name: "illuminance", unit: "lx" }],
  ["soil.depth", { unit: "cm" }],
  ["soil.moisture", { unit: "%", class: "moisture" }],
  ["soil.temperature", { unit: "Cel" }],
  ["soil.ec", { unit: "dS/m" }],
  ["soil.pH", { name: "soil-ph" }],
  ["soil.n", { name: "soil-nitrogen", unit: "ppm" }],
  ["soil.p", { name: "soil-phosphorus", unit: "ppm" }],
  ["soil.k", { name: "soil-potassium", unit: "ppm" }],
  ["wind.speed", { unit: "m/s" }],
  ["wind.direction", { unit: "°", kind: "angle" }],
  ["rain.intensity", { unit: "mm/h" }],
  ["rain.cumulative", { unit: "mm" }],
  ["water.temperature.current", { name: "water-temperature", unit: "Cel" }],
  ["water.temperature.min", { unit: "Cel" }],
  ["water.temperature.max", { unit: "Cel" }],
  ["water.temperature.avg", { unit: "Cel" }],
  ["metering.water.total", { name: "water-total", unit: "L", kind: "counter", class: "water" }],
  ["action.motion.count", { name: "motion-count" }],
  ["position.latitude", { unit: "°" }],
  ["position.longitude", { unit: "°" }],
]);
const NORMALIZED_STATES: ReadonlyMap<string, Stating> = new Map([
  ["water.leak", { name: "water-leak", class: "moisture" }],
  ["action.motion.detected", { name: "motion-detected", class: "motion" }],
  ["action.contactState", { name: "opening", class: "opening" }],
]);
const TIME_KEY = /^(?:time|time_?stamp|ts|date_?time)$/i;
/** The last word of a name whose text is a code, even if it has only digits. */
const CODE_NAME = /(?:^|[._-])(?:sn|serial|serial_?number|iccid|imei|imsi|eui|mac|id|version)$/i;
/** Many codecs round with toFixed(), which gives a text. That never has so many digits, or an exponent. */
const CODE_TEXT = /^(?:\d{12,}|\d+e\d+)$/i;
/** Some codecs put a percentage or millivolts where the normalized payload wants volts. */
const BATTERY_VOLTS_MAX = 5;
/** Dragino's sensors send 0x7FFF hundredths of a degree for a probe that is not connected. */
const NO_PROBE = 327.67;

type Fields = Readonly<Record<string, Json>>;

/** Values that were measured together. */
interface Sample {
  /** Its place in the payload, with a closing dot. */
  readonly path: string;
  readonly values: Fields;
  /** It is absent for the uplink's own time. */
  readonly timeMs?: number;
}

/** `key` is that of the values in the uplink, and `time` is the uplink's. */
export function readCodecValues(
  said: Said,
  values: Fields,
  { key, time }: { readonly key: string; readonly time: Json | undefined },
): void {
  const lists = Object.keys(values).filter((name) => isSamples(values[name]));
  const present = Object.fromEntries(Object.entries(values).filter(([name]) => !lists.includes(name)));
  const late = lists.flatMap((name) => samplesIn(said, values[name], { path: `${key}.${name}`, time }));
  const countOf = (some: readonly Fields[]): number => some.reduce((sum, one) => sum + leavesOf(one).size, 0);
  const listed = lists.flatMap((name) => values[name] ?? []).map((one) => withoutTime(fieldsOf(one)));
  said.untimed = countOf(listed) - countOf(late.map((one) => one.values));
  const samples: readonly Sample[] = [...late, { path: `${key}.`, values: present }];
  for (const { path: start, values: some, timeMs } of samples)
    for (const [name, value] of leavesOf(some)) {
      const [field, path] = [`${key}.${name}`, start + name];
      const about = { name, path, ...(timeMs && { timeMs }) };
      const stating = { ...about, isSettable: false, ...(timeMs && { isSample: true }) };
      if (isCode(name, value)) said.text(field, value, stating);
      else if (!isNoProbe(said, { field, ...about }, value) && !said.measure(field, value, about))
        said.state(field, value, stating);
    }
}

/** Reads the `normalized_payload` of The Things Stack. `time` is the uplink's. */
export function readNormalized(said: Said, normalized: Json | undefined, time: Json | undefined): void {
  const all = [normalized].flat().map(fieldsOf);
  const first = fieldsOf(all[0]?.air).location;
  // A second probe, such as one outdoors, has its location in its names.
  const probeOf = ({ air }: Fields): string => {
    const { location = first } = fieldsOf(air);
    return location === first ? "" : `${location} `;
  };
  // Otherwise, measurements of one time are from probes that only the decoded payload names.
  const isAmbiguous = new Set(all.map((one) => `${probeOf(one)}${one.time}`)).size < all.length;
  const samples: readonly Sample[] = all.some((one) => "time" in one)
    ? samplesIn(said, all, { path: "normalized_payload", time })
    : all.map((values) => ({ path: "", values }));
  for (const [timeMs, together] of Map.groupBy(samples, (one) => one.timeMs))
    readStates(said, together, timeMs);
  for (const { values, timeMs } of isAmbiguous ? [] : samples)
    for (const [path, value] of leavesOf(values)) {
      const meaning = NORMALIZED.get(path);
      if (meaning === undefined) continue;
      const probe = path.startsWith("air.") ? probeOf(values) : "";
      const about = { ...meaning, name: probe + (meaning.name ?? path), path, ...(timeMs && { timeMs }) };
      const field = `normalized ${probe}${path}`;
      if (isNoProbe(said, { field, ...about }, value)) continue;
      if (path === "battery" && Number(value) > BATTERY_VOLTS_MAX)
        said.ignore(path, "This is no cell's voltage.");
      else said.measure(field, value, about);
    }
}

/** Of several probes, one that has detected something counts. */
function readStates(said: Said, samples: readonly Sample[], timeMs: number | undefined): void {
  const leaves = samples.flatMap(({ values }) => [...leavesOf(values)]);
  for (const [path, meaning] of NORMALIZED_STATES) {
    const values = leaves.flatMap(([at, value]) => (at === path ? [value] : []));
    const value = values.find((one) => one === true || one === "open") ?? values[0];
    said.state(`normalized ${path}`, value, {
      ...meaning,
      path,
      isSettable: false,
      ...(timeMs && { timeMs, isSample: true }),
    });
  }
}

function isCode(name: string, value: Json): boolean {
  return (
    typeof value === "string" &&
    (CODE_TEXT.test(value) || (CODE_NAME.test(name) && numberOf(value) !== undefined))
  );
}

/** A schedule also lists objects with times, but those are times of day. */
function isSamples(list: Json | undefined): boolean {
  if (!Array.isArray(list) || !list.every(isRecord)) return false;
  return list.some(
    (one) => (timeKeyOf(one)?.toLowerCase() ?? "time") !== "time" || timeOf(one) !== undefined,
  );
}

/** Returns the samples from the oldest on. One whose time cannot be used must not pass for a present value. */
function samplesIn(
  said: Said,
  list: Json | undefined,
  { path, time }: { readonly path: string; readonly time: Json | undefined },
): Sample[] {
  const latestMs = (timeOf({ time: time ?? null }) ?? Number.POSITIVE_INFINITY) + CLOCK_SLACK_MS;
  const samples = (Array.isArray(list) ? list : []).map(fieldsOf).flatMap((one, at) => {
    const [key = "", timeMs = 0] = [timeKeyOf(one), timeOf(one)];
    if (timeMs < BELIEVED_FROM_MS.device || timeMs > latestMs) {
      said.ignore(`${path}.${at}`, "This sample has no valid time with a zone. Check the sensor's clock.");
      return [];
    }
    said.use(`${path}.${at}.${key}`, "This is the time of the values beside it.");
    return { path: `${path}.${at}.`, values: withoutTime(one), timeMs };
  });
  return samples.sort((a, b) => a.timeMs - b.timeMs);
}

function withoutTime(sample: Fields): Fields {
  const { [timeKeyOf(sample) ?? ""]: _, ...values } = sample;
  return values;
}

function timeKeyOf(sample: Fields): string | undefined {
  return Object.keys(sample).find((key) => TIME_KEY.test(key) && !isRecord(sample[key]));
}

function timeOf(sample: Fields): number | undefined {
  const value = sample[timeKeyOf(sample) ?? ""];
  const time = typeof value === "string" || typeof value === "number" ? payloadTimeOf(value) : undefined;
  return time?.hasZone ? time.ms : undefined;
}

function isNoProbe(
  said: Said,
  { field, name, path, timeMs }: Readonly<Record<"field" | "name" | "path", string>> & Pick<Sample, "timeMs">,
  value: Json,
): boolean {
  const isFailure = Number(value) === NO_PROBE && /temp/i.test(name);
  if (isFailure) said.ignore(path, "The sensor sends this number when its probe is not connected.");
  if (isFailure && timeMs === undefined) said.failedFields.push(field);
  return isFailure;
}
