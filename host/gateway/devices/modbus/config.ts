/** The section `modbus` of tardigrade.yaml, and the register maps, which can also be files of their own. */
import { type Static, Type } from "typebox";
import { closed, oneOf, text, whole } from "../../../io/yaml/schema-parts.ts";
import { METRIC_KINDS, MODEL_VALUES_MAX } from "../../../model/device-model.ts";
import { LINKS_MAX } from "../links/device-links.ts";

export const TABLES = ["holding", "input", "coil", "discrete"] as const;
const TYPES = [
  "int16",
  "uint16",
  "int32",
  "uint32",
  "int64",
  "uint64",
  "float32",
  "float64",
  "bit",
  "string",
] as const;
const ORDERS = ["high-first", "low-first"] as const;
/** The protocol's limit for one request. */
export const READ_REGISTERS_MAX = 125;
/** The protocol has so many unit addresses on a serial line. */
const UNITS_MAX = 247;
const ADDRESS = { minimum: 0, maximum: 465_536 } as const;

const number = (description: string) => Type.Number({ minimum: -1e20, maximum: 1e20, description });
const flag = (description: string) => Type.Optional(Type.Boolean({ description }));

const RegisterEntry = Type.Object(
  {
    name: text("Name of the metric or state", { pattern: "^[a-z][a-zA-Z0-9_-]{0,23}$" }),
    table: Type.Optional(
      oneOf(TABLES, {
        description: "Table of the value (default: the map's, or what a modicon address says)",
      }),
    ),
    address: whole("Address of the first register, in the map's numbering", ADDRESS),
    type: Type.Optional(oneOf(TYPES, { description: "Data type; coils and discrete inputs need none" })),
    bit: Type.Optional(whole("For the type bit: which bit, 0 being the lowest", { minimum: 0, maximum: 15 })),
    length: Type.Optional(
      whole("For the type string: number of registers", { minimum: 1, maximum: READ_REGISTERS_MAX }),
    ),
    wordOrder: Type.Optional(oneOf(ORDERS, { description: "Overrides the map's wordOrder" })),
    byteOrder: Type.Optional(oneOf(ORDERS, { description: "Overrides the map's byteOrder" })),
    scale: Type.Optional(number("The value is the stored number times scale, plus offset (default: 1)")),
    offset: Type.Optional(number("Added after scaling (default: 0)")),
    exponentAt: Type.Optional(
      whole("Address of an int16 that scales the value by a power of ten, as in SunSpec", ADDRESS),
    ),
    unit: Type.Optional(text("Unit of the scaled value, such as V or kWh", { pattern: "^\\S{1,10}$" })),
    kind: Type.Optional(oneOf(METRIC_KINDS, { description: "Kind of the metric (default: measurement)" })),
    class: Type.Optional(
      text("Home Assistant's device class, such as energy or problem", { pattern: "^[a-z][a-z0-9_]{0,39}$" }),
    ),
    enum: Type.Optional(
      Type.Record(Type.String(), Type.Unknown(), {
        description: "Names for the stored numbers, such as { off: 0, auto: 1 }",
      }),
    ),
    noValue: Type.Optional(
      Type.Array(number("A stored number"), {
        maxItems: 8,
        description: "Stored numbers that mean that the device has no value, such as [0xFFFF]",
      }),
    ),
    expect: Type.Optional(
      Type.Unknown({
        description:
          "The value that this register always has; while it differs, nothing is stored or written",
      }),
    ),
    writable: flag("Let the shadow and the command set write this value"),
    writeOnly: flag("Never read this value, and write it only for the command set"),
    min: Type.Optional(number("Lowest value that may be written")),
    max: Type.Optional(number("Highest value that may be written")),
  },
  closed,
);

const MAP_KEYS = {
  numbering: oneOf(["from-0", "from-1", "modicon"], {
    description:
      "How the addresses count: as they are sent, one higher, or with the table first, as in 40001",
  }),
  table: Type.Optional(oneOf(TABLES, { description: "Table of the registers that name none" })),
  wordOrder: Type.Optional(
    oneOf(ORDERS, {
      description: "Order of the registers of a 32-bit or 64-bit value; needed if there is one",
    }),
  ),
  byteOrder: Type.Optional(
    oneOf(ORDERS, { description: "Order of the two bytes in a register (default: high-first)" }),
  ),
  limitsMeanNoValue: flag("The highest unsigned and the lowest signed number of each type mean no value"),
  readMax: Type.Optional(
    whole("Most registers in one request (default: 125)", { minimum: 1, maximum: READ_REGISTERS_MAX }),
  ),
  gapMax: Type.Optional(
    whole("Most unlisted registers in a row that a request may include (default: 0)", {
      minimum: 0,
      maximum: READ_REGISTERS_MAX,
    }),
  ),
  alwaysWriteMultiple: flag("Write single registers with function 16 instead of function 6"),
  registers: Type.Array(RegisterEntry, {
    minItems: 1,
    maxItems: MODEL_VALUES_MAX,
    description: "The device's values",
  }),
};

/** The contents of a map's own file. */
export const MapFile = Type.Object(MAP_KEYS, closed);

const Devices = Type.Array(
  Type.Object(
    {
      device: text("Device id", { pattern: "^(?!bridge$)[a-z0-9][a-z0-9-]{0,30}$" }),
      unitId: whole("The device's Modbus address, also called slave id", { minimum: 0, maximum: 255 }),
      map: text("Name of an entry in modbus.maps, or the path of a .yaml file with a map"),
      everyMs: whole("Milliseconds between two polls", { minimum: 50, maximum: 86_400_000, default: 10_000 }),
    },
    closed,
  ),
  { minItems: 1, maxItems: UNITS_MAX, description: "The devices that answer on this connection" },
);

const TIMING = {
  timeoutMs: whole("Milliseconds that a device may take to answer", {
    minimum: 20,
    maximum: 10_000,
    default: 1000,
  }),
  pauseMs: whole("Milliseconds of silence before each request, for devices that need a rest", {
    minimum: 0,
    maximum: 5000,
    default: 0,
  }),
};

const SerialLine = Type.Object(
  {
    port: text("Serial port, in the same forms as serial[].port", { pattern: "^[^\\u0000-\\u001f]+$" }),
    baud: whole("Baud rate", { minimum: 300, maximum: 4_000_000, default: 9600 }),
    parity: oneOf(["none", "even", "odd"], { default: "none", description: "Parity bit" }),
    stopBits: whole("Number of stop bits", { minimum: 1, maximum: 2, default: 1 }),
    ...TIMING,
    devices: Devices,
  },
  closed,
);

const TcpLine = Type.Object(
  {
    host: text("Host name or IP address, without a port", {
      pattern: "^([\\w.-]+|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*)$",
    }),
    port: whole("TCP port", { minimum: 1, maximum: 65_535, default: 502 }),
    local: flag("In a site: only this node can reach the host, so no other node takes over"),
    ...TIMING,
    devices: Devices,
  },
  closed,
);

export const ModbusSection = Type.Object(
  {
    serial: Type.Array(SerialLine, {
      maxItems: LINKS_MAX,
      default: [],
      description: "Modbus RTU lines at this node's serial ports",
    }),
    tcp: Type.Array(TcpLine, { maxItems: 1000, default: [], description: "Modbus TCP servers" }),
    maps: Type.Array(
      Type.Object(
        { name: text("Name by which devices refer to the map", { pattern: "^[\\w-]{1,24}$" }), ...MAP_KEYS },
        closed,
      ),
      { maxItems: 1000, default: [], description: "Register maps; a map's own file has these keys but name" },
    ),
  },
  { ...closed, description: "Meters, inverters and PLCs that the gateway polls by Modbus" },
);

export type ModbusConfig = Static<typeof ModbusSection>;
export type MapConfig = Static<typeof MapFile>;
export type RegisterConfig = Static<typeof RegisterEntry>;
export type DeviceConfig = Static<typeof Devices>[number];
export type Table = (typeof TABLES)[number];
export type ValueType = (typeof TYPES)[number];

export function isMapFile(map: string): boolean {
  return /\.ya?ml$/i.test(map);
}
