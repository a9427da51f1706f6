/** The gateway itself: whether it is well, what it carries, what it keeps; and errors by code. */

import { useLoad } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { GatewayHealth } from "../../components/health.tsx";
import { Pending } from "../../components/loading.tsx";
import { Empty, Figure, Prose, Severity, TableHead } from "../../components/parts.tsx";
import { Nodes } from "../../components/site.tsx";
import { agoText, bytesText, counted, countText, dateTimeText, numberText } from "../../format.ts";
import { ask, useStore } from "../../store.ts";
import { UnmatchedTopics } from "../device/raw-messages.tsx";
import { byDevice, latencySeconds, parseMetrics, type Scrape } from "./metrics.ts";

const METRICS_EVERY_MS = 5000;

export function Gateway() {
  const { model, session } = useStore();
  const { info, health } = model;
  const scrape = useMetrics();
  const { residentBytes: memory, eventLoopDelayMs: delayMs } = health?.resources ?? {};
  const rate = [...model.rates.values()].reduce((sum, it) => sum + it, 0);
  if (info === undefined || health === undefined) return <Pending />;
  const { state, summary = state } = health;
  const mood = state === "ok" && summary !== "ok" ? "warned" : state;
  const { totals, log, forwarder } = info;
  return (
    <>
      <h1>
        Gateway of {info.site} <span class={`health ${mood}`}>{summary}</span>
      </h1>
      <Nodes />
      {session?.role === "admin" ? (
        <p>
          <a href="#/settings">Settings and their history</a>
        </p>
      ) : null}
      <dl class="summary">
        <Figure label="Started" value={agoText(nowMs() - info.startedMs)} note={`version ${info.version}`} />
        <Figure
          label="Readings"
          value={`${numberText(rate)}/s`}
          note={`${countText(totals.readings)} in all`}
        />
        <Figure label="Memory" value={memory === undefined ? "–" : bytesText(memory)} />
        <Figure
          label="Event loop delay"
          value={delayMs === undefined ? "–" : `${numberText(delayMs)} ms`}
          note="99th percentile"
        />
        <Figure
          label="Log"
          value={bytesText(log.syncedOffset - log.startOffset)}
          note={`synced up to ${countText(log.syncedOffset)}`}
        />
        <Figure
          label="Duplicates"
          value={numberText(totals.duplicates)}
          note="acknowledged again, stored only once"
        />
        <Figure
          label="Commands"
          value={`${totals.commandsAcked} of ${totals.commandsSent}`}
          note="answered"
        />
      </dl>
      <GatewayHealth health={health} />
      <Latencies scrape={scrape} />
      <Links scrape={scrape} />
      {forwarder === undefined ? null : (
        <>
          <h2>Forwarding</h2>
          <p>
            To {forwarder.target}: {forwarder.connected ? "connected" : "not connected"},{" "}
            {countText(forwarder.forwarded)} messages forwarded, {bytesText(forwarder.backlogBytes)} waiting.
          </p>
        </>
      )}
      <UnmatchedTopics />
    </>
  );
}

/** /metrics, read now and then. */
function useMetrics(): Scrape | undefined {
  const read = async (signal: AbortSignal): Promise<Scrape> =>
    parseMetrics(await (await ask<Blob>("metrics", { signal, isFile: true })).text());
  return useLoad("metrics", read, { againMs: METRICS_EVERY_MS }).answer;
}

const LATENCIES = [
  { of: "log_sync", label: "Writing the log to disk", note: "acknowledgements wait for this" },
  { of: "http_request", label: "HTTP answer", note: "all routes" },
];

function Latencies({ scrape }: { readonly scrape: Scrape | undefined }) {
  if (scrape === undefined) return null;
  const text = (share: number, of: string): string => {
    const seconds = latencySeconds(scrape, { of, share });
    return seconds === undefined ? "–" : `${numberText(seconds * 1000)} ms`;
  };
  return (
    <>
      <h2>Latencies of the last minute</h2>
      <table class="plain named">
        <TableHead columns={["What", "Median", "99 %"]} />
        <tbody>
          {LATENCIES.map(({ of, label, note }) => (
            <tr key={of}>
              <th scope="row">
                {label} <small>{note}</small>
              </th>
              <td>{text(0.5, of)}</td>
              <td>{text(0.99, of)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

const LINK_COLUMNS = [
  { name: "tardigrade_serial_opens_total", label: "Opened" },
  { name: "tardigrade_serial_failures_total", label: "Lost" },
  { name: "tardigrade_serial_frames_damaged_total", label: "Damaged frames" },
  { name: "tardigrade_serial_retries_total", label: "Sent again" },
];

/** Ports of this machine: serial links and Firmata boards. */
function Links({ scrape }: { readonly scrape: Scrape | undefined }) {
  const { model } = useStore();
  if (scrape === undefined) return null;
  const columns = LINK_COLUMNS.map(({ name }) => byDevice(name, scrape));
  const devices = [...new Set(columns.flatMap((column) => [...column.keys()]))].sort();
  if (devices.length === 0) return null;
  return (
    <>
      <h2>Links</h2>
      <table class="plain dense">
        <TableHead columns={["Device", "State", ...LINK_COLUMNS.map(({ label }) => label)]} />
        <tbody>
          {devices.map((device) => (
            <tr key={device} data-link={device}>
              <th scope="row">
                <DeviceLink id={device} />
              </th>
              <td>{model.devices.get(device)?.state ?? "never connected"}</td>
              {columns.map((column, at) => (
                <td key={LINK_COLUMNS[at]?.label}>{countText(column.get(device) ?? 0)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

export function Errors() {
  const { model } = useStore();
  return (
    <>
      <h1>Errors</h1>
      {model.errors.length === 0 ? (
        <Empty title="No error">
          Since it started, the gateway has rejected nothing and no device has reported an error.
        </Empty>
      ) : null}
      {model.errors.map(({ code, component, severity, count, perMinute, lastMs, last, help }) => (
        <details key={`${code} ${component}`} class="panel">
          <summary>
            <Severity of={severity} /> <code>{code}</code> in {component}, {counted(count, "time")}
            <small>
              {" "}
              {numberText(perMinute)} a minute, last {agoText(nowMs() - lastMs)}
            </small>
          </summary>
          <p>
            <Prose text={help} />
          </p>
          <ul>
            {last.map(({ timeMs, message, device }, at) => (
              <li key={`${timeMs} ${at}`}>
                <time>{dateTimeText(timeMs)}</time> {device === undefined ? "" : <DeviceLink id={device} />}{" "}
                {message}
              </li>
            ))}
          </ul>
        </details>
      ))}
    </>
  );
}
