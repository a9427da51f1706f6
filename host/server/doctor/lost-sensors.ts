/** Lists for `tardi doctor` what the loss of a sensor does to each output and interlock that leaves this to the default. */
import type { Config } from "../../config/load.ts";
import { keyOfName } from "../../gateway/control/expressions/translation.ts";
import { type Finding, finding } from "../finding.ts";
import { readsIn } from "../settings/review/readers.ts";

const LOST = "while a value that it reads is impossible, or its device is silent";

export function findLostSensorEffects({
  outputs = [],
  interlocks = [],
  variables = [],
}: Pick<Config, "outputs" | "interlocks" | "variables">): readonly Finding[] {
  const kept = new Set(variables.map(({ name }) => keyOfName(name)));
  const needsSensor = (entry: (typeof outputs | typeof interlocks)[number]): boolean =>
    entry.ifUnknown === undefined &&
    readsIn([entry.while, entry.until], "truth", entry).some(
      ({ key, isClock }) => !isClock && !kept.has(key),
    );
  return [
    ...outputs
      .filter(needsSensor)
      .map(({ name, state, value = true, otherwise = !value }) =>
        finding(
          `output ${name}`,
          "ok",
          `sets ${state} to ${otherwise} ${LOST}`,
          `If it must keep running then, as a freezer must, write ifUnknown: ${value}.`,
        ),
      ),
    ...interlocks
      .filter(needsSensor)
      .map(({ name, state, value = false }) =>
        finding(
          `interlock ${name}`,
          "ok",
          `holds ${state} at ${value} ${LOST}`,
          "If the load must keep running then, write ifUnknown: release.",
        ),
      ),
  ];
}
