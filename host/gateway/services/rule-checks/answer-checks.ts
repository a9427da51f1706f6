/** Finds the inputs of an interlock that nobody can answer for after a gap, only because of a setting. */
import { ANSWERS_STATE } from "../../../model/device-model.ts";
import { type Expression, isOwn } from "../../control/expressions/expression.ts";
import { findSeries, searchKeyOf } from "../../control/expressions/source.ts";
import type { Checking } from "./expression-checks.ts";

/** Each of these findings has these words. */
export const UNASKED = "cannot be asked after a gap";

export function checkAnswers({ inputs }: Expression, { site, match, reportFor }: Checking): void {
  for (const input of inputs)
    for (const row of input.key === "" ? [] : site.rowsOf(isOwn(input) ? match : input)) {
      const series = findSeries(row, searchKeyOf(input));
      const answers = site.bridgeOf(row)?.reported.entries[ANSWERS_STATE];
      // A state that can be set belongs to a device that is awake, and that is asked directly.
      if (
        series?.subject !== "state" ||
        answers === undefined ||
        !site.meanings.ofState(row, series.name).isReadOnly
      )
        continue;
      const remedies = [
        ...(answers === false
          ? ["set homeassistant.enabled to true in the configuration of Zigbee2MQTT"]
          : []),
        ...(site.settings.plain?.birthMessage === false ? ["remove plain.birthMessage: false"] : []),
      ];
      if (remedies.length > 0)
        reportFor()(
          `${row.id} ${UNASKED}, so a change of ${series.name} in that time is missed; ${remedies.join(", and ")}`,
          true,
        );
    }
}
