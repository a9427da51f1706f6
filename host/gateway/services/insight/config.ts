/** The section `tuning` of the configuration. */

import { type Static, Type } from "typebox";
import { LIMITS } from "../../../../protocols/table.ts";
import type { KnobValue } from "../../../insight/tuner.ts";
import type { Path } from "../../../io/yaml/path.ts";
import { closed, oneOf, text, whole } from "../../../io/yaml/schema-parts.ts";

export const Tuning = Type.Array(
  Type.Object(
    {
      device: text("Id of the device to tune"),
      setting: text("Shadow key to tune; the device must report the value once it has applied it"),
      min: Type.Optional(Type.Number({ description: "Lowest value to try" })),
      max: Type.Optional(Type.Number({ description: "Highest value to try" })),
      choices: Type.Optional(
        Type.Array(
          Type.Unsafe<KnobValue>({
            type: ["string", "number", "boolean"],
            maxLength: LIMITS.TEXT_VALUE_BYTES_MAX,
          }),
          {
            minItems: 2,
            maxItems: 20,
            description:
              "Values to try once each instead of a range from min to max, such as [steady, bursts]",
          },
        ),
      ),
      metric: text("Metric of the device by which each value is judged"),
      better: oneOf(["less", "more"], {
        description: "Whether a higher or a lower value of the metric is better",
      }),
      readings: whole("Number of readings to compare before, during and after a trial", {
        minimum: 3,
        maximum: 10_000,
        default: 20,
      }),
    },
    closed,
  ),
  {
    maxItems: 100,
    description:
      "Device settings that the gateway optimises by trying values, one at a time. An alert about the device rolls the trial back",
  },
);

export function checkTuning(tuning: Static<typeof Tuning>, add: (path: Path, message: string) => void): void {
  for (const [at, { device, setting, min, max, choices }] of tuning.entries()) {
    if ([min, max].some((bound) => (bound === undefined) === (choices === undefined)))
      add(["tuning", at], `tuning of ${setting} needs either min and max, or choices`);
    else if ((min ?? 0) >= (max ?? 1)) add(["tuning", at], `tuning of ${setting}: min must be below max`);
    if (new Set(choices?.map((choice) => typeof choice)).size > 1)
      add(
        ["tuning", at],
        `tuning of ${setting}: choices must be all numbers, all quoted strings, or true and false`,
      );
    else if (new Set(choices).size < (choices?.length ?? 0))
      add(["tuning", at], `tuning of ${setting} has a choice twice; put strings such as "1.10" in quotes`);
    if (tuning.slice(0, at).some((other) => other.device === device && other.setting === setting))
      add(["tuning", at], `tuning has ${setting} of ${device} twice; keep one`);
  }
}

/** The highest values that the section `store` allows. */
const HIGHEST = { "store.syncDelayMs": 1000, "store.syncPauseMs": 500 } as const;

export const GatewayTuningRules = Type.Array(
  Type.Object(
    {
      setting: oneOf(["store.syncDelayMs", "store.syncPauseMs"], { description: "Setting to tune" }),
      min: whole("Lowest value to try", { minimum: 0, maximum: 1000 }),
      max: whole("Highest value to try", { minimum: 0, maximum: 1000 }),
      metric: oneOf(["syncs", "storeMs"], {
        description:
          "What to lower: the syncs to disk for each 1,000 messages, or the mean time until a message is on disk",
      }),
      storeMsMax: whole("Roll a value back if that mean time exceeds this many milliseconds", {
        minimum: 1,
        maximum: 60_000,
        default: 1000,
      }),
      readings: whole("Number of ten-second measurements to compare before, during and after a trial", {
        minimum: 3,
        maximum: 10_000,
        default: 20,
      }),
    },
    closed,
  ),
  {
    maxItems: 2,
    description: "The gateway's own settings that it optimises by trying values, one at a time",
  },
);

export function checkGatewayTuning(
  rules: Static<typeof GatewayTuningRules>,
  add: (path: Path, message: string) => void,
): void {
  for (const [at, { setting, min, max }] of rules.entries()) {
    if (min >= max || max > HIGHEST[setting])
      add(
        ["gatewayTuning", at],
        `tuning of ${setting}: min must be below max, and max at most ${HIGHEST[setting]}`,
      );
    if (rules.findIndex((other) => other.setting === setting) < at)
      add(["gatewayTuning", at], `gatewayTuning has ${setting} twice; keep one`);
  }
}
