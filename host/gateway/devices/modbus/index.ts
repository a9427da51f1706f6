/** Modbus: meters and controllers that the gateway polls over a serial line or TCP. */

import { Type } from "typebox";
import { counter } from "../../../io/metric-rows.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import type { ProxySource } from "../links/proxy-port.ts";
import { type ModbusConfig, ModbusSection } from "./config.ts";
import { checkModbus } from "./config-checks.ts";

export const modbus = declareFeature({
  sections: {
    modbus: configSection({
      schema: Type.Optional(ModbusSection),
      nodeKeys: ["modbus.serial"],
      claims: ({ serial, tcp }) =>
        [...serial, ...tcp].flatMap(({ port, devices }) =>
          devices.map(({ device }) => ({
            path: ["modbus"],
            device,
            ...(typeof port === "string" && { port }),
          })),
        ),
      check: (value, problem, taken) => checkModbus(value, taken, problem),
    }),
  },
  metrics: [
    counter(
      "tardigrade_modbus_requests_total",
      "Modbus requests, by their outcome: ok, exception, timeout or disconnected.",
      ["device", "outcome"],
    ),
    counter(
      "tardigrade_modbus_stray_bytes_total",
      "Bytes on a Modbus line that were skipped, such as noise, damaged frames and late answers.",
      ["line"],
    ),
    counter(
      "tardigrade_modbus_no_value_total",
      "Times that a Modbus register held NaN or a marker for no value, so that no reading was stored.",
      ["device"],
    ),
  ],
  start: async ({ settings }, machine: { connectModbus(config: ModbusConfig): Promise<ProxySource> }) => {
    const config = settings().modbus;
    return config && { sources: [await machine.connectModbus(config)] };
  },
});
