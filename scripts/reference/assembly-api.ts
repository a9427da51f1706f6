/** docs/reference/firmware.md and plugin.md: what programs in AssemblyScript import. */
import { basename } from "node:path";
import { CAPABILITIES } from "../../protocols/table.ts";
import { allOf, entryTable, modulesOf, passedOn } from "./exported-names.ts";
import { code, page } from "./markdown.ts";

/**
 * Sections in the order in which an author wants them. A module that is not here comes behind, under its own
 * name.
 */
const TITLES: Readonly<Record<string, string>> = {
  timer: "Timers, time and random numbers",
  alarm: "One-shot timers",
  "local-time": "Time of day",
  sleep: "Sleep",
  pins: "Pins and ADC",
  edges: "Edges",
  fade: "Fades",
  i2c: "I2C",
  spi: "SPI",
  uart: "UART",
  "one-wire": "1-Wire",
  pulses: "Pulses",
  driver: "For drivers",
  storage: "Stored numbers",
  "text-buffer": "Strings",
  telemetry: "Readings, events, errors, log",
  shadow: "Shadow",
  state: "States",
  command: "Commands",
  topics: "The app's own MQTT topics",
  "codes.generated": "Status codes",
  policies: "Policies",
  limiters: "Rate limits",
  anomaly: "Anomalies",
  detectors: "Detectors",
  statistics: "Statistics",
  sampler: "Samplers",
  clocks: "Clocks",
  placement: "Placement",
  synod: "Single-decree Paxos",
  updates: "Updates",
  text: "Around a device's bytes",
};

const FIRMWARE_INTRO = `These are the exports of \`tardigrade/firmware\`. Apps in TypeScript start with [the app API](app.md), a layer over this SDK. See also [its conventions](../guides/firmware-sdk.md) and [the drivers](drivers.md).

- A function that can fail returns an \`i32\`. That is 0 or a positive result on success, and the negative of an [error number](errors.md) on failure.
- The \`.status\` of an object reports in the same way whether its options were valid.
- Create objects at the top level or in \`setup()\`, and use them in callbacks.
- The name of a metric, event, command or shadow key has 1 to 24 bytes. A log line has at most 160 bytes.
- Pins and channels have the board's own numbers. An app can use at most 32 of them.
- The period of a rate limit or a window can be at most 4,294,967 ms.`;
const PLUGIN_INTRO =
  "These are the exports of `tardigrade/plugin`, for [plugins](../guides/plugins.md) that are written in AssemblyScript.";

export function firmwarePage(): string {
  const entry = "firmware/index.ts";
  const sections = modulesOf(entry)
    .map((path) => ({ name: basename(path, ".ts"), entries: passedOn(entry, path) }))
    .sort((one, other) => placeOf(one.name) - placeOf(other.name))
    .map(({ name, entries }) => `## ${TITLES[name] ?? name}\n\n${entryTable(entries)}`);
  return page("firmware/sdk", "Firmware API", [
    FIRMWARE_INTRO,
    `Capabilities of app.json: ${Object.keys(CAPABILITIES).map(code).join(", ")}.`,
    ...sections,
  ]);
}

export function pluginPage(): string {
  return page("assembly/plugin", "Plugin API", [PLUGIN_INTRO, entryTable(allOf("assembly/plugin/index.ts"))]);
}

function placeOf(name: string): number {
  const place = Object.keys(TITLES).indexOf(name);
  return place < 0 ? Number.MAX_SAFE_INTEGER : place;
}
