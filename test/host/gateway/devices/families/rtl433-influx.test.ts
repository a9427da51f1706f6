/** What the messages of rtl_433, of LoRaWAN's network servers and of InfluxDB's line protocol say. */
import { expect, test } from "vitest";
import { influx } from "../../../../../host/gateway/devices/plain/families/influx.ts";
import { chirpStack, thingsStack } from "../../../../../host/gateway/devices/plain/families/lorawan.ts";
import { rtl433 } from "../../../../../host/gateway/devices/plain/families/rtl433.ts";
import { decodedBy, saidText } from "../../../../support/gateway/said-text.ts";
import { codeOf, fake } from "../../../../support/small-fakes.ts";

test.each<[object, string]>([
  [{ battery_ok: 0.5, battery_mV: 3000 }, "battery=50 % battery, battery-voltage=3 V"],
  [{ rain_in: 2, rain: 7 }, "rain=50.8 mm counter precipitation, rain_tips=7 counter"],
  [{ rain: 7 }, "rain=7 counter"],
  [
    { rain_rate_in_h: 1, wind_avg_mi_h: 10, wind_dir_deg: 90 },
    "rain_rate=25.4 mm/h, wind_avg=16.09344 km/h, wind_dir=90 deg angle",
  ],
  [
    { humidity: "40", pm10_ug_m3: 4, co2_ppm: 500, uv: 3 },
    "humidity=40 % humidity, pm10_ug_m3=4 ug/m3, co2_ppm=500 [ppm], uv=3",
  ],
  [{ button: 1, event: 0 }, "button=1, event=0, button!1"],
  [
    { leaking: 1, battery_low: 0, water: 2 },
    "leaking=1, battery_low=0, water=2, leaking:true moisture ro, battery_low:false battery ro",
  ],
  [{ code: "0012", state: "ON" }, 'code:"0012" ro, state:true ro'],
  [{ energy_kWh: 2 }, "energy=2 kW.h"],
  [{ energy_kWh: 2, model: "Efergy-Optical" }, "power=2 kW"],
])("rtl_433's %j", (fields, wanted) => {
  expect(saidText(decodedBy(rtl433([]), "t", { model: "M", rssi: -3, ...fields }))).toBe(wanted);
});

test("a radio sensor is named by its model, channel and id, and its frame leaves out how it was received", () => {
  const [said] = decodedBy(rtl433([]), "t", {
    time: "1800000000",
    model: "M",
    subtype: "",
    channel: 0,
    id: 7,
    snr: 9,
    uv: 1,
  });
  expect(said).toMatchObject({
    name: "M 0 7",
    time: { ms: 1.8e12 },
    frame: { content: '[["uv",1]]', repeatMs: 2000 },
  });
  expect(decodedBy(rtl433([]), "t", { id: 7 })).toEqual([]);
});

const ttn = (uplink: unknown, topic = "v3/app@ttn/devices/pot/up") =>
  decodedBy(thingsStack([]), topic, {
    end_device_ids: { device_id: "pot", application_ids: { application_id: "app" } },
    uplink_message: uplink,
  });

test("an uplink has its decoded values, its best reception, and last its counter", () => {
  const air = { air: { temperature: 20, other: 1 } };
  expect(
    saidText(
      ttn({
        f_cnt: 4,
        decoded_payload: { a: { t: "1.5" }, open: "yes!" },
        normalized_payload: [air],
        last_battery_percentage: { value: 90 },
        rx_metadata: [{ rssi: -90, snr: 1 }, { snr: 9 }, { rssi: -70, snr: 2 }],
      }),
    ),
  ).toBe(
    'air.temperature=20 Cel, battery-level=90 % battery, a.t=1.5, rssi=-70 dBm, snr=2 dB, frame-count=4, open:"yes!" ro',
  );
  expect([saidText(ttn({ normalized_payload: [air, air] })), ttn({})[0], ttn(undefined)]).toMatchObject([
    "frame-count=0, -frm_payload",
    { address: "app/pot", isNameShared: true, frame: { repeatMs: 60_000 } },
    [],
  ]);
  expect(codeOf(() => ttn({}, "v3/app/devices/pan/up"))).toBe("PAYLOAD_UNREADABLE");
});

test.each<[object, string]>([
  [{ object: { t: 1 }, fCnt: 2 }, "t=1, frame-count=2"],
  [{ rxInfo: [] }, "frame-count=0, -data"],
  [{ batteryLevel: 50 }, "battery-level=50 % battery"],
  [{ batteryLevel: 0, externalPowerSource: true }, ""],
  [{ batteryLevel: 0, batteryLevelUnavailable: true }, ""],
])("ChirpStack's event %j", (event, wanted) => {
  expect(
    saidText(decodedBy(chirpStack([]), "hook", { deviceInfo: { devEui: "0123456789abcdef" }, ...event })),
  ).toBe(wanted);
});

test("a point's series is its measurement, its sorted tags and its field", () => {
  const decoder = influx("influx/{device}");
  const point = {
    measurement: "air",
    tags: { room: "hall", host: "pi", floor: "1" },
    fields: { value: 1, max: 2, ok: true },
    time: 1.8e12,
  };
  const said = decodedBy(decoder, "influx/pi/air", point);
  expect([saidText(said), said[0]]).toMatchObject([
    "air 1 hall=1, air 1 hall max=2, air 1 hall ok:true ro",
    { mayBeResent: true, time: { ms: 1.8e12 }, readings: [{ timeMs: 1.8e12 }, {}] },
  ]);
  for (const measurement of [1, "x".repeat(512)])
    expect(decodedBy(decoder, "influx/pi/air", { ...point, measurement })).toEqual([]);
  decoder.open?.(fake({ isReadByOther: () => true }));
  expect(decodedBy(decoder, "influx/pi/air", point)).toEqual([]);
});
