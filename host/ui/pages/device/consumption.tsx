/** What a device's meters have counted, as a bar for each hour, day or month. */

import { useState } from "preact/hooks";
import { type Consumption as Answer, isMeter, remarksOf } from "../../../model/service/consumption.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { labelOfValue } from "../../../model/wording/labels.ts";
import { useAnswer } from "../../answer.ts";
import { Pending } from "../../components/loading.tsx";
import { TableHead } from "../../components/parts.tsx";
import { saveCsv } from "../../csv.ts";
import { unitText, valueText } from "../../format.ts";
import { Corrections } from "./corrections.tsx";

const ASK_AGAIN_MS = 60_000;
const PERIOD_UNITS = ["hour", "day", "month"] as const;
type PeriodUnit = (typeof PERIOD_UNITS)[number];
const TITLES: Readonly<Record<PeriodUnit, string>> = { hour: "24 hours", day: "31 days", month: "12 months" };
const PRESENT: Readonly<Record<PeriodUnit | "week", string>> = {
  week: "this week",
  hour: "this hour",
  day: "today",
  month: "this month",
};

export function Consumption({ device }: { readonly device: DeviceSummary }) {
  const { id, metrics } = device;
  const meters = metrics.filter(isMeter).map(({ name }) => name);
  const [chosen, choose] = useState("");
  const [by, setBy] = useState<PeriodUnit>("day");
  const metric = meters.includes(chosen) ? chosen : meters[0];
  if (metric === undefined) return null;
  const path = `api/devices/${id}/consumption?${new URLSearchParams({ metric, by })}`;
  return (
    <section class="panel consumption" aria-labelledby="consumption">
      <h2 id="consumption">Consumption</h2>
      <fieldset class="ranges" aria-label="Meter and periods">
        <select aria-label="Meter" value={metric} onChange={(event) => choose(event.currentTarget.value)}>
          {meters.map((name) => (
            <option key={name} value={name}>
              {labelOfValue(device, name)}
            </option>
          ))}
        </select>
        <div class="segments">
          {PERIOD_UNITS.map((unit) => (
            <button key={unit} type="button" aria-pressed={unit === by} onClick={() => setBy(unit)}>
              {TITLES[unit]}
            </button>
          ))}
        </div>
      </fieldset>
      <Periods key={path} path={path} canCorrect />
    </section>
  );
}

export function Periods({ path, canCorrect }: { readonly path: string; readonly canCorrect?: boolean }) {
  const [edits, setEdits] = useState(0);
  const { answer, failure } = useAnswer<Answer>(path, { cause: edits, againMs: ASK_AGAIN_MS });
  if (answer === undefined) return <Pending failure={failure} text="Waiting for the gateway …" />;
  const { device, metric, unit, by, timeZone, total, periods } = answer;
  const amounts = periods.map(({ amount = 0 }) => amount);
  const [low, high] = [Math.min(0, ...amounts), Math.max(0, ...amounts)];
  const percent = (amount: number): string => `${(100 * amount) / (high - low || 1)}%`;
  const present = periods.at(-1)?.amount;
  const rows = periods.map((one) => [one.name, one.amount, remarksOf(one)]);
  return (
    <>
      <p>
        <strong>{present === undefined ? "No reading" : valueText(present, unit)}</strong> {PRESENT[by]},{" "}
        <strong>{valueText(total, unit)}</strong> in all, and at most {valueText(high, unit)} in one {by}.{" "}
        <span class="quiet">
          Times are in {timeZone}. A striped bar is estimated, incomplete or uncertain.
        </span>
      </p>
      <div class="bars" role="img" aria-label={`${metric} by ${by}. The table below has the numbers.`}>
        {periods.map((one) => (
          <div key={one.fromMs} title={`${one.name}: ${valueText(one.amount, unit)} ${remarksOf(one)}`}>
            <span
              class={one.isEstimated || one.isIncomplete || one.isUncertain ? "doubtful" : undefined}
              style={{
                bottom: percent(Math.min(one.amount ?? 0, 0) - low),
                height: percent(Math.abs(one.amount ?? 0)),
              }}
            />
            <small>{by === "hour" ? one.name.slice(11, 13) : one.name.slice(-2)}</small>
          </div>
        ))}
      </div>
      <details>
        <summary>Table</summary>
        <table>
          <TableHead columns={["Period", "Amount", "Remarks"]} />
          <tbody>
            {periods.toReversed().map((one) => (
              <tr key={one.fromMs}>
                <th scope="row">{one.name}</th>
                <td>{valueText(one.amount, unit)}</td>
                <td>{remarksOf(one)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        <button
          type="button"
          onClick={() =>
            saveCsv(`${device}-${metric}`, [[by, unitText(unit) || "amount", "remarks"], ...rows])
          }
        >
          Save as CSV
        </button>
      </details>
      {canCorrect && <Corrections answer={answer} onChange={() => setEdits(edits + 1)} />}
    </>
  );
}
