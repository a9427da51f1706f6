/** Log search: events, log lines and errors of all devices, or the newest of one. */

import { useMemo } from "preact/hooks";
import { ENTRY_TYPES, LEVELS, type LogEntry } from "../../../model/service/log-search.ts";
import { nowMs } from "../../clock.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { Choice, CsvButton, DeviceField, Failure, SearchField } from "../../components/fields.tsx";
import { Severity } from "../../components/parts.tsx";
import { RangePicker, showSpan } from "../../components/range-picker.tsx";
import { counted, dateTimeText } from "../../format.ts";
import { entryText, type Found, findLogs, timeQuery, useLogs } from "../../log-data.ts";
import { type Params, setParams, useRoute, withQuery } from "../../route.ts";
import { store, useStore } from "../../store.ts";
import { rangeOf, spanOf } from "../../time-range.ts";

const PAGE_LINES = 200;
const DEVICE_LINES = 20;
const ALL_TIME = "2y";

export function Logs() {
  const { model } = useStore();
  const { params } = useRoute();
  const [text = "", device = "", level = "", type = "", before = ""] = [
    "text",
    "device",
    "level",
    "type",
    "before",
  ].map((name) => params.get(name) ?? "");
  const range = rangeOf(params, ALL_TIME);
  // Half an id is searched for as a word.
  const query = {
    level,
    type,
    ...(model.devices.has(device) ? { text, device } : { text: `${text} ${device}`.trim() }),
  };
  const found = useLogs({ ...query, before }, { range, count: PAGE_LINES });
  const { entries, next, isLoading } = found;
  const filter = (name: string) => (value: string) => setParams({ [name]: value, before: "" });
  const turn = (cursor: string): void => {
    setParams({ before: cursor }, "pushState");
    scrollTo(0, 0);
  };
  return (
    <>
      <h1>Logs</h1>
      <search class="filters">
        <SearchField value={text} hint="words in a line, an event or an error" onChange={filter("text")} />
        <DeviceField value={device} onChange={filter("device")} />
        <Choice
          label="Minimum level"
          value={level}
          options={[["", "any"], ...LEVELS.slice(1)]}
          onChange={filter("level")}
        />
        <Choice label="Type" value={type} options={[["", "all"], ...ENTRY_TYPES]} onChange={filter("type")} />
      </search>
      <div class="panel">
        <RangePicker range={range}>
          {range.to === "" && (
            <button type="button" onClick={() => showSpan(spanOf(range, nowMs()))}>
              Pause
            </button>
          )}
          <CsvButton
            name="logs"
            file={device ? `${device}-logs` : "logs"}
            span={spanOf(range, nowMs())}
            rows={() => csvOf({ ...query, ...timeQuery(range) })}
          />
          <output class="count">
            {isLoading
              ? "Searching …"
              : `${counted(entries.length, "entry", "entries")}${next === undefined ? "" : ", and more"}`}
          </output>
        </RangePicker>
        <Lines
          found={found}
          search={text}
          empty="No entry matches. Try fewer words, a lower level or a longer time range."
        />
        <div class="actions">
          {before !== "" && (
            <button type="button" onClick={() => turn("")}>
              Newest
            </button>
          )}
          {next !== undefined && (
            <button type="button" onClick={() => turn(next)}>
              Older
            </button>
          )}
        </div>
      </div>
    </>
  );
}

export function DeviceLog({ id }: { readonly id: string }) {
  const found = useLogs({ device: id }, { range: { from: ALL_TIME, to: "" }, count: DEVICE_LINES });
  return (
    <section class="panel" aria-labelledby="log">
      <div class="heading">
        <h2 id="log">Log</h2>
        <a href={withQuery("#/logs", { device: id })}>Search the whole log</a>
      </div>
      <Lines found={found} search="" empty="This device has logged nothing." />
    </section>
  );
}

function Lines({
  found,
  search,
  empty,
}: {
  readonly found: Found;
  readonly search: string;
  readonly empty: string;
}) {
  const { entries, failure, isLoading } = found;
  const lines = useMemo(
    () =>
      entries.map((entry) => (
        <li key={entry.id}>
          <time>{dateTimeText(entry.timeMs)}</time> <Severity of={entry.level} />{" "}
          {entry.device === "" ? <span /> : <DeviceLink id={entry.device} />}{" "}
          <samp>
            {highlighted(entryText(entry), search)}
            {isTraced(entry) && (
              <a class="trace" href={withQuery("#/traces", { id: entry.trace ?? "" })}>
                trace
              </a>
            )}
          </samp>
        </li>
      )),
    [entries, search],
  );
  return (
    <>
      <Failure text={failure} />
      {entries.length === 0 && !isLoading && failure === "" && <p class="quiet">{empty}</p>}
      <ol class="log" aria-busy={isLoading}>
        {lines}
      </ol>
    </>
  );
}

/** Of the others only a share is kept, and most links would lead nowhere. */
function isTraced({ trace, type, level }: LogEntry): boolean {
  return (
    trace !== undefined &&
    !store.isLimited &&
    (type === "gateway" || LEVELS.indexOf(level) >= LEVELS.indexOf("error"))
  );
}

function highlighted(text: string, search: string) {
  const words = search
    .replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")
    .split(/\s+/)
    .filter(Boolean);
  if (words.length === 0) return text;
  return text
    .split(new RegExp(`(${words.join("|")})`, "i"))
    .map((part, at) => (at % 2 === 0 ? part : <mark key={at}>{part}</mark>));
}

/** All that fits, not only the page that is shown. */
async function csvOf(query: Params): Promise<unknown[][]> {
  const { entries } = await findLogs(query, { count: Number.POSITIVE_INFINITY });
  const columns = ["device", "type", "level", "name", "value", "text"] as const;
  return [
    ["time", ...columns],
    ...entries.map((entry) => [new Date(entry.timeMs), ...columns.map((name) => entry[name])]),
  ];
}
