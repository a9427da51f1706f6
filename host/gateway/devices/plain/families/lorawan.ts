/**
 * The uplinks of The Things Stack 3 and ChirpStack 4, after the network server's codec has decoded them.
 * Both write Protocol Buffers as JSON, which may leave out a field that is 0.
 *
 * Sources: https://www.thethingsindustries.com/docs/integrations/data-formats/, and
 * api/proto/integration/integration.proto in ChirpStack's repository.
 */
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Decoded, Decoder } from "../decoder.ts";
import { fieldsOf, isRecord, type Json, numberOf } from "../payload.ts";
import { payloadOf } from "../reading.ts";
import { Said } from "../said.ts";
import { readCodecValues, readNormalized } from "./lorawan-values.ts";

/** A device repeats an uplink that was not confirmed, with pauses for its duty cycle. */
const REPEAT_MS = 60_000;
const COUNTER = "frame-count";
const BATTERY = { unit: "%", class: "battery" };
const TTN_ID = /^[a-z0-9-]{1,36}$/;
type Fields = Readonly<Record<string, Json>>;
type UplinkKeys = Readonly<Record<"values" | "receptions" | "counter" | "bytes", string>>;

const TTN_KEYS = {
  values: "decoded_payload",
  receptions: "rx_metadata",
  counter: "f_cnt",
  bytes: "frm_payload",
};
const CHIRPSTACK_KEYS = { values: "object", receptions: "rxInfo", counter: "fCnt", bytes: "data" };

export function thingsStack(filters: readonly string[]): Decoder {
  return {
    filters,
    decode: (topic, payload) => {
      const { end_device_ids: ids, uplink_message: uplink, received_at: time } = fieldsOf(payloadOf(payload));
      const { device_id: name, application_ids: owner, dev_addr: session } = fieldsOf(ids);
      const { application_id: application } = fieldsOf(owner);
      if (!matches(name, TTN_ID) || !matches(application, TTN_ID)) return undefined;
      const address = `${application}/${name}`;
      const inTopic = /(?:^|\/)v3\/([^/@]+)(?:@[^/]*)?\/devices\/([^/]+)\/up$/.exec(topic);
      requireSame(inTopic?.slice(1).join("/"), address);
      if (!isRecord(uplink)) return [];
      const said = new Said("ttn", name, { address, isNameShared: true });
      said.time("received_at", time);
      readNormalized(said, uplink.normalized_payload, time);
      const { value: level } = fieldsOf(uplink.last_battery_percentage);
      said.measure("last_battery_percentage", level, { name: "battery-level", ...BATTERY });
      return readUplink(said, uplink, TTN_KEYS, { session, time });
    },
  };
}

export function chirpStack(filters: readonly string[]): Decoder {
  return {
    filters,
    decode: (topic, payload) => {
      const event = fieldsOf(payloadOf(payload));
      const { devEui: address, deviceName } = fieldsOf(event.deviceInfo);
      if (!matches(address, /^[0-9a-f]{16}$/)) return undefined;
      requireSame(/\/device\/([^/]+)\/event\//.exec(topic)?.[1], address);
      const name = matches(deviceName, /^.{1,100}$/) ? deviceName : address;
      const said = new Said("chirpstack", name, { address, isNameShared: true });
      said.time("time", event.time);
      // A webhook sends all kinds of events to one address, so only their fields tell them apart.
      if ("rxInfo" in event || "object" in event)
        return readUplink(said, event, CHIRPSTACK_KEYS, { session: event.devAddr, time: event.time });
      if (!("batteryLevel" in event) || event.externalPowerSource || event.batteryLevelUnavailable) return [];
      said.measure("batteryLevel", event.batteryLevel, { name: "battery-level", ...BATTERY });
      return said.decoded();
    },
  };
}

function readUplink(
  said: Said,
  uplink: Fields,
  keys: UplinkKeys,
  { session, time }: Readonly<Record<"session" | "time", Json | undefined>>,
): Decoded[] {
  readCodecValues(said, fieldsOf(uplink[keys.values]), { key: keys.values, time });
  if (!(keys.values in uplink))
    said.ignore(keys.bytes, "These bytes are not decoded. Give the device a codec in the network server.");
  const [best] = [uplink[keys.receptions]]
    .flat()
    .map(fieldsOf)
    .filter(({ rssi }) => typeof rssi === "number")
    .sort((a, b) => Number(b.rssi) - Number(a.rssi));
  said.measure("rssi", best?.rssi, { path: keys.receptions, unit: "dBm" });
  said.measure("snr", best?.snr, { path: keys.receptions, unit: "dB" });
  // The counter is stored last, so that it proves that the whole frame was stored.
  const count = numberOf(uplink[keys.counter]) ?? 0;
  said.measure(COUNTER, count, { path: keys.counter });
  const content = JSON.stringify([session, count, uplink[keys.bytes] ?? uplink[keys.values]]);
  const frame = { content, repeatMs: REPEAT_MS, counter: COUNTER };
  // A sensor sends its stored samples again whenever it is asked for them.
  return said
    .decoded()
    .map((one) => ({ ...one, frame, mayBeResent: one.readings.some(({ timeMs }) => timeMs) }));
}

function matches(value: Json | undefined, pattern: RegExp): value is string {
  return typeof value === "string" && pattern.test(value);
}

/** A log-in that has the topic of one device must not write as another. */
function requireSame(inTopic: string | undefined, inPayload: string): void {
  if (inTopic !== undefined && inTopic !== inPayload)
    throw new TardigradeError(
      "PAYLOAD_UNREADABLE",
      `is from ${inPayload}, but its topic names another device`,
    );
}
