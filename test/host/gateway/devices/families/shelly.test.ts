/** What each topic of a Shelly says, and what sets its states. */
import { expect, test, vi } from "vitest";
import { shelly } from "../../../../../host/gateway/devices/plain/families/shelly.ts";
import { queryOf, timerOf } from "../../../../../host/gateway/devices/plain/families/shelly-gen2.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { decodedBy, payloadBytes, saidText, sentFor } from "../../../../support/gateway/said-text.ts";
import { fake, range } from "../../../../support/small-fakes.ts";

const decoder = shelly(["{device}"]);

test.each<[string, unknown, string]>([
  ["online", "false", "offline"],
  ["announce", { fw_ver: "1.14" }, "version 1.14"],
  ["info", { uptime: 2, wifi_sta: { connected: true, rssi: -60 } }, "wifi-signal=-60 dBm, up 2000"],
  ["info", { wifi_sta: { connected: false, rssi: 0 } }, ""],
  ["temperature", "41.5", "temperature=41.5 Cel"],
  ["voltage", "230", "voltage=230 V"],
  ["overtemperature", "1", "overtemperature:true heat ro"],
  ["relay/0", "overpower", "relay/0:false rw"],
  ["light/0", "on", "light/0:true rw"],
  ["roller/0", "open", 'roller/0:"open" rw'],
  ["input/1", "0", "input/1:false ro"],
  [
    "input_event/0",
    { event: "S", event_cnt: 3 },
    'input-0-event:"S" ro, input-0-count:3 ro, input-0!S button',
  ],
  ["adc/0", "1.5", "adc/0=1.5 V"],
  ["ext_temperature/0", "21", "ext_temperature/0=21 Cel"],
  ["ext_temperature/0", "999", "-"],
  ["ext_humidity/0", "40", "ext_humidity/0=40 % humidity"],
  ["ext_humidity/0", "999", "-"],
  ["sensor/tilt", "-1", "-"],
  ["sensor/tilt", "5", "tilt=5 deg"],
  ["sensor/lux", "-1", "lux=-1 lx"],
  ["sensor/flood", "true", "flood:true moisture ro"],
  ["sensor/state", "open", "open:true door ro"],
  ["sensor/state", "close", "open:false door ro"],
  ["sensor/state", "ajar", "-"],
  ["sensor/gas", "mild", 'gas-alarm:true gas ro, gas:"mild" ro'],
  ["sensor/gas", "none", 'gas-alarm:false gas ro, gas:"none" ro'],
  ["sensor/gas", "test", 'gas:"test" ro'],
  ["relay/0/energy", "120000", "relay/0-energy=2 kW.h counter"],
  ["emeter/0/energy", "5", "-"],
  ["emeter/0/total", "2500", "emeter/0-energy=2.5 kW.h counter"],
  ["roller/0/pos", "-1", "-"],
  ["roller/0/pos", "30", "roller/0-position:30 rw"],
  [
    "color/0/status",
    { ison: true, mode: "color", gain: 7, brightness: 9 },
    "color/0:true rw, color/0.brightness:7 rw",
  ],
  [
    "color/0/status",
    { ison: false, mode: "white", gain: 7, brightness: 9 },
    "color/0:false rw, color/0.brightness:9 rw",
  ],
  ["color/0/other", { ison: false }, ""],
  [
    "status",
    { bat: 80, lux: 5, motion: true, vibration: false, tmp: { value: 68, units: "F" } },
    "battery=80 % battery, lux=5 lx, temperature=68 [degF], motion:true motion ro, vibration:false vibration ro",
  ],
  [
    "status",
    { bat: { value: 70 }, thermostats: [{ pos: 12, tmp: { value: 19 }, target_t: { value: 21 } }] },
    "battery=70 % battery, temperature=19 Cel, valve=12 %, target-temperature:21 rw",
  ],
  ["status", { tmp: { value: 999, is_valid: false } }, "-tmp"],
])("the first generation's %s with %j", (topic, payload, wanted) => {
  expect(saidText(decodedBy(decoder, `shellies/a/${topic}`, payload))).toBe(wanted);
});

test("a sensor's temperature is in the unit that its info names", () => {
  const own = shelly([]);
  const reading = () => decodedBy(own, "shellies/a/sensor/temperature", "70")[0]?.readings[0];
  decodedBy(own, "shellies/a/info", { tmp: { units: "K" } });
  expect(reading()).toMatchObject({ unit: "Cel", isUnitAssumed: true });
  decodedBy(own, "shellies/a/info", { tmp: { units: "F" } });
  expect([reading()?.unit, reading()?.isUnitAssumed]).toEqual(["[degF]", undefined]);
});

test.each<[string, unknown, string]>([
  ["wifi", { rssi: -50 }, "wifi-signal=-50 dBm"],
  ["sys", { uptime: 3 }, "uptime=3 s, up 3000"],
  ["devicepower:0", { battery: { percent: 80, V: 5.9 } }, "battery=80 % battery, battery-voltage=5.9 V"],
  ["bthomedevice:200", { battery: 60 }, "bthomedevice:200-battery=60 % battery"],
  [
    "switch:0",
    { output: true, apower: 9, aenergy: { total: 1500 }, temperature: { tC: 40 } },
    "switch:0-power=9 W, switch:0-energy=1.5 kW.h counter, switch:0-temperature=40 Cel, switch:0:true rw",
  ],
  ["em:0", { a_voltage: 230, total_act_power: 7, a_other: 1 }, "em:0-a-voltage=230 V, em:0-total-power=7 W"],
  ["cover:0", { state: "open", current_pos: 90 }, 'cover:0:"open" rw, cover:0-position:90 rw'],
  ["input:0", { state: true }, "input:0:true ro"],
  ["smoke:0", { alarm: false }, "smoke:0:false smoke ro"],
  ["number:200", { value: 4 }, "number:200=4"],
  ["boolean:200", { value: true }, "boolean:200:true ro"],
  ["number:200", { value: null }, "-number:200.value"],
  ["thermostat:0", { output: true, target_C: 21 }, "thermostat:0-target:21 Cel rw"],
  ["blutrv:200", { target_C: 21 }, "blutrv:200-target:21 Cel ro"],
])("a later generation's component %s with %j, by either way", (part, status, wanted) => {
  expect(saidText(decodedBy(decoder, `shelly1/status/${part}`, status))).toBe(wanted);
  expect(
    saidText(
      decodedBy(decoder, "shelly1/events/rpc", { method: "NotifyStatus", params: { [part]: status } }),
    ),
  ).toBe(wanted);
});

test("a notification has the time of its sending, and its events", () => {
  const params = {
    ts: 1_800_000_000,
    events: [{ component: "input:0", event: "push" }, { event: "x" }, { component: "sys", event: "sleep" }],
  };
  const said = decodedBy(decoder, "shelly1/events/rpc", { method: "NotifyEvent", params });
  expect([saidText(said), said[0]?.time]).toMatchObject([
    "input:0!push button, sys!sleep",
    { ms: 1.8e12, isOfSending: true },
  ]);
  expect(decodedBy(decoder, "shelly1/events/rpc", { method: "Other", params })[0]?.time).toBeUndefined();
  expect(
    ["init", "button"].map(
      (source) =>
        decodedBy(decoder, "shelly1/status/switch:0", { output: false, source })[0]?.states[0]?.isDefault,
    ),
  ).toEqual([true, undefined]);
});

const rpc = (method: string, params: object) =>
  `shelly1/rpc ${JSON.stringify({ id: 1, src: "tardigrade-set", method, params })}`;

test.each<[string, unknown, Value, string]>([
  ["shellies/a/relay/0", "on", false, "shellies/a/relay/0/command off"],
  ["shellies/a/roller/0/pos", "1", 30, "shellies/a/roller/0/command/pos 30"],
  ["shellies/a/color/0/status", { gain: 1 }, 30, 'shellies/a/color/0/set {"turn":"on","gain":30}'],
  ["shelly1/status/light:1", { brightness: 1 }, 30, rpc("Light.Set", { id: 1, brightness: 30 })],
  ["shelly1/status/rgb:0", { brightness: 1 }, 30, rpc("RGB.Set", { id: 0, brightness: 30 })],
  ["shelly1/status/cover:0", { state: "open", current_pos: 1 }, "closed", "shelly1/command/cover:0 close"],
  [
    "shelly1/status/thermostat:0",
    { target_C: 1 },
    20,
    rpc("Thermostat.SetConfig", { id: 0, config: { target_C: 20 } }),
  ],
])("the state of %s with %j is set to %j", (topic, payload, value, sent) => {
  expect(sentFor(decodedBy(decoder, topic, payload), value)).toEqual([sent]);
});

test("a relay has a timer in whole seconds, and a component can be asked for its status", () => {
  const on = { topic: "shelly1/command/switch:2", payload: "on" };
  const timed = timerOf(fake({ field: "switch:2.output" }))?.start(2001, on);
  expect(timed?.map(({ topic, payload }) => `${topic} ${payload}`)).toEqual([
    `${on.topic} on`,
    rpc("Switch.Set", { id: 2, on: true, toggle_after: 3 }),
  ]);
  expect(queryOf(fake({ field: "switch:2.output" }), on)).toEqual({ ...on, payload: "status_update" });
  expect([timerOf(fake({ field: "light:0.output" })), queryOf(fake({ field: "relay/0" }), on)]).toEqual([
    undefined,
    undefined,
  ]);
});

test("a device with a prefix of its own is known once a notification has named a Shelly", () => {
  const [own, identify] = [shelly(["{device}", "home/{device}"]), vi.fn()];
  own.open?.(fake({ identify }));
  const reads = () => ["pump/online", "home/fan/online"].map((topic) => own.reads?.(topic));
  expect([own.learn?.("pump/events/rpc", payloadBytes({ src: "other" }), true), reads()]).toEqual([
    false,
    [false, true],
  ]);
  for (const _ of range(2))
    expect(own.learn?.("pump/events/rpc", payloadBytes({ src: "shellyplus-1" }), true)).toBe(false);
  expect([reads(), identify.mock.calls]).toEqual([
    [true, true],
    [["shelly", [{ name: "pump", address: "shellyplus-1" }]]],
  ]);
});
