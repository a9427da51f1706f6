/** The capabilities that an app needs, which follow from the functions of the system that it imports. */
import { dirname, join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import type { Capability } from "../../protocols/table.ts";
import type { Manifest } from "./manifest.ts";

/** Which import needs which capability; the others are free. */
const NEEDS: Readonly<Record<string, Capability>> = {
  metric: "telemetry",
  reading: "telemetry",
  send_batch: "telemetry",
  histogram: "telemetry",
  event: "events",
  log: "log",
  shadow_declare: "shadow",
  shadow_report: "shadow",
  command: "commands",
  pin_mode: "pins",
  pin_output: "pins",
  pin_write: "pins",
  pin_read: "pins",
  pwm_frequency: "pins",
  adc_read: "adc",
  i2c_transfer: "i2c",
  spi_transfer: "spi",
  uart_open: "uart",
  onewire_reset: "onewire",
  pulses_read: "pulses",
  strip_write: "pulses",
  stored_declare: "storage",
  value_read: "storage",
  value_write: "storage",
  value_remove: "storage",
  value_next_key: "storage",
  sleep: "sleep",
  power_down: "sleep",
  power_down_for: "sleep",
  cycle_begin: "sleep",
  topic_listen: "topics",
  topic_send: "topics",
};

export function usedCapabilities(module: WebAssembly.Module): readonly Capability[] {
  const used = new Set<Capability>();
  for (const { name } of WebAssembly.Module.imports(module)) {
    const capability = NEEDS[name];
    if (capability) used.add(capability);
  }
  return [...used].sort();
}

/** A switch keeps its hold in flash. */
export function withStorage(manifest: Manifest): Manifest {
  return { ...manifest, capabilities: [...new Set([...manifest.capabilities, "storage" as const])] };
}

/** A board would deny each call that needs one of them. */
export function missingCapabilities(appPath: string, missing: readonly Capability[]): TardigradeError {
  const names = missing.map((capability) => `"${capability}"`).join(", ");
  return new TardigradeError(
    "BUILD_MANIFEST",
    `${join(dirname(appPath), "app.json")}: the app needs ${names}. Add that to "capabilities".`,
  );
}
