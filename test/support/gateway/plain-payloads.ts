/**
 * Payloads as the families' manuals print them, with what the gateway makes of each: tested in
 * test/host/gateway/devices/plain-payloads.test.ts, and printed by `npm run generate` into
 * docs/reference/device-families.md.
 */
import type { Family } from "../../../host/model/family-names.ts";
import type { Value } from "../../../protocols/messages.generated.ts";

export interface Case {
  /** What sends it. */
  readonly of: string;
  readonly topic: string;
  readonly payload: unknown;
  /** Said before, such as what a bridge tells of its devices. */
  readonly before?: readonly (readonly [topic: string, payload: unknown])[];
  /** Metric to value and unit. */
  readonly metrics?: Readonly<Record<string, readonly [number, string]>>;
  readonly states?: Readonly<Record<string, Value>>;
  readonly presence?: "online" | "offline";
  /** State, a value, and what is published for it. */
  readonly set?: readonly (readonly [state: string, value: Value, topic: string, payload: string])[];
}

const PLUS = "shellyplus2pm-a8032ab12345";
const rpc = (params: object) => ({
  src: PLUS,
  dst: `${PLUS}/events`,
  method: "NotifyStatus",
  params: { ts: 1626935739.79, ...params },
});
const exposes = (name: string, ...list: readonly object[]) =>
  [
    "zigbee2mqtt/bridge/devices",
    [{ friendly_name: name, ieee_address: "0x00158d0001d82999", definition: { model: "X", exposes: list } }],
  ] as const;
const binary = (property: string, on: unknown, off: unknown, access = 7) => ({
  type: "binary",
  name: property,
  property,
  value_on: on,
  value_off: off,
  access,
});
const numeric = (property: string, unit: string | undefined, access = 1) => ({
  type: "numeric",
  name: property,
  property,
  access,
  ...(unit === undefined ? {} : { unit }),
});

export const PAYLOADS: Readonly<
  Record<
    Exclude<Family, "homeassistant">,
    { readonly name: string; readonly manual: string; readonly cases: readonly Case[] }
  >
> = {
  tasmota: {
    name: "Tasmota",
    manual: "https://tasmota.github.io/docs",
    cases: [
      { of: "last will", topic: "tele/lamp/LWT", payload: "Offline", presence: "offline" },
      {
        of: "state of a plug with two relays",
        topic: "tele/plug/STATE",
        payload: {
          Time: "2019-08-12T13:28:09",
          UptimeSec: 4209,
          Vcc: 3.43,
          POWER1: "ON",
          POWER2: "OFF",
          Wifi: { RSSI: 100, Signal: -43 },
        },
        metrics: { uptime: [4209, "s"], "supply-voltage": [3.43, "V"], "wifi-signal": [-43, "dBm"] },
        states: { power1: true, power2: false },
        set: [["power2", true, "cmnd/plug/POWER2", "ON"]],
      },
      {
        of: "a lamp",
        topic: "stat/lamp/RESULT",
        payload: { POWER: "ON", Dimmer: 46, Color: "5A3C1E", HSBColor: "30,67,35", CT: 327, White: 0 },
        states: { power: true, dimmer: 46, color: "5A3C1E", hsbcolor: "30,67,35", ct: 327, white: 0 },
        set: [
          ["power", false, "cmnd/lamp/POWER", "OFF"],
          ["dimmer", 1, "cmnd/lamp/Dimmer", "1"],
          ["hsbcolor", "120,100,50", "cmnd/lamp/HSBColor", "120,100,50"],
        ],
      },
      {
        of: "energy meter",
        topic: "tele/plug/SENSOR",
        payload: {
          Time: "2019-08-12T13:28:19",
          ENERGY: {
            TotalStartTime: "2018-11-23T15:33:47",
            Total: 3.185,
            Yesterday: 0.058,
            Today: 0.041,
            Period: 0,
            Power: 11,
            ApparentPower: 27,
            ReactivePower: 25,
            Factor: 0.41,
            Frequency: 50,
            Voltage: 234,
            Current: 0.117,
          },
        },
        metrics: {
          energy: [3.185, "kW.h"],
          "energy-yesterday": [0.058, "kW.h"],
          "energy-today": [0.041, "kW.h"],
          power: [11, "W"],
          "apparent-power": [27, "V.A"],
          "reactive-power": [25, "var"],
          "power-factor": [0.41, "1"],
          frequency: [50, "Hz"],
          voltage: [234, "V"],
          current: [0.117, "A"],
        },
      },
      {
        of: "energy meter of three phases",
        topic: "tele/meter/SENSOR",
        payload: {
          ENERGY: { Total: 12.5, Power: [23.5, 67.5, 0], Voltage: [229, 230, 231], ExportActive: 1.25 },
        },
        metrics: {
          energy: [12.5, "kW.h"],
          "power-1": [23.5, "W"],
          "power-2": [67.5, "W"],
          "power-3": [0, "W"],
          "voltage-1": [229, "V"],
          "voltage-2": [230, "V"],
          "voltage-3": [231, "V"],
          "energy-exported": [1.25, "kW.h"],
        },
      },
      {
        of: "AM2301 in Fahrenheit, BME280 in inches of mercury",
        topic: "tele/attic/SENSOR",
        payload: {
          AM2301: { Temperature: 61.3, Humidity: 43.6, DewPoint: 38.9 },
          BME280: { Pressure: 29.53 },
          PressureUnit: "inHg",
          TempUnit: "F",
        },
        metrics: {
          "am2301-temperature": [16.2778, "Cel"],
          "am2301-humidity": [43.6, "%"],
          "am2301-dew-point": [3.83333, "Cel"],
          "bme280-pressure": [1000, "hPa"],
        },
      },
      {
        of: "two DS18B20, one unplugged",
        topic: "tele/boiler/SENSOR",
        payload:
          '{"DS18B20-1":{"Id":"01131B123456","Temperature":20.6},"DS18B20-2":{"Id":"000008C8","Temperature":nan},"TempUnit":"C"}',
        metrics: { "ds18b20-1-temperature": [20.6, "Cel"] },
      },
      {
        of: "air, dust and light",
        topic: "tele/air/SENSOR",
        payload: {
          MHZ19B: { Model: "B", CarbonDioxide: 650, Temperature: 22 },
          CCS811: { eCO2: 405, TVOC: 0 },
          SDS0X1: { "PM2.5": 6.1, PM10: 11.4 },
          BH1750: { Illuminance: 76 },
          TempUnit: "C",
        },
        metrics: {
          "mhz19b-carbon-dioxide": [650, "[ppm]"],
          "mhz19b-temperature": [22, "Cel"],
          "ccs811-eco2": [405, "[ppm]"],
          "ccs811-tvoc": [0, "[ppb]"],
          "sds0x1-pm2-5": [6.1, "ug/m3"],
          "sds0x1-pm10": [11.4, "ug/m3"],
          "bh1750-illuminance": [76, "lx"],
        },
      },
      {
        of: "counter, analog input, distance, a contact",
        topic: "tele/tank/SENSOR",
        payload: { COUNTER: { C1: 8 }, ANALOG: { A0: 1023 }, SR04: { Distance: 32.4 }, Switch1: "OFF" },
        metrics: { "counter-c1": [8, ""], "analog-a0": [1023, ""], "sr04-distance": [32.4, "cm"] },
        states: { switch1: false },
      },
      {
        of: "lightning, gas resistance, and a smart meter's script, which declares no units",
        topic: "tele/roof/SENSOR",
        payload: { AS3935: { Distance: 12, Energy: 58622 }, BME680: { Gas: 91.5 }, SML: { Gas: 1204.5 } },
        metrics: {
          "as3935-distance": [12, "km"],
          "as3935-energy": [58622, ""],
          "bme680-gas": [91.5, "kOhm"],
          "sml-gas": [1204.5, ""],
        },
      },
      {
        of: "anemometer",
        topic: "tele/mast/SENSOR",
        payload: { TX23: { Speed: { Act: 4.1 }, Dir: { Deg: 247.5 } }, SpeedUnit: "m/s" },
        metrics: { "tx23-speed-act": [4.1, "m/s"], "tx23-dir-deg": [247.5, "deg"] },
      },
      {
        of: "blinds",
        topic: "tele/blind/SENSOR",
        payload: { Shutter1: { Position: 50, Direction: 0, Target: 50, Tilt: 0 } },
        states: { shutter1: 50, "shutter1-tilt": 0 },
        set: [["shutter1", 100, "cmnd/blind/ShutterPosition1", "100"]],
      },
    ],
  },
  shelly: {
    name: "Shelly",
    manual: "https://shelly-api-docs.shelly.cloud",
    cases: [
      {
        of: "Gen1: last will",
        topic: "shellies/shelly1pm-68C63AFB6B3A/online",
        payload: "false",
        presence: "offline",
      },
      {
        of: "Gen1: relay",
        topic: "shellies/shelly1pm-68C63AFB6B3A/relay/0",
        payload: "on",
        states: { "relay-0": true },
        set: [["relay-0", false, "shellies/shelly1pm-68C63AFB6B3A/relay/0/command", "off"]],
      },
      {
        of: "Gen1: relay's power",
        topic: "shellies/shelly1pm-68C63AFB6B3A/relay/0/power",
        payload: "12.75",
        metrics: { "relay-0-power": [12.75, "W"] },
      },
      {
        of: "Gen1: relay's energy, in watt-minutes",
        topic: "shellies/shelly1pm-68C63AFB6B3A/relay/0/energy",
        payload: "60000",
        metrics: { "relay-0-energy": [1, "kW.h"] },
      },
      {
        of: "Gen1: meter's total, in watt-hours",
        topic: "shellies/shellyem3-485519D6A4B1/emeter/2/total",
        payload: "1234.5",
        metrics: { "emeter-2-energy": [1.2345, "kW.h"] },
      },
      {
        of: "Gen1: meter's power factor",
        topic: "shellies/shellyem3-485519D6A4B1/emeter/2/pf",
        payload: "0.87",
        metrics: { "emeter-2-power-factor": [0.87, "1"] },
      },
      {
        of: "Gen1: roller",
        topic: "shellies/shellyswitch25-98CDAC0D5A2E/roller/0",
        payload: "stop",
        states: { "roller-0": "stop" },
        set: [["roller-0", "open", "shellies/shellyswitch25-98CDAC0D5A2E/roller/0/command", "open"]],
      },
      {
        of: "Gen1: roller's place",
        topic: "shellies/shellyswitch25-98CDAC0D5A2E/roller/0/pos",
        payload: "1",
        states: { "roller-0-position": 1 },
        set: [["roller-0-position", 60, "shellies/shellyswitch25-98CDAC0D5A2E/roller/0/command/pos", "60"]],
      },
      {
        of: "Gen1: dimmer",
        topic: "shellies/shellydimmer2-D0E7E6/light/0/status",
        payload: { ison: true, mode: "white", brightness: 49 },
        states: { "light-0": true, "light-0-brightness": 49 },
        set: [
          [
            "light-0-brightness",
            80,
            "shellies/shellydimmer2-D0E7E6/light/0/set",
            '{"turn":"on","brightness":80}',
          ],
        ],
      },
      {
        of: "Gen1: color lamp",
        topic: "shellies/shellyrgbw2-D0E7E6/color/0/status",
        payload: { ison: true, mode: "color", gain: 30 },
        states: { "color-0": true, "color-0-brightness": 30 },
        set: [
          ["color-0-brightness", 80, "shellies/shellyrgbw2-D0E7E6/color/0/set", '{"turn":"on","gain":80}'],
        ],
      },
      {
        of: "Gen1: Wi-Fi signal",
        topic: "shellies/shelly1-8CAAB5/info",
        payload: { wifi_sta: { connected: true, ssid: "Barn", rssi: -59 } },
        metrics: { "wifi-signal": [-59, "dBm"] },
      },
      {
        of: "Gen1: motion",
        topic: "shellies/shellymotionsensor-60A423/status",
        payload: { motion: true, vibration: false, lux: 52, bat: 87 },
        metrics: { battery: [87, "%"], lux: [52, "lx"] },
        states: { motion: true, vibration: false },
      },
      {
        of: "Gen1: temperature. Until the topic `info` has first named the unit, it goes to `temperature-without-unit`",
        before: [["shellies/shellyht-1A2B3C/info", { tmp: { units: "C" } }]],
        topic: "shellies/shellyht-1A2B3C/sensor/temperature",
        payload: "21.5",
        metrics: { temperature: [21.5, "Cel"] },
      },
      {
        of: "Gen1: input",
        topic: "shellies/shellyix3-2CF432/input/1",
        payload: "1",
        states: { "input-1": true },
      },
      {
        of: "Gen1: humidity",
        topic: "shellies/shellyht-1A2B3C/sensor/humidity",
        payload: "48.5",
        metrics: { humidity: [48.5, "%"] },
      },
      {
        of: "Gen1: water",
        topic: "shellies/shellyflood-AB12CD/sensor/flood",
        payload: "true",
        states: { flood: true },
      },
      {
        of: "Gen1: door",
        topic: "shellies/shellydw2-AB12CD/sensor/state",
        payload: "close",
        states: { open: false },
      },
      {
        of: "Gen1: light in lux",
        topic: "shellies/shellydw2-AB12CD/sensor/lux",
        payload: "120",
        metrics: { lux: [120, "lx"] },
      },
      {
        of: "Gen1: radiator valve",
        topic: "shellies/shellytrv-8CF681/status",
        payload: {
          thermostats: [
            {
              pos: 12.5,
              target_t: { enabled: true, value: 21, units: "C" },
              tmp: { value: 19.4, units: "C", is_valid: true },
            },
          ],
          bat: { value: 99, voltage: 4.1 },
        },
        metrics: { battery: [99, "%"], temperature: [19.4, "Cel"], valve: [12.5, "%"] },
        states: { "target-temperature": 21 },
        set: [["target-temperature", 18, "shellies/shellytrv-8CF681/thermostat/0/command/target_t", "18"]],
      },
      { of: "Gen2 and later: last will", topic: `${PLUS}/online`, payload: "false", presence: "offline" },
      {
        of: "Gen2 and later: a switch, as it tells by default",
        topic: `${PLUS}/events/rpc`,
        payload: rpc({
          "switch:1": {
            id: 1,
            output: true,
            apower: 8.9,
            voltage: 237.5,
            current: 0.052,
            pf: 0.7,
            freq: 50,
            aenergy: { total: 6532.1 },
            temperature: { tC: 23.5, tF: 74.4 },
          },
        }),
        metrics: {
          "switch-1-power": [8.9, "W"],
          "switch-1-voltage": [237.5, "V"],
          "switch-1-current": [0.052, "A"],
          "switch-1-power-factor": [0.7, "1"],
          "switch-1-frequency": [50, "Hz"],
          "switch-1-energy": [6.5321, "kW.h"],
          "switch-1-temperature": [23.5, "Cel"],
        },
        states: { "switch-1": true },
        set: [["switch-1", false, `${PLUS}/command/switch:1`, "off"]],
      },
      {
        of: "Gen2 and later: cover",
        topic: `${PLUS}/status/cover:0`,
        payload: { id: 0, source: "MQTT", state: "open", apower: 0, current_pos: 1 },
        metrics: { "cover-0-power": [0, "W"] },
        states: { "cover-0": "open", "cover-0-position": 1 },
        set: [
          ["cover-0", "closed", `${PLUS}/command/cover:0`, "close"],
          ["cover-0", "close", `${PLUS}/command/cover:0`, "close"],
          [
            "cover-0-position",
            40,
            `${PLUS}/rpc`,
            '{"id":1,"src":"tardigrade-set","method":"Cover.GoToPosition","params":{"id":0,"pos":40}}',
          ],
        ],
      },
      {
        of: "Gen2 and later: light",
        topic: "shellyprodm1pm-34987a/status/light:0",
        payload: { id: 0, output: false, brightness: 50 },
        states: { "light-0": false, "light-0-brightness": 50 },
        set: [
          [
            "light-0-brightness",
            10,
            "shellyprodm1pm-34987a/rpc",
            '{"id":1,"src":"tardigrade-set","method":"Light.Set","params":{"id":0,"brightness":10}}',
          ],
        ],
      },
      {
        of: "Gen2 and later: thermostat",
        topic: "shellywall-0008/status/thermostat:0",
        payload: { id: 0, target_C: 21, current_C: 19.5 },
        metrics: { "thermostat-0-temperature": [19.5, "Cel"] },
        states: { "thermostat-0-target": 21 },
        set: [
          [
            "thermostat-0-target",
            18,
            "shellywall-0008/rpc",
            '{"id":1,"src":"tardigrade-set","method":"Thermostat.SetConfig","params":{"id":0,"config":{"target_C":18}}}',
          ],
        ],
      },
      {
        of: "Pro 3EM: three phases",
        topic: "shellypro3em-0cb815/status/em:0",
        payload: {
          id: 0,
          a_current: 4.029,
          a_voltage: 236.1,
          a_act_power: 951.2,
          a_aprt_power: 951.9,
          a_pf: 1,
          a_freq: 50,
          n_current: null,
          total_current: 11.116,
          total_act_power: 2484.782,
        },
        metrics: {
          "em-0-a-current": [4.029, "A"],
          "em-0-a-voltage": [236.1, "V"],
          "em-0-a-power": [951.2, "W"],
          "em-0-a-apparent-power": [951.9, "V.A"],
          "em-0-a-power-factor": [1, "1"],
          "em-0-a-frequency": [50, "Hz"],
          "em-0-total-current": [11.116, "A"],
          "em-0-total-power": [2484.782, "W"],
        },
      },
      {
        of: "Pro 3EM: energy",
        topic: "shellypro3em-0cb815/status/emdata:0",
        payload: { id: 0, a_total_act_energy: 1500, total_act: 4500, total_act_ret: 250 },
        metrics: {
          "emdata-0-a-energy": [1.5, "kW.h"],
          "emdata-0-energy": [4.5, "kW.h"],
          "emdata-0-energy-returned": [0.25, "kW.h"],
        },
      },
      {
        of: "H&T: temperature",
        topic: "shellyplusht-c049ef/status/temperature:0",
        payload: { id: 0, tC: 22.9, tF: 73.2 },
        metrics: { "temperature-0": [22.9, "Cel"] },
      },
      {
        of: "H&T: battery",
        topic: "shellyplusht-c049ef/status/devicepower:0",
        payload: { id: 0, battery: { V: 5.15, percent: 72 }, external: { present: false } },
        metrics: { battery: [72, "%"], "battery-voltage": [5.15, "V"] },
      },
      {
        of: "smoke",
        topic: "shellyplussmoke-b0b21c/status/smoke:0",
        payload: { id: 0, alarm: true, mute: false },
        states: { "smoke-0": true },
      },
    ],
  },
  esphome: {
    name: "ESPHome",
    manual: "https://esphome.io/components/mqtt",
    cases: [
      { of: "birth", topic: "livingroom/status", payload: "online", presence: "online" },
      {
        of: "sensor without a discovery message, which has no unit",
        topic: "livingroom/sensor/bme280_temperature/state",
        payload: "21.7",
        metrics: { "bme280-temperature": [21.7, ""] },
      },
      {
        of: "sensor, its unit as Home Assistant is told",
        before: [
          [
            "homeassistant/sensor/livingroom/soil/config",
            {
              dev_cla: "moisture",
              unit_of_meas: "µS/cm",
              name: "Soil",
              stat_t: "livingroom/sensor/soil/state",
            },
          ],
        ],
        topic: "livingroom/sensor/soil/state",
        payload: "310",
        metrics: { soil: [310, "uS/cm"] },
      },
      {
        of: "binary sensor",
        topic: "livingroom/binary_sensor/motion/state",
        payload: "ON",
        states: { motion: true },
      },
      {
        of: "switch",
        topic: "livingroom/switch/floor_fan/state",
        payload: "OFF",
        states: { "floor-fan": false },
        set: [["floor-fan", true, "livingroom/switch/floor_fan/command", "ON"]],
      },
      {
        of: "number",
        topic: "boiler/number/target/state",
        payload: "1",
        states: { target: 1 },
        set: [["target", 5, "boiler/number/target/command", "5"]],
      },
      {
        of: "select",
        topic: "boiler/select/mode/state",
        payload: "Eco",
        states: { mode: "Eco" },
        set: [["mode", "Comfort", "boiler/select/mode/command", "Comfort"]],
      },
      {
        of: "light",
        topic: "livingroom/light/lamp/state",
        payload: { state: "ON", brightness: 155, color_mode: "brightness" },
        states: { lamp: true, "lamp-level": 155 },
        set: [
          ["lamp", false, "livingroom/light/lamp/command", '{"state":"OFF"}'],
          ["lamp-level", 80, "livingroom/light/lamp/command", '{"state":"ON","brightness":80}'],
        ],
      },
      {
        of: "fan's speed",
        topic: "livingroom/fan/ceiling/speed_level/state",
        payload: "2",
        states: { "ceiling-speed-level": 2 },
        set: [["ceiling-speed-level", 3, "livingroom/fan/ceiling/speed_level/command", "3"]],
      },
      {
        of: "cover",
        topic: "livingroom/cover/blind/state",
        payload: "open",
        states: { blind: "open" },
        set: [
          ["blind", "CLOSE", "livingroom/cover/blind/command", "CLOSE"],
          ["blind", "closed", "livingroom/cover/blind/command", "CLOSE"],
        ],
      },
      {
        of: "cover's place",
        topic: "livingroom/cover/blind/position/state",
        payload: "75",
        states: { "blind-position": 75 },
        set: [["blind-position", 0, "livingroom/cover/blind/position/command", "0"]],
      },
      {
        of: "lock",
        topic: "hall/lock/door/state",
        payload: "LOCKED",
        states: { door: true },
        set: [["door", false, "hall/lock/door/command", "UNLOCK"]],
      },
      {
        of: "climate: wanted",
        topic: "hall/climate/heater/target_temperature/state",
        payload: "21.5",
        states: { "heater-target-temp": 21.5 },
        set: [["heater-target-temp", 19, "hall/climate/heater/target_temperature/command", "19"]],
      },
      {
        of: "climate: measured",
        topic: "hall/climate/heater/current_temperature/state",
        payload: "20.1",
        metrics: { "heater-current-temp": [20.1, "Cel"] },
      },
    ],
  },
  zigbee2mqtt: {
    name: "Zigbee2MQTT",
    manual: "https://www.zigbee2mqtt.io/guide/usage/mqtt_topics_and_messages.html",
    cases: [
      {
        of: "availability",
        topic: "zigbee2mqtt/plug/availability",
        payload: { state: "offline" },
        presence: "offline",
      },
      {
        of: "climate sensor",
        before: [exposes("bath", numeric("pressure", "hPa"), numeric("voltage", "mV"))],
        topic: "zigbee2mqtt/bath",
        payload: {
          temperature: 27.34,
          humidity: 44.72,
          pressure: 993,
          battery: 100,
          voltage: 2995,
          linkquality: 96,
        },
        metrics: {
          temperature: [27.34, "Cel"],
          humidity: [44.72, "%"],
          pressure: [993, "hPa"],
          battery: [100, "%"],
          voltage: [2995, "mV"],
          "link-quality": [96, "1"],
        },
      },
      {
        of: "button",
        topic: "zigbee2mqtt/button",
        payload: { action: "single" },
        states: { action: "single" },
      },
      {
        of: "motion, door, water, smoke",
        topic: "zigbee2mqtt/alarm",
        payload: { occupancy: true, contact: false, water_leak: false, smoke: false, tamper: false },
        states: { occupancy: true, contact: false, "water-leak": false, smoke: false, tamper: false },
      },
      {
        of: "lamp",
        before: [
          exposes("lamp", {
            type: "light",
            features: [
              binary("state", "ON", "OFF"),
              numeric("brightness", undefined, 7),
              numeric("color_temp", "mired", 7),
              {
                type: "composite",
                name: "color_xy",
                property: "color",
                features: [numeric("x", undefined, 7), numeric("y", undefined, 7)],
              },
            ],
          }),
        ],
        topic: "zigbee2mqtt/lamp",
        payload: { state: "ON", brightness: 1, color_temp: 325, color: { x: 0.4576, y: 0.41 } },
        metrics: { "color-x": [0.4576, ""], "color-y": [0.41, ""] },
        states: { state: true, brightness: 1, "color-temp": 325 },
        set: [
          ["state", false, "zigbee2mqtt/lamp/set", '{"state":"OFF"}'],
          ["color-temp", 250, "zigbee2mqtt/lamp/set", '{"color_temp":250}'],
        ],
      },
      {
        of: "wall switch with two keys",
        topic: "zigbee2mqtt/hall/wall switch",
        payload: { state_left: "ON", state_right: "OFF" },
        states: { "state-left": true, "state-right": false },
        set: [["state-right", true, "zigbee2mqtt/hall/wall switch/set", '{"state_right":"ON"}']],
      },
      {
        of: "plug that measures",
        before: [
          exposes(
            "plug",
            { type: "switch", features: [binary("state", "ON", "OFF")] },
            numeric("power", "W", 5),
            numeric("voltage", "V", 5),
            numeric("energy", "kWh"),
            binary("child_lock", "LOCK", "UNLOCK"),
          ),
        ],
        topic: "zigbee2mqtt/plug",
        payload: {
          state: "OFF",
          power: 12.1,
          voltage: 231,
          energy: 43.27,
          child_lock: "LOCK",
          update: { state: "idle", installed_version: 192 },
        },
        metrics: { power: [12.1, "W"], voltage: [231, "V"], energy: [43.27, "kW.h"] },
        states: { state: false, "child-lock": true },
        set: [["child-lock", false, "zigbee2mqtt/plug/set", '{"child_lock":"UNLOCK"}']],
      },
      {
        of: "radiator valve",
        before: [
          exposes("valve", {
            type: "climate",
            features: [
              numeric("occupied_heating_setpoint", "°C", 7),
              numeric("local_temperature", "°C", 5),
              {
                type: "enum",
                name: "system_mode",
                property: "system_mode",
                values: ["off", "auto", "heat"],
                access: 7,
              },
            ],
          }),
        ],
        topic: "zigbee2mqtt/valve",
        payload: { occupied_heating_setpoint: 21, local_temperature: 19.5, system_mode: "off" },
        metrics: { "local-temperature": [19.5, "Cel"] },
        states: { "occupied-heating-set": 21, "system-mode": "off" },
        set: [["system-mode", "heat", "zigbee2mqtt/valve/set", '{"system_mode":"heat"}']],
      },
      {
        of: "blind",
        topic: "zigbee2mqtt/blind",
        payload: { state: "OPEN", position: 100 },
        states: { state: "OPEN", position: 100 },
        set: [["position", 30, "zigbee2mqtt/blind/set", '{"position":30}']],
      },
    ],
  },
  homie: {
    name: "Homie",
    manual: "https://homieiot.github.io",
    cases: [
      { of: "4: life cycle", topic: "homie/super-car/$state", payload: "lost", presence: "offline" },
      {
        of: "4: a number",
        before: [["homie/super-car/engine/temperature/$unit", "°F"]],
        topic: "homie/super-car/engine/temperature",
        payload: "70.7",
        metrics: { "engine-temperature": [21.5, "Cel"] },
      },
      {
        of: "4: settable",
        before: [
          ["homie/kitchen/light/power/$datatype", "boolean"],
          ["homie/kitchen/light/power/$settable", "true"],
        ],
        topic: "homie/kitchen/light/power",
        payload: "true",
        states: { "light-power": true },
        set: [["light-power", false, "homie/kitchen/light/power/set", "false"]],
      },
      {
        of: "5: described in one document",
        before: [
          [
            "homie/5/pool/$description",
            {
              homie: "5.0",
              version: 7,
              nodes: {
                pump: {
                  properties: {
                    speed: { datatype: "integer", settable: true },
                    flow: { datatype: "float", unit: "m³/h" },
                  },
                },
              },
            },
          ],
        ],
        topic: "homie/5/pool/pump/speed",
        payload: "1",
        states: { "pump-speed": 1 },
        set: [["pump-speed", 3, "homie/5/pool/pump/speed/set", "3"]],
      },
    ],
  },
  ttn: {
    name: "The Things Stack",
    manual: "https://www.thethingsindustries.com/docs/integrations/data-formats/",
    cases: [
      {
        of: "uplink with a decoded and a normalized payload",
        topic: "v3/farm@ttn/devices/barn/up",
        payload: {
          end_device_ids: { device_id: "barn", application_ids: { application_id: "farm" } },
          uplink_message: {
            f_cnt: 41,
            decoded_payload: { TempC: "18.25", door: "open" },
            normalized_payload: [{ air: { temperature: 18.25 } }],
            rx_metadata: [
              { rssi: -110, snr: -3 },
              { rssi: -82, snr: 7.5 },
            ],
            last_battery_percentage: { value: 90 },
          },
        },
        metrics: {
          tempc: [18.25, ""],
          "air-temperature": [18.25, "Cel"],
          "battery-level": [90, "%"],
          rssi: [-82, "dBm"],
          snr: [7.5, "dB"],
          "frame-count": [41, ""],
        },
        states: { door: true },
      },
    ],
  },
  chirpstack: {
    name: "ChirpStack",
    manual: "https://github.com/chirpstack/chirpstack/blob/master/api/proto/integration/integration.proto",
    cases: [
      {
        of: "first uplink of a session",
        topic: "application/7c1e/device/a84041000181c0de/event/up",
        payload: {
          deviceInfo: { deviceName: "Tank", devEui: "a84041000181c0de" },
          object: { level: 1.4, leak: false },
          rxInfo: [{ rssi: -97, snr: 4 }],
        },
        metrics: { level: [1.4, ""], rssi: [-97, "dBm"], snr: [4, "dB"], "frame-count": [0, ""] },
        states: { leak: false },
      },
      {
        of: "status, by a webhook",
        topic: "chirpstack/webhook",
        payload: { deviceInfo: { deviceName: "Tank", devEui: "a84041000181c0de" }, batteryLevel: 75.5 },
        metrics: { "battery-level": [75.5, "%"] },
      },
    ],
  },
  influx: {
    name: "InfluxDB clients",
    manual: "../guides/http-readings.md",
    cases: [
      {
        of: "point in the bucket boiler",
        topic: "influx/boiler/water",
        payload: {
          measurement: "water",
          tags: { host: "boiler", pipe: "flow" },
          fields: { temp: 61.5, pump: true },
        },
        metrics: { "water-flow-temp": [61.5, ""] },
        states: { "water-flow-pump": true },
      },
    ],
  },
  rtl433: {
    name: "rtl_433",
    manual: "https://github.com/merbanan/rtl_433/blob/master/docs/DATA_FORMAT.md",
    cases: [
      {
        of: "thermometer",
        topic: "rtl_433/attic/events",
        payload: {
          time: "2026-05-01 08:00:00",
          model: "Acurite-Tower",
          id: 11524,
          channel: "A",
          battery_ok: 1,
          temperature_F: 70.7,
          humidity: 41,
          mic: "CHECKSUM",
        },
        metrics: { battery: [100, "%"], temperature: [21.5, "Cel"], humidity: [41, "%"] },
      },
      {
        of: "weather station",
        topic: "rtl_433/attic/events",
        payload: {
          time: "2026-05-01 08:00:00",
          model: "Fineoffset-WH65B",
          id: 105,
          temperature_C: 12.1,
          wind_dir_deg: 230,
          wind_avg_m_s: 2.4,
          wind_max_mi_h: 10,
          rain_in: 2,
          rain_rate_mm_h: 0.5,
          pressure_hPa: 1013.2,
        },
        metrics: {
          temperature: [12.1, "Cel"],
          "wind-dir": [230, "deg"],
          "wind-avg": [2.4, "m/s"],
          "wind-max": [16.09344, "km/h"],
          rain: [50.8, "mm"],
          "rain-rate": [0.5, "mm/h"],
          pressure: [1013.2, "hPa"],
        },
      },
      {
        of: "door contact",
        topic: "rtl_433/attic/events",
        payload: { model: "GE-Door", id: "ab12cd", battery_ok: 0, state: "open", tamper: 0 },
        metrics: { battery: [0, "%"], tamper: [0, ""] },
        states: { state: true },
      },
    ],
  },
};
