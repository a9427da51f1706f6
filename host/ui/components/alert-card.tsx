/** One alert: what, where, since when, why and what to do, with one click to answer it. */

import { useId, useState } from "preact/hooks";
import { headlineOf, isSummaryDetail } from "../../model/alerts/headline.ts";
import { shownCause } from "../../model/alerts/obvious-causes.ts";
import { wordOfState } from "../../model/alerts/quiet.ts";
import {
  type AlertMatch,
  type AlertStep,
  type AlertView,
  COMMENT_CHARS_MAX,
} from "../../model/service/alerts.ts";
import { submitTo, useAction } from "../action.ts";
import { nowMs } from "../clock.ts";
import { ageText, countText, timeText, valueText } from "../format.ts";
import { useRefusal } from "../refusal.ts";
import { withQuery } from "../route.ts";
import { SERIES_MAX, seriesKey, seriesKeysOf } from "../series.ts";
import { siteName, store } from "../store.ts";
import { durationMsOf, durationText } from "../time-range.ts";
import { isUnanswered, moodOf, stateOf, titleOf } from "../triage.ts";
import { DeviceLink } from "./device-link.tsx";
import { AlertConfirmations } from "./doubts.tsx";
import { Choice, Failure, Input } from "./fields.tsx";
import { NewSensors } from "./new-sensors.tsx";
import { Prose, Severity } from "./parts.tsx";
import { DURATIONS, unshelve } from "./quiet.tsx";

const DEVICES_SHOWN = 3;
/** A chart of an alert shows so much before and after it. */
const AROUND_MS = 1_800_000;
const STEP_WORDS: Readonly<Record<string, string>> = {
  silenced: "shelved",
  maintenance: "shelved",
  unsilenced: "unshelved",
};

interface Props {
  readonly alert: AlertView;
}

type Send = (path: string, body: object) => Promise<void>;

export function AlertCard({ alert }: Props) {
  const title = useId();
  const [isOpen, setOpen] = useState(false);
  const [comment, setComment] = useState("");
  const [duration, setDuration] = useState("1h");
  const isOver = stateOf(alert) === "resolved";
  const action = useAction();
  /** Sends a request with the typed note, and empties the field unless it has changed meanwhile. */
  const send: Send = async (path, body) => {
    const remark = comment.trim() === "" ? {} : { comment: comment.trim() };
    await store.changeAlerts(path, { method: "POST", body: { ...body, ...remark } });
    setComment((typed) => (typed === comment ? "" : typed));
  };
  const refusal = useRefusal();
  const addNote = () =>
    action.run(async () => (comment.trim() === "" ? undefined : acknowledge(alert, send)));
  const facts = Object.entries({
    What: isSummaryDetail(alert) ? alert.summary : undefined,
    "Blind rules": alert.blindRules?.join(", "),
    Suspect: alert.suspect,
    "Likely cause": shownCause(alert),
    "Next step": alert.advice,
    Effects: alert.effects?.join("; "),
  }).filter(([, text]) => text);
  return (
    <article
      class={`alert ${isUnanswered(alert) ? moodOf(alert.severity) : "plain"}`}
      aria-labelledby={title}
    >
      <div>
        <h2 id={title}>{isSummaryDetail(alert) ? headlineOf(alert) : titleOf(alert)}</h2>
        <Where alert={alert} devicesMax={isOpen ? undefined : DEVICES_SHOWN} />
      </div>
      {facts.length > 0 && (isOpen || !isOver) && (
        <dl>
          {facts.map(([label, text = ""]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>
                <Prose text={text} />
              </dd>
            </div>
          ))}
        </dl>
      )}
      <div class="actions">
        {!isOver && !alert.isReadOnly && <Answers alert={alert} send={send} duration={duration} />}
        {!isOver && <AlertConfirmations alert={alert} />}
        {!isOver && <NewSensors alert={alert} />}
        {Object.entries({ Link: alert.notice?.link, Picture: alert.notice?.picture }).map(
          ([label, url]) =>
            url && (
              <a key={label} href={url} target="_blank" rel="noreferrer">
                {label}
              </a>
            ),
        )}
        <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Details
        </button>
      </div>
      {isOpen && (
        <div class="details">
          <Details alert={alert} />
          {!isOver && alert.isReadOnly && (
            <p class="quiet">An operator of the whole site answers this alert.</p>
          )}
          {!alert.isReadOnly && (
            <form class="filters" onSubmit={submitTo(addNote)}>
              <Input
                class="grow"
                label="Note"
                maxLength={COMMENT_CHARS_MAX}
                value={comment}
                onInput={(event) => setComment(event.currentTarget.value)}
              />
              <button
                type="submit"
                disabled={refusal !== undefined}
                title={refusal}
                aria-busy={action.isBusy}
              >
                {isOver || isTaken(alert) ? "Add note" : "Save and acknowledge"}
              </button>
              {!isOver && (
                <Choice label="Shelve for" value={duration} options={DURATIONS} onChange={setDuration} />
              )}
              <Failure text={action.failure} />
            </form>
          )}
        </div>
      )}
    </article>
  );
}

function Where({ alert, devicesMax }: Props & { readonly devicesMax: number | undefined }) {
  const {
    raisedMs,
    sinceMs = raisedMs,
    clearedMs,
    endedMs = clearedMs,
    place,
    gateways = [],
    devices = [],
  } = alert;
  const [state, now] = [stateOf(alert), nowMs()];
  const [site] = alert.id.split("/");
  const shown = devices.slice(0, devicesMax);
  const more = (alert.deviceCount ?? devices.length) - shown.length;
  const by = alert.history?.findLast(({ step }) => step === state)?.by;
  const untilMs =
    store.model.silences.find(({ id }) => id === alert.silence)?.untilMs ?? alert.acknowledgedUntilMs;
  return (
    <p class="meta">
      <Severity of={alert.severity} />
      {store.fleet?.isAllSites && site && (
        <a href={`sites/${site}/`}>
          <strong>{siteName(site)}</strong>
        </a>
      )}
      {state !== "raised" && (
        <span class="pill good">
          {wordOfState(state)}
          {by !== undefined && ` by ${by}`}
          {untilMs !== undefined && state !== "resolved" && ` until ${timeText(untilMs, now)}`}
        </span>
      )}
      {alert.isPast && <span class="pill warned">past breach</span>}
      {endedMs !== undefined && clearedMs === undefined && <span class="pill good">back to normal</span>}
      <span>
        {endedMs === undefined
          ? `since ${timeText(sinceMs, now)}`
          : `${timeText(sinceMs, now)} to ${timeText(endedMs, now)}`}{" "}
        ({ageText((endedMs ?? now) - sinceMs)})
      </span>
      {place !== undefined && (
        <a href={withQuery(store.fleet?.isAllSites ? "#/devices" : "#/", { place })}>{place}</a>
      )}
      {gateways.map((name) => (
        <a key={`node ${name}`} href={store.fleet?.isAllSites ? `sites/${site}/` : "#/gateway"}>
          node {name}
        </a>
      ))}
      {shown.map((id) => (
        <DeviceLink key={id} id={id} />
      ))}
      {more > 0 && <span>and {countText(more)} more</span>}
    </p>
  );
}

/** It covers the devices that the card has shown, and none that has joined since. */
function acknowledge({ id, raisedMs, devices, deviceCount }: AlertView, send: Send): Promise<void> {
  return send("api/alerts/acknowledge", { id, seen: { raisedMs, devices, deviceCount } });
}

function isTaken(alert: AlertView): boolean {
  const last = alert.history?.findLast(({ step }) => step === "acknowledged" || step === "raised");
  return stateOf(alert) === "acknowledged" || (!isUnanswered(alert) && last?.step === "acknowledged");
}

/** Returns the words for a step of the history, which follows the `earlier` ones. */
function stepText({ step, update, isReminder, comment }: AlertStep, earlier: readonly AlertStep[]): string {
  if (step === "raised" && earlier.length > 0)
    return `raised again, because ${update === "grew" ? "a device has joined" : "the acknowledgement has ended"}`;
  const before = earlier.findLast((one) => one.step === "acknowledged" || one.step === "raised");
  const isAnswered = before?.step === "acknowledged" || earlier.at(-1)?.step === "resolved";
  if (step === "acknowledged" && comment !== undefined && isAnswered) return "note";
  const again = isReminder ? " again as a reminder" : ` again because it ${update}`;
  return `${STEP_WORDS[step] ?? step}${update === undefined ? "" : again}`;
}

/** The buttons stay when they are used, so that the keyboard keeps its place. */
function Answers({ alert, send, duration }: Props & { readonly send: Send; readonly duration: string }) {
  const refusal = useRefusal();
  const { run, failure, isBusy } = useAction();
  const { id, silence } = alert;
  // A wider silence covers other alerts, too: it is ended where it is listed.
  const own = store.model.silences.find((one) => one.id === silence && one.match.alert === id);
  const scope = scopeOf(alert);
  const toggle = () => {
    const body = { match: { alert: id, ...scope }, forMs: durationMsOf(duration) };
    return own === undefined ? send("api/silences", body) : unshelve(own.id);
  };
  const guard = { disabled: refusal !== undefined, title: refusal, "aria-busy": isBusy };
  // The second half of a double click would undo the first, or hit the alert that has moved up.
  const once = (work: () => Promise<void>) => (click: MouseEvent) => click.detail > 1 || run(work);
  return (
    <>
      <button
        type="button"
        class={isUnanswered(alert) ? "primary" : ""}
        aria-disabled={isTaken(alert)}
        {...guard}
        onClick={isTaken(alert) ? undefined : once(() => acknowledge(alert, send))}
      >
        {isTaken(alert) ? "Acknowledged" : "Acknowledge"}
      </button>
      {((silence === undefined && scope) || own !== undefined) && (
        <button type="button" {...guard} onClick={once(toggle)}>
          {own === undefined ? `Shelve ${durationText(duration)}` : "Unshelve"}
        </button>
      )}
      <Failure text={failure} />
    </>
  );
}

/** A silence of a limited log-in must name a device or one of its tags. Returns undefined if none covers the alert. */
function scopeOf({ devices = [] }: AlertView): AlertMatch | undefined {
  const { session, model } = store;
  if (session?.tags === undefined) return {};
  const [device, second] = devices;
  if (device !== undefined && second === undefined) return { device };
  const tag = session.tags.find((one) => devices.every((id) => model.devices.get(id)?.tags?.includes(one)));
  return tag === undefined ? undefined : { tag };
}

function Details({ alert }: Props) {
  const { code, raisedMs, sinceMs = raisedMs, clearedMs, devices = [], values = [], history = [] } = alert;
  const range = {
    from: Math.round(sinceMs - AROUND_MS),
    to: clearedMs === undefined ? "" : Math.round((alert.endedMs ?? clearedMs) + AROUND_MS),
  };
  const series =
    values.length > 0
      ? values.slice(0, SERIES_MAX).map(seriesKey)
      : seriesKeysOf(devices.flatMap((id) => store.model.devices.get(id) ?? []));
  return (
    <>
      <div class="columns">
        <div>
          <h3>History</h3>
          <ol class="past">
            {history.map((one, at) => (
              <li key={`${one.step} ${one.timeMs} ${one.update} ${one.to}`}>
                <time>{timeText(one.timeMs, nowMs())}</time> {stepText(one, history.slice(0, at))}
                {one.by !== undefined && ` by ${one.by}`}
                {one.to?.length ? ` (${one.to.join(", ")})` : ""}
                {one.comment !== undefined && `: ${one.comment}`}
              </li>
            ))}
          </ol>
        </div>
        {values.length > 0 && (
          <div>
            <h3>Last values</h3>
            <ul class="past">
              {values.map(
                ({
                  device,
                  metric,
                  label = metric,
                  value,
                  unit,
                  timeMs,
                  worst = value,
                  worstMs = timeMs,
                }) => (
                  <li key={`${device} ${metric} ${timeMs}`}>
                    <time>{timeText(timeMs, nowMs())}</time> {device} {label}{" "}
                    <strong>{valueText(value, unit)}</strong>
                    {worst !== value && `, worst ${valueText(worst, unit)} at ${timeText(worstMs, nowMs())}`}
                  </li>
                ),
              )}
            </ul>
          </div>
        )}
      </div>
      <p class="meta">
        <code>{code}</code>
        {series.length > 0 && (
          <a href={withQuery("#/charts", { s: series, ...range })}>Chart around that time</a>
        )}
        <a
          hidden={alert.id.startsWith("/")}
          href={withQuery(`${store.fleet?.isAllSites ? `sites/${alert.id.split("/")[0]}/` : ""}#/logs`, {
            device: devices.length === 1 ? devices.map((id) => id.replace(/.*\//, "")) : "",
            ...range,
          })}
        >
          Logs around that time
        </a>
      </p>
    </>
  );
}
