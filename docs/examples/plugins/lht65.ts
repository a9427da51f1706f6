// Dragino's LHT65 behind The Things Stack or ChirpStack: eleven bytes, big-endian, on port 2.
//
//   0-1 battery, mV in 14 bits   2-3 temperature, 0.01 Cel   4-5 humidity, 0.1 %
//   6 kind of probe              7-8 its value
import { base64, Decoded, isoTime, jsonAt, Reader, textOf } from "tardigrade/plugin";

const DS18B20: u32 = 1;
const NO_PROBE: i32 = 0x7fff;
/** The gateway stores this temperature as a failed reading. */
const FAILED: f64 = -127;

export function decode(_topic: string, payload: Uint8Array): Decoded | null {
  const json = textOf(payload);
  const data = jsonAt(json, "uplink_message.frm_payload") || jsonAt(json, "data");
  const device = jsonAt(json, "end_device_ids.device_id") || jsonAt(json, "deviceInfo.devEui");
  if (data === null || device === null) return null;
  // Other ports have other layouts. Port 3 has stored readings, whose loss should be reported.
  const port = jsonAt(json, "uplink_message.f_port") || jsonAt(json, "fPort");
  if (port === null) return null;
  if (port == "3") return Decoded.refused("stored readings are not decoded");
  if (port != "2") return null;
  const time = jsonAt(json, "received_at") || jsonAt(json, "time");
  const reader = new Reader(base64(data));
  const decoded = new Decoded(device)
    .at(isoTime(time === null ? "" : time))
    .reading("battery-voltage", "mV", reader.u16() & 0x3fff)
    .reading("temperature", "Cel", <f64>reader.i16() / 100)
    .reading("humidity", "%", <f64>reader.u16() / 10);
  if ((reader.u8() & 0x7f) == DS18B20) {
    const probe = reader.i16();
    decoded.reading("probe-temperature", "Cel", probe == NO_PROBE ? FAILED : <f64>probe / 100);
  }
  return reader.isShort ? Decoded.refused("shorter than its eleven bytes") : decoded;
}
