/** Forecasts: the past as a line, and what is to come as a dashed one in its interval. */

import { nameOfPart, type Outlook } from "../../../model/service/insight.ts";
import { ONCE, useAnswer } from "../../answer.ts";
import { Pending } from "../../components/loading.tsx";
import { deviceIdOf } from "../../device-names.ts";
import { bytesText, dateTimeText, valueText } from "../../format.ts";
import { setParams, useRoute, withQuery } from "../../route.ts";

const [WIDTH, HEIGHT] = [400, 100];
const FIELDS = ["device", "metric", "above", "below"] as const;

export function Outlooks() {
  const { answer, failure } = useAnswer<{ outlook: readonly Outlook[] }>("api/outlook");
  const { params } = useRoute();
  const [device, ...query] = FIELDS.map((name) => params.get(name) ?? "");
  const [metric = "", above = "", below = ""] = query;
  const path =
    device &&
    metric &&
    withQuery(`api/devices/${encodeURIComponent(deviceIdOf(device))}/forecast`, { metric, above, below });
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setParams(Object.fromEntries(FIELDS.map((name) => [name, String(form.get(name)).trim()])));
  };
  return (
    <>
      <div class="outlooks">
        {answer === undefined && <Pending failure={failure} text="Calculating the forecast …" />}
        {answer?.outlook.map((one) => (
          <Card key={one.part + one.metric} outlook={one} />
        ))}
        {path && <Asked key={path} path={path} />}
      </div>
      <form class="filters" onSubmit={submit}>
        {FIELDS.map((name, at) => (
          <label key={name}>
            {["Device", "Metric", "Rises to", "Falls to"][at]}{" "}
            <input
              name={name}
              defaultValue={params.get(name) ?? ""}
              {...(at < 2 ? { required: true } : { type: "number", step: "any" })}
            />
          </label>
        ))}
        <button type="submit">Forecast</button>
      </form>
    </>
  );
}

function Asked({ path }: { readonly path: string }) {
  const { answer, failure, isCurrent } = useAnswer<Outlook>(path, { againMs: ONCE });
  return answer && isCurrent ? (
    <Card outlook={answer} />
  ) : (
    <Pending failure={failure} text="Calculating the forecast …" />
  );
}

function Card({ outlook }: { readonly outlook: Outlook }) {
  return (
    <figure>
      <figcaption>
        {nameOfPart(outlook.part)}, {outlook.metric}
        <br />
        <strong>{outlook.verdict}</strong>
      </figcaption>
      <Course outlook={outlook} />
      <small class="quiet">{outlook.method}</small>
    </figure>
  );
}

function Course({ outlook: { chart, limit, unit, earliestMs } }: { readonly outlook: Outlook }) {
  if (chart === undefined) return null;
  const { past, values, low, high, nowMs, stepMs } = chart;
  // A limit that is out of reach would flatten the course.
  const all = [...past, ...low, ...high, ...(limit !== undefined && earliestMs !== undefined ? [limit] : [])];
  const [least, most] = [Math.min(...all), Math.max(...all)];
  const y = (value: number): number =>
    HEIGHT - 2 - (HEIGHT - 4) * (most > least ? (value - least) / (most - least) : 0.5);
  const line = (some: readonly number[], from: number): string[] =>
    some.map((value, at) => `${(WIDTH * (from + at)) / (past.length + values.length - 1)},${y(value)}`);
  const onward = (some: readonly number[]): string[] => line([past.at(-1) ?? 0, ...some], past.length - 1);
  const shown = (value: number): string =>
    unit === "By" ? bytesText(Math.max(0, value)) : valueText(value, unit);
  return (
    <>
      <small class="quiet">
        {shown(least)} to {shown(most)}; 80 % of future values are expected in the shaded band
      </small>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} aria-hidden="true">
        <polygon points={[...onward(high), ...onward(low).reverse()].join(" ")} />
        {limit !== undefined && limit >= least && limit <= most && <path d={`M0 ${y(limit)}H${WIDTH}`} />}
        <polyline points={line(past, 0).join(" ")} />
        <polyline class="ahead" points={onward(values).join(" ")} />
      </svg>
      <small class="ends quiet">
        <span>{dateTimeText(nowMs - past.length * stepMs)}</span>
        <span>{dateTimeText(nowMs + values.length * stepMs)}</span>
      </small>
    </>
  );
}
