/** One state over time, as a band with a colour for each value. The list below it says the same in words. */

import { useMemo, useState } from "preact/hooks";
import { withGaps } from "../../../model/gaps.ts";
import type { DeviceSummary, StateChange, StateTimeline } from "../../../model/service/devices.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { Pending } from "../../components/loading.tsx";
import { saveCsv } from "../../csv.ts";
import { ageText, counted, dateTimeText, timeText } from "../../format.ts";
import { withQuery } from "../../route.ts";
import { SERIES_MAX } from "../../series.ts";
import { fixed, spanOf, type TimeRange } from "../../time-range.ts";
import { stateOf, stateText } from "../../values.ts";

const ASK_AGAIN_MS = 60_000;
const LISTED_MAX = 100;

interface TimelineProps {
  readonly device: DeviceSummary;
  readonly name: string;
  readonly range: TimeRange;
}

const lengthText = (ms: number): string => (ms < 2000 ? `${(ms / 1000).toFixed(1)} s` : ageText(ms));

/** The answer for one state and range must not be shown or saved for another. */
export function Timeline(props: TimelineProps) {
  return <Band key={JSON.stringify([props.device.id, props.name, props.range])} {...props} />;
}

function Band({ device, name, range }: TimelineProps) {
  const [isOpen, setOpen] = useState(false);
  const span = spanOf(range, nowMs());
  const from = useMemo(() => fixed(span).from, [range.from]);
  const path = withQuery(`api/devices/${device.id}/states`, { state: name, from, to: range.to });
  const { answer, failure } = useAnswer<StateTimeline>(path, {
    cause: device.reported?.[name],
    againMs: ASK_AGAIN_MS,
  });
  if (answer === undefined) return <Pending failure={failure} text="Waiting for the gateway …" />;
  const { olderMs = 0 } = answer;
  const endMs = Math.min(span.toMs, nowMs());
  // The gateway stores an absence only once it has reported the device as silent.
  const lostMs = Math.max(device.lastSeenMs, (answer.changes.at(-1)?.timeMs ?? 0) + 1);
  const isLost = device.state === "offline" && lostMs < endMs;
  const changes = withGaps(
    answer.changes,
    isLost ? [{ fromMs: lostMs, toMs: Number.POSITIVE_INFINITY }] : [],
  );
  const stretches = changes
    .map((change, at) => ({ ...change, toMs: changes[at + 1]?.timeMs ?? Math.max(endMs, change.timeMs) }))
    .filter(({ toMs }) => toMs >= span.fromMs)
    .map((one) => ({
      ...one,
      fromMs: Math.max(one.timeMs, span.fromMs),
      text: stateText(device, name, one.value),
    }));
  const values = [...new Set(stretches.map(({ value }) => value))].sort();
  const colorOf = (value: StateChange["value"]): string => {
    if (value === null) return "transparent";
    if (typeof value !== "boolean") return `var(--series-${values.indexOf(value) % SERIES_MAX})`;
    return value === (stateOf(device, name)?.isInverted ?? false) ? "var(--line)" : "var(--series-1)";
  };
  const totalMs = (value: StateChange["value"]): number =>
    stretches.reduce((sum, one) => sum + (one.value === value ? one.toMs - one.fromMs : 0), 0);
  const percent = (ms: number): string => `${Math.min(100, (100 * ms) / (span.toMs - span.fromMs))}%`;
  const rows = () => stretches.map(({ fromMs, value, text }) => [new Date(fromMs), value, text]);
  return (
    <div class="timeline">
      <div class="band" aria-hidden="true">
        {stretches.map(({ fromMs, toMs, timeMs, value, text }, at) => (
          <span
            key={at}
            title={`${text} from ${dateTimeText(timeMs)}`}
            style={{
              left: `min(${percent(fromMs - span.fromMs)}, 100% - 2px)`,
              width: percent(toMs - fromMs),
              background: colorOf(value),
              zIndex: colorOf(value).includes("series") ? 1 : 0,
            }}
          />
        ))}
      </div>
      <p class="ends">
        <small>{timeText(span.fromMs, nowMs())}</small>
        <small>{range.to === "" ? "now" : timeText(span.toMs, nowMs())}</small>
      </p>
      <p class="totals">
        {values.slice(0, SERIES_MAX).map((value) => (
          <span key={JSON.stringify(value)}>
            <span class="swatch" style={{ background: colorOf(value) }} /> {stateText(device, name, value)}{" "}
            <small>for {lengthText(totalMs(value))}</small>
          </span>
        ))}
      </p>
      <details onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          {counted(stretches.length, "value")} in this range
          {olderMs > span.fromMs && "; zoom in for older ones"}
        </summary>
        <ol class="past">
          {isOpen &&
            stretches
              .slice(-LISTED_MAX)
              .reverse()
              .map(({ timeMs, toMs, text }, at) => (
                <li key={at}>
                  <time>{dateTimeText(timeMs)}</time> <strong>{text}</strong> for {lengthText(toMs - timeMs)}
                </li>
              ))}
        </ol>
        <button
          type="button"
          onClick={() => saveCsv(`${device.id}-${name}`, [["time", "value", "meaning"], ...rows()], span)}
        >
          Save all as CSV
        </button>
      </details>
    </div>
  );
}
