/** docs/reference/testing.md: parts of a wiring, verbs of scenarios, and `tardigrade/testing`. */
import {
  type OptionType,
  PART_TYPES,
  type PartType,
  type PartTypeName,
} from "../../host/simulation/tools/firmware/part-types.ts";
import { partOf } from "../../host/simulation/tools/firmware/wiring.ts";
import { VERBS } from "../../host/simulation/tools/scenarios/scenario.ts";
import { allOf, entryTable } from "./exported-names.ts";
import { code, page, prose, table } from "./markdown.ts";
import { siteScenarioParts } from "./site-scenarios.ts";

const WIRING =
  "Each entry under `parts` has a name, a `type`, and the keys in this table. The `type` can also be [a driver package or a file of your own](../guides/write-a-driver.md#share-a-driver-as-a-package). Pins are GP numbers. An entry may also set the initial value of a control, and it may have a `note`. [Estimate a battery's life](../guides/battery.md#estimate-the-batterys-life) describes a part's `ma` and `poweredBy`, and the sections `battery`, `board`, `link` and `budget`. A `modbus` part takes `floats: { voltage: { address: 0, value: 230 } }`. Each such float occupies two input registers and becomes a control of that name.";
const SCENARIOS =
  "A scenario file has `steps`, of which the first five have the names of those of the Wokwi simulator. It may also have `name`, `version: 1`, `author`, `description`, and `app`, which is the path of an app.ts or a released file, relative to the scenario. It runs once for each [hardware revision](../guides/revisions.md), unless it names one as `revision`. The first step runs 250 ms after the board has connected to the gateway. A trap in the app fails the scenario.";

export function testingPage(): string {
  const types = Object.entries(PART_TYPES) as [PartTypeName, PartType][];
  const exported = allOf("host/exports/testing.ts").filter(({ name }) => !name.endsWith("TardigradeError"));
  const firstOfTests = exported.findIndex(({ name }) => name === "displayText");
  return page("host/simulation/tools", "Tests of firmware", [
    "[Test and debug firmware](../guides/firmware-tests.md) shows how to use what this page lists.",
    "## wiring.yaml",
    WIRING,
    table(types, [
      { title: "type", of: ([type]) => code(type) },
      { title: "class", of: ([, { Class }]) => code(Class.name) },
      { title: "required keys", of: ([, { needs }]) => keysOf(needs) },
      { title: "optional keys", of: ([, { takes }]) => keysOf(takes) },
      { title: "controls", of: ([, { controls }]) => keysOf(controls) },
      { title: "leads", of: ([type]) => leadsOf(type) },
    ]),
    "## Scenarios",
    SCENARIOS,
    table(
      [...VERBS],
      [
        { title: "step", of: ([name, { example }]) => code(`${name}: ${example}`) },
        { title: "what it does", of: ([, { help }]) => prose(help) },
      ],
    ),
    ...siteScenarioParts(),
    `## ${code("tardigrade/testing")}`,
    entryTable(exported.slice(firstOfTests)),
    "## Parts in TypeScript",
    entryTable(exported.slice(0, firstOfTests)),
  ]);
}

function keysOf(keys: Readonly<Record<string, OptionType>> = {}): string {
  const range = (type: Exclude<OptionType, "pin">): string =>
    "choices" in type ? type.choices.join(", ") : `${type.low} to ${type.high} ${type.unit ?? ""}`.trim();
  return Object.entries(keys)
    .map(([name, type]) => (type === "pin" ? code(name) : `${code(name)} (${range(type)})`))
    .join(", ");
}

function leadsOf(type: PartTypeName): string {
  const { needs, takes } = PART_TYPES[type];
  const pins = Object.entries({ ...needs, ...takes }).filter(([, option]) => option === "pin");
  const options = Object.fromEntries(pins.map(([name], pin) => [name, pin]));
  return Object.keys(partOf({ name: type, type, options, initial: {} }).leads)
    .map(code)
    .join(", ");
}
