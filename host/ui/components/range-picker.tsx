/** Chooses a time range: a recent one, any two times, or a step from the one that is shown. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { nowMs } from "../clock.ts";
import { dateTimeText, timeText } from "../format.ts";
import { setParams } from "../route.ts";
import { durationText, fixed, moved, RECENT, type Span, spanOf, type TimeRange } from "../time-range.ts";
import { Failure, Input } from "./fields.tsx";

const STEPS = [
  ["Earlier", "‹", [-0.5, -0.5]],
  ["Zoom out", "−", [-0.5, 0.5]],
  ["Zoom in", "+", [0.25, -0.25]],
  ["Later", "›", [0.5, 0.5]],
] as const;

/** Another range begins at its first page. */
function showRange(range: TimeRange): void {
  setParams({ ...range, before: "" }, "pushState");
}

export function showSpan(span: Span): void {
  showRange(fixed(span));
}

export function RangePicker({
  range,
  children,
}: {
  readonly range: TimeRange;
  readonly children: ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  const [isEdited, setEdited] = useState(false);
  const now = nowMs();
  const span = spanOf(range, now);
  const chosen = `${timeText(span.fromMs, now)} to ${range.to === "" ? "now" : timeText(span.toMs, now)}`;
  return (
    <>
      <fieldset class="ranges" aria-label="Time range">
        <div class="segments">
          {RECENT.map((from) => (
            <button
              key={from}
              type="button"
              aria-pressed={range.from === from}
              onClick={() => showRange({ from, to: "" })}
            >
              {durationText(from)}
            </button>
          ))}
        </div>
        <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {RECENT.includes(range.from) ? "Dates" : chosen}
        </button>
        <div class="segments">
          {STEPS.map(([label, sign, shares]) => (
            <button
              key={label}
              type="button"
              aria-label={label}
              title={label}
              onClick={() => showSpan(moved(span, shares, now))}
            >
              {sign}
            </button>
          ))}
        </div>
        {/* A download would not have the dates that are typed, until they are shown. */}
        {!(isOpen && isEdited) && children}
      </fieldset>
      {isOpen && <Dates range={range} span={span} onEdit={setEdited} />}
    </>
  );
}

interface DatesProps {
  readonly range: TimeRange;
  readonly span: Span;
  readonly onEdit: (isEdited: boolean) => void;
}

function Dates({ range, span, onEdit }: DatesProps) {
  const local = (ms: number): string => dateTimeText(ms).slice(0, 16).replace(" ", "T");
  const shown = { From: local(span.fromMs), To: local(span.toMs) };
  const [typed, setTyped] = useState(shown);
  useLayoutEffect(() => {
    setTyped(shown);
    onEdit(false);
  }, [range.from, range.to]);
  const [failure, setFailure] = useState("");
  const show = (event: Event): void => {
    event.preventDefault();
    const [fromMs, toMs] = [Date.parse(typed.From), Date.parse(typed.To)];
    setFailure(fromMs < toMs ? "" : '"From" must be earlier than "To".');
    if (!(fromMs < toMs)) return;
    showSpan({ fromMs, toMs });
    onEdit(false);
  };
  return (
    <form class="filters" onSubmit={show}>
      {Object.entries(typed).map(([label, value]) => (
        <Input
          key={label}
          class="date"
          label={label}
          type="datetime-local"
          required
          value={value}
          onInput={(event) => {
            setTyped({ ...typed, [label]: event.currentTarget.value });
            onEdit(true);
          }}
        />
      ))}
      <button type="submit">Show</button>
      <Failure text={failure} />
    </form>
  );
}
