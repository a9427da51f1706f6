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
  timer: "Time and chance",
  alarm: "Once, later",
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
  "text-buffer": "Texts",
  telemetry: "Readings, events, errors, log",
  shadow: "Shadow",
  command: "Commands",
  "codes.generated": "Statuses to return or compare with",
  policies: "Policies",
  limiters: "Rate limits",
  anomaly: "Anomalies",
  detectors: "Detectors",
  statistics: "Statistics",
  sampler: "Samplers",
  clocks: "Clocks",
  placement: "Placement",
  synod: "Agreeing on one number",
  text: "Around a device's bytes",
};

const FIRMWARE_INTRO = `What an app imports from \`tardigrade/firmware\` ([guide](../guides/firmware.md), [drivers](drivers.md)). A function that can fail returns \`i32\`: 0 or a positive result, or the negative of an [error
number](errors.md); \`.status\` of an object is the same, for its options. Create objects at top level or in \`setup()\`, use them in callbacks. Names of metrics, events, commands and keys have 1
to 24 bytes, a log line 160. Pins and channels are the board's numbers, 32 in use at most. Periods of limits and windows reach 4,294,967 ms.`;
const RAFT_INTRO = `An app of a [board among peers](../guides/firmware.md#boards-that-agree) imports these from \`tardigrade/firmware/raft\` instead. Its pins have the modes \`INPUT\` and \`OUTPUT\`; \`STRAPS_INVALID\` is a board with both jumpers.`;
const PLUGIN_INTRO =
  "What a [plugin](../guides/plugins.md) in AssemblyScript imports from `tardigrade/plugin`.";

export function firmwarePage(): string {
  const entry = "firmware/index.ts";
  const sections = modulesOf(entry)
    .map((path) => ({ name: basename(path, ".ts"), entries: passedOn(entry, path) }))
    .sort((one, other) => placeOf(one.name) - placeOf(other.name))
    .map(({ name, entries }) => `## ${TITLES[name] ?? name}\n\n${entryTable(entries)}`);
  const raft = entryTable(allOf("firmware/raft/index.ts"));
  return page("firmware/sdk", "Firmware API", [
    FIRMWARE_INTRO,
    `Capabilities of app.json: ${Object.keys(CAPABILITIES).map(code).join(", ")}.`,
    ...sections,
    "## Boards that agree",
    RAFT_INTRO,
    raft,
  ]);
}

export function pluginPage(): string {
  return page("assembly/plugin", "Plugin API", [PLUGIN_INTRO, entryTable(allOf("assembly/plugin/index.ts"))]);
}

function placeOf(name: string): number {
  const place = Object.keys(TITLES).indexOf(name);
  return place < 0 ? Number.MAX_SAFE_INTEGER : place;
}
