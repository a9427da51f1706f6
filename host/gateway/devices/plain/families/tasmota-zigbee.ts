/**
 * Reads the messages of Tasmota as a Zigbee bridge. Each Zigbee device is a device of its own. Its keys are
 * Zigbee's attributes, which differ from those of Tasmota's sensors: Power is on or off here, and not watts.
 */
import type { Control } from "../decoder.ts";
import { fieldsOf, type Json } from "../payload.ts";
import { asJson, type Measuring, type Said } from "../said.ts";

interface Bridge {
  readonly device: string;
  readonly commands: string;
}

const MEASURED: ReadonlyMap<string, Measuring> = new Map(
  Object.entries({
    Temperature: { unit: "C" },
    LocalTemperature: { unit: "C" },
    Humidity: { unit: "%", class: "humidity" },
    Pressure: { unit: "hPa" },
    SeaPressure: { unit: "hPa" },
    BatteryPercentage: { name: "battery", unit: "%", class: "battery" },
    BatteryVoltage: { unit: "V" },
    LinkQuality: { unit: "1" },
  }),
);
/** Attributes that are 0 or 1, with their classes. Contact is 1 while the door is open. */
const ALARMS: ReadonlyMap<string, string> = new Map([
  ["Water", "moisture"],
  ["Fire", "smoke"],
  ["CO", "carbon_monoxide"],
  ["Contact", "door"],
  ["Occupancy", "occupancy"],
  ["Movement", "vibration"],
  ["Panic", "safety"],
  ["PersonalAlarm", "safety"],
  ["GlassBreak", "safety"],
]);
/** Tasmota names these bits of an alarm's status only while they are set. */
const STATUS_BITS = [
  { key: "Tamper", name: "tamper", class: "tamper", bit: 4 },
  { key: "BatteryLow", name: "battery-low", class: "battery", bit: 8 },
];
const SETTABLE = new Set(["Power", "Dimmer", "CT", "Hue", "Sat"]);
/** These belong to the whole device, whichever endpoint sends them. */
const OF_DEVICE = /^(?:Battery|LinkQuality)/;
const ABOUT = new Set(["Device", "Name", "Endpoint", "Group", "IEEEAddr", "ModelId", "Manufacturer"]);

/** Returns the objects of Zigbee devices. SetOption100, 118 and 119 remove the keys around them. */
function childrenOf(value: Json, path = "", depth = 2): { readonly path: string; readonly values: Json }[] {
  const fields = fieldsOf(value);
  if (typeof fields.Device === "string" && /^0x[0-9A-F]{4}$/i.test(fields.Device))
    return [{ path, values: value }];
  if (depth === 0) return [];
  return Object.entries(fields).flatMap(([key, inner]) => childrenOf(inner, below(path, key), depth - 1));
}

function below(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}

export function isZigbee(payload: Json): boolean {
  return childrenOf(payload).length > 0;
}

export function readZigbee(said: Said, payload: Json, bridge: Bridge): void {
  const { Time: time } = fieldsOf(payload);
  for (const child of childrenOf(payload)) {
    if (/^ZbInfo\b/.test(child.path))
      said.ignore(child.path, "The bridge repeats values that it heard earlier.");
    else readChild(said, child, bridge).time("Time", time);
  }
}

function readChild(
  bridge: Said,
  { path, values }: { readonly path: string; readonly values: Json },
  { device, commands }: Bridge,
): Said {
  const fields = fieldsOf(values);
  const { Device: short = "", Name: given, Endpoint: endpoint = 1 } = fields;
  const said = bridge.child(`${device} ${typeof given === "string" ? given : short}`, `${device}/${short}`);
  bridge.use(path, "These values belong to a Zigbee device, which has an id of its own.");
  for (const [key, value] of Object.entries(fields)) {
    const suffix = endpoint === 1 || OF_DEVICE.test(key) ? "" : `-${endpoint}`;
    const [field, known] = [key + suffix, MEASURED.get(key)];
    const naming = {
      name: (known?.name ?? key.replace(/([a-z]{2})([A-Z])/g, "$1-$2")) + suffix,
      path: below(path, key),
    };
    const control: Control = (wanted) =>
      asJson(`${commands}/ZbSend`, {
        Device: short,
        Endpoint: endpoint,
        Send: { [key]: typeof wanted === "boolean" ? Number(wanted) : wanted },
      });
    const alarm = ALARMS.get(key);
    if (STATUS_BITS.some((one) => one.key === key)) continue;
    if (ABOUT.has(key)) said.use(naming.path, "This identifies the device.");
    // A key such as 0006!02 is a command that the device has sent, as a button does.
    else if (/^[0-9A-F]{4}[!<]/i.test(key))
      said.event(`command${suffix}`, `${key} ${String(value)}`.trim(), { path: naming.path });
    else if (/^(?:click|action)$/i.test(key)) said.event(field, value, { ...naming, class: "button" });
    else if (alarm !== undefined)
      said.state(field, truthOf(value), { ...naming, class: alarm, isSettable: false });
    else if (SETTABLE.has(key))
      said.state(field, key === "Power" ? truthOf(value) : value, { ...naming, control });
    else if (!said.measure(field, value, { ...known, ...naming }))
      said.text(field, value, { ...naming, isSettable: false });
  }
  const status = fields.ZoneStatusChange ?? fields.ZoneStatus;
  for (const { key, bit, ...stating } of STATUS_BITS) {
    const isSet = typeof status === "number" ? (status & bit) !== 0 : truthOf(fields[key] ?? null);
    if (isSet !== null) said.state(key, isSet, { ...stating, path: below(path, key), isSettable: false });
  }
  return said;
}

function truthOf(value: Json): Json {
  return value === 0 || value === 1 ? value === 1 : value;
}
