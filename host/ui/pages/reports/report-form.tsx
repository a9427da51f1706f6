/** The choices of a report: its devices, metrics, time and limits. */
import type { ComponentChildren } from "preact";
import { RELATIVE_PERIODS } from "../../../model/service/consumption.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { REPORT_UNITS } from "../../../model/service/reports.ts";
import { submitTo } from "../../action.ts";
import { nowMs } from "../../clock.ts";
import { Choice, Input } from "../../components/fields.tsx";
import { dateTimeText, wordsOf } from "../../format.ts";
import { store, useStore } from "../../store.ts";
import { titleOfValue } from "../../values.ts";
import { nameOf, sortByName } from "../dashboards/directory.ts";

const NAMES = ["target", "metric", "from", "to", "by", "below", "above", "gapMinutes"] as const;
/** A choice that was not made is empty. */
export type Choices = Readonly<Record<(typeof NAMES)[number], string>>;

/** A fleet's page knows only so many devices, so with more the others must be typed. */
const FLEET_LISTED_MAX = 199;
const OTHER_DAYS = "days";
const DAY = /^(\d{4}-\d\d-\d\d)?$/;

export function choicesIn(params: Pick<URLSearchParams, "get">): Choices {
  return Object.fromEntries(NAMES.map((name) => [name, params.get(name) ?? ""])) as Choices;
}

/** Returns the word, such as last-week, if the report's time moves with the calendar. */
export function relativeOf({ from, to }: Choices): keyof typeof RELATIVE_PERIODS | undefined {
  return from === to && Object.hasOwn(RELATIVE_PERIODS, from)
    ? (from as keyof typeof RELATIVE_PERIODS)
    : undefined;
}

export function daysText({ from, to }: Choices): string {
  if (from === "") return `Until ${to || "now"}`;
  return from === to ? from : `${from} to ${to || "now"}`;
}

export const TIMES = Object.keys(RELATIVE_PERIODS).map((word) => [word, wordsOf(word)] as const);

interface FormProps {
  readonly choices: Choices;
  readonly onChange: (choices: Choices) => void;
  readonly onShow: () => void;
  /** Further buttons. */
  readonly children: ComponentChildren;
}

export function ReportForm({ choices, onChange, onShow, children }: FormProps) {
  const change = (some: Partial<Choices>): void => onChange({ ...choices, ...some });
  const devices = sortByName([...useStore().model.devices.values()]);
  const { target, from, to } = choices;
  const field = (name: keyof Choices) => ({
    value: choices[name],
    onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) =>
      change({ [name]: currentTarget.value }),
  });
  // A link may have a time such as 2026-03, which the fields for days cannot show.
  const time =
    relativeOf(choices) ?? (DAY.test(from) && DAY.test(to) ? OTHER_DAYS : `${from} to ${to || "now"}`);
  const chooseTime = (word: string): void =>
    change(
      word === OTHER_DAYS
        ? { from: `${dateTimeText(nowMs()).slice(0, 7)}-01`, to: "" }
        : { from: word, to: word },
    );
  const chosen = devices.filter(({ id, tags }) =>
    ["", id, ...(tags ?? []).map((tag) => `tag:${tag}`)].includes(target),
  );
  return (
    <form class="filters report-form unprinted" onSubmit={submitTo(onShow)}>
      <Devices devices={devices} value={target} onChange={(one) => change({ target: one, metric: "" })} />
      <Choice
        label="Time"
        value={time}
        options={[...TIMES, [OTHER_DAYS, "Other days"]]}
        onChange={chooseTime}
      />
      {time === OTHER_DAYS && <Input label="First day" type="date" {...field("from")} />}
      {time === OTHER_DAYS && <Input label="Last day" type="date" {...field("to")} />}
      <Choice
        label="A row for each"
        value={choices.by || "day"}
        options={REPORT_UNITS}
        onChange={(by) => change({ by })}
      />
      <Input label="Lower limit" type="number" step="any" placeholder="from the rules" {...field("below")} />
      <Input label="Upper limit" type="number" step="any" placeholder="from the rules" {...field("above")} />
      <Metrics devices={chosen} value={choices.metric} onChange={(metric) => change({ metric })} />
      <div class="actions">
        <button type="submit" class="primary">
          Show
        </button>
        {children}
      </div>
    </form>
  );
}

interface PickerProps {
  readonly devices: readonly DeviceSummary[];
  readonly value: string;
  readonly onChange: (value: string) => void;
}

function Devices({ devices, value, onChange }: PickerProps) {
  const tags = [...new Set(devices.flatMap((one) => one.tags ?? []))].sort();
  const options = [
    ...tags.map((tag) => [`tag:${tag}`, `All with the tag ${tag}`] as const),
    ...devices.map((one) => [one.id, nameOf(one)] as const),
  ];
  if (!store.fleet || (devices.length > 0 && devices.length <= FLEET_LISTED_MAX))
    return (
      <Choice label="Devices" value={value} options={[["", "All devices"], ...options]} onChange={onChange} />
    );
  return (
    <>
      <Input
        label="Devices"
        list="targets"
        placeholder="all, or such as tag:freezer"
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      <datalist id="targets">
        {options.map(([one, text]) => (
          <option key={one} value={one} label={text} />
        ))}
      </datalist>
    </>
  );
}

function Metrics({ devices, value, onChange }: PickerProps) {
  const ticked = value === "" ? [] : value.split(",");
  const labels = new Map([
    ...ticked.map((name) => [name, name] as const),
    ...devices.flatMap((device) =>
      device.metrics.map(({ name }) => [name, titleOfValue(device, name)] as const),
    ),
  ]);
  const toggle = (name: string): void =>
    onChange((ticked.includes(name) ? ticked.filter((one) => one !== name) : [...ticked, name]).join());
  return (
    <details class="metrics">
      <summary>Metrics: {ticked.map((name) => labels.get(name)).join(", ") || "all"}</summary>
      <div>
        {[...labels]
          .sort(([, a], [, b]) => a.localeCompare(b))
          .map(([name, label]) => (
            <label key={name} class="tick">
              <input type="checkbox" checked={ticked.includes(name)} onChange={() => toggle(name)} />
              {label}
            </label>
          ))}
      </div>
    </details>
  );
}
