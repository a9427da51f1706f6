/**
 * Points of InfluxDB's line protocol, as an HTTP listener publishes them. The bucket is the device. As in
 * InfluxDB, the measurement, the tags and the field together identify a series.
 */
import type { Decoder, DecoderContext } from "../decoder.ts";
import { fieldsOf, PATH_CHARS_MAX } from "../payload.ts";
import { payloadOf } from "../reading.ts";
import { Said } from "../said.ts";
import { filterOf, topicPattern } from "../topic-pattern.ts";

export function influx(layout: string): Decoder {
  const pattern = `${layout}/{measurement}`;
  const match = topicPattern(pattern);
  let context: DecoderContext | undefined;
  return {
    filters: [filterOf(pattern)],
    open: (given) => {
      context = given;
    },
    decode: (topic, payload) => {
      const device = match(topic)?.device;
      // A rule for the same points replaces the family.
      if (device === undefined || context?.isReadByOther(topic)) return undefined;
      const { measurement, tags, fields, time } = fieldsOf(payloadOf(payload));
      const sorted = Object.entries(fieldsOf(tags)).sort(([a], [b]) => (a < b ? -1 : 1));
      const series = JSON.stringify([measurement, ...sorted.flat()]);
      if (typeof measurement !== "string" || series.length > PATH_CHARS_MAX) return undefined;
      const words = sorted
        .map(([, word]) => word)
        .filter((word) => typeof word === "string" && word !== device);
      const said = new Said("influx", device, { mayBeResent: true });
      said.time("time", time);
      for (const path of ["measurement", "tags"]) said.use(path, "This is a part of the values' names.");
      for (const [key, value] of Object.entries(fieldsOf(fields))) {
        const name = [measurement, ...words, ...(key === "value" ? [] : [key])].join(" ");
        const about = { name, path: `fields.${key}`, ...(typeof time === "number" && { timeMs: time }) };
        if (typeof value === "number") said.measure(series + key, value, about);
        else said.state(series + key, value, { ...about, isSettable: false });
      }
      return said.decoded();
    },
  };
}
