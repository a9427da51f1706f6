/** docs/reference/targets.md: the tables by which the build checks an app. */
import { PICO_ADC } from "../../boards/definitions/board-pins.ts";
import {
  FEATURES,
  type FeatureName,
  OWN_TARGETS,
  SDK_TARGETS,
  STORAGE_BYTES,
  type Target,
  WIFI_BOARDS,
} from "../../boards/definitions/targets.ts";
import { usablePins } from "../../boards/toolchain/rehearsal/refusals.ts";
import { page, table } from "./markdown.ts";

type Row = readonly [title: string, cell: (target: Target) => string];

const ROWS: readonly Row[] = [
  ...(Object.keys(FEATURES) as FeatureName[]).map(
    (name): Row => [FEATURES[name].title, (target) => supportOf(target, name)],
  ),
  ["enrolment", ({ enrols }) => (enrols ? "yes" : "no")],
  ["signed updates", ({ updates }) => updates],
];

export function targetsPage(): string {
  return page("boards/definitions/targets.ts", "Targets", [
    "The build names each feature and pin that an app uses and its target lacks, with the line. These tables say what is implemented. [The status page](../status.md#boards) says how far each target was tried.",
    "## Boards with Wi-Fi",
    featureTable(Object.fromEntries(WIFI_BOARDS.map((board) => [board.name, board]))),
    table(WIFI_BOARDS, [
      { title: "board", of: ({ name }) => `\`${name}\`` },
      { title: "pins", of: usablePins },
      { title: "only inputs", of: ({ inputOnlyPins }) => inputOnlyPins?.join(", ") ?? "none" },
      { title: "pins without pulls", of: ({ unpulledPins }) => unpulledPins?.join(", ") ?? "none" },
      { title: "pins that end a power-down", of: ({ wakePins }) => wakePins?.join(", ") ?? "all" },
      { title: "ADC channels", of: ({ adcChannels }) => `0 to ${adcChannels - 1}` },
      {
        title: "range of `volts()`",
        of: ({ adcRange = PICO_ADC }) => `${adcRange.lowVolts} to ${adcRange.highVolts} V`,
      },
      {
        title: "PWM outputs",
        of: ({ pwm }) => (pwm ? `${pwm.channels}, at ${pwm.timers} frequencies` : "as a Pico"),
      },
      { title: "RAM for the app", of: ({ spareRamBytes = 0 }) => `about ${spareRamBytes / 1024} KB` },
      { title: "backlog", of: ({ dataBytes }) => `${(dataBytes - STORAGE_BYTES) / 1024} KB` },
    ]),
    "These are the chips' pins. A module may use more of them, for example for its PSRAM. The RAM is an estimate of what Wi-Fi and TLS leave. On a pin without pulls, the virtual board assumes that you have added the resistor.",
    "### Strapping pins",
    "An ESP32 reads these pins at each reset. The build warns if an output's safe level, or the pull-up resistor of a bus, gives one of them the other level.",
    table(
      WIFI_BOARDS.flatMap(({ name, bootPins = [] }) => bootPins.map((pin) => ({ name, ...pin }))),
      [
        { title: "board", of: ({ name }) => `\`${name}\`` },
        { title: "pin", of: ({ pin }) => `${pin}` },
        { title: "must be", of: ({ needs }) => needs },
        { title: "otherwise", of: ({ otherwise }) => otherwise },
      ],
    ),
    "## Boards with Tardigrade's own firmware",
    featureTable(OWN_TARGETS),
    "[Limits](limits.md#boards) lists their pins.",
    "## Components for your own program",
    "`tardi build --sdk` cannot see your program, so it warns about each feature that depends on it.",
    featureTable(SDK_TARGETS),
  ]);
}

function supportOf({ lacks, needs = {} }: Target, feature: FeatureName): string {
  if (lacks.includes(feature)) return "no";
  return needs[feature] === undefined ? "yes" : `with ${needs[feature]}`;
}

function featureTable(targets: Readonly<Record<string, Target>>): string {
  return table(ROWS, [
    { title: "feature", of: ([title]) => title },
    ...Object.entries(targets).map(([name, target]) => ({
      title: `\`${name}\``,
      of: ([, cell]: Row) => cell(target),
    })),
  ]);
}
