/** The section `firmata` of tardigrade.yaml. */
import { Type } from "typebox";
import { LIMITS } from "../../../../protocols/table.ts";
import { closed, FAR, oneOf, text, whole } from "../../../io/yaml/schema-parts.ts";
import { LINKS_MAX } from "../links/device-links.ts";
import { COMPONENT_KINDS, SAMPLE_MS, THERMOMETERS } from "./component.ts";

const FirmataComponent = Type.Object(
  {
    name: text("Name of the component's metric or state", { pattern: "^[a-z][a-z0-9-]{0,23}$" }),
    kind: oneOf(COMPONENT_KINDS, { description: "Type of the component" }),
    pin: Type.Optional(whole("Digital pin of a button, led, relay or servo", { minimum: 0, maximum: 127 })),
    analog: Type.Optional(
      whole("Analog channel of a sensor or thermometer, 0 for A0", { minimum: 0, maximum: 15 }),
    ),
    unit: Type.Optional(text("UCUM unit of a sensor (default: %)", { pattern: "^[!-~]{1,8}$" })),
    low: Type.Optional(
      Type.Number({ description: "Sensor value that corresponds to 0 V (default: 0)", ...FAR }),
    ),
    high: Type.Optional(
      Type.Number({ description: "Sensor value that corresponds to full scale (default: 100)", ...FAR }),
    ),
    everyMs: whole("Milliseconds between two readings; each reading is the median of its samples", {
      minimum: 100,
      maximum: 3_600_000,
      default: SAMPLE_MS,
    }),
    controller: Type.Optional(oneOf(THERMOMETERS, { description: "Sensor model of a thermometer" })),
    pullup: Type.Optional(
      Type.Boolean({
        description: "Use the pin's internal pull-up resistor, for a button that is wired to ground",
      }),
    ),
  },
  closed,
);

const FirmataBoard = Type.Object(
  {
    port: text("Serial port, in the same forms as serial[].port", { pattern: "^[^\\u0000-\\u001f]+$" }),
    baud: whole("Baud rate; StandardFirmata uses 57600", {
      minimum: 300,
      maximum: 4_000_000,
      default: 57_600,
    }),
    device: text("Device id of the board", { pattern: "^(?!bridge$)[a-z0-9][a-z0-9-]{0,30}$" }),
    components: Type.Array(FirmataComponent, {
      maxItems: LIMITS.METRICS_MAX,
      default: [],
      description: "Components that are connected to the board's pins",
    }),
  },
  closed,
);

export const FirmataSection = Type.Array(FirmataBoard, {
  maxItems: LINKS_MAX,
  default: [],
  description: "Boards that run Firmata, such as an Arduino",
});
