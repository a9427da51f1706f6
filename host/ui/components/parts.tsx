/** Small pieces that several views use. */
import type { ComponentChildren } from "preact";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { isAsleep } from "../../model/sleep.ts";
import { nowMs } from "../clock.ts";
import { timeText } from "../format.ts";
import { store } from "../store.ts";
import { moodOf } from "../triage.ts";

/** Shows a state as a word and a shape. It names the owner, `servedBy`, if that has not reported a state. */
export function StateMark({
  device,
}: {
  readonly device: Pick<DeviceSummary, "servedBy" | "stopped" | "asleepUntilMs" | "lastSeenMs"> & {
    readonly state: string;
  };
}) {
  const { state, servedBy, stopped } = device;
  if (store.connection === "lost")
    return (
      <span class="state unknown">
        <span aria-hidden="true">◌</span> <span class="word">was {state}</span>
      </span>
    );
  if (isAsleep(device, nowMs()))
    return (
      <span class={stopped === undefined ? "state asleep" : "state bad"}>
        <span aria-hidden="true">☾</span>{" "}
        <span class="word">
          {stopped !== undefined && "stopped, "}asleep until {timeText(device.asleepUntilMs, nowMs())}
        </span>
      </span>
    );
  if (stopped !== undefined && state === "online")
    return (
      <span class="state bad">
        <span aria-hidden="true">■</span> <span class="word">stopped</span>
      </span>
    );
  const shape = state === "online" ? "●" : state === "offline" ? "○" : "◌";
  return (
    <span class={`state ${state}`}>
      <span aria-hidden="true">{shape}</span>{" "}
      <span class="word">{servedBy !== undefined && state === "unknown" ? `at ${servedBy}` : state}</span>
    </span>
  );
}

export function Severity({ of }: { readonly of: string }) {
  return <span class={`pill ${moodOf(of)}`}>{of}</span>;
}

/** A text of the gateway's, in which commands stand between backticks. */
export function Prose({ text }: { readonly text: string }) {
  return (
    <>{text.split(/`([^`]+)`/).map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</>
  );
}

const RECENT_SHOWN = 5;

/** A history, newest first, whose older items are folded away. */
export function Recent({ children }: { readonly children: ComponentChildren[] }) {
  if (children.length === 0) return null;
  return (
    <>
      <h3>History</h3>
      <ol class="past">{children.slice(0, RECENT_SHOWN)}</ol>
      {children.length > RECENT_SHOWN && (
        <details>
          <summary>{children.length - RECENT_SHOWN} older</summary>
          <ol class="past">{children.slice(RECENT_SHOWN)}</ol>
        </details>
      )}
    </>
  );
}

export function Empty({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      <p>{children}</p>
    </div>
  );
}

export function TableHead({ columns }: { readonly columns: readonly string[] }) {
  return (
    <thead>
      <tr>
        {columns.map((column) => (
          <th key={column} scope="col">
            {column}
          </th>
        ))}
      </tr>
    </thead>
  );
}

export function Figure({
  label,
  value,
  note,
}: {
  readonly label: string;
  readonly value: string;
  readonly note?: string | undefined;
}) {
  return (
    <div class="figure">
      <dt>{label}</dt>
      <dd>
        {value}
        {note === undefined ? null : <small> {note}</small>}
      </dd>
    </div>
  );
}
