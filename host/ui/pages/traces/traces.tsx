/** Where the time is lost: latency by hop, and one message's way as a waterfall. */

import {
  durationText,
  HOPS,
  type HopTimes,
  type Trace,
  type TracesView,
} from "../../../model/service/traces.ts";
import { ONCE, useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { Failure } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { timeText } from "../../format.ts";
import { useRoute, withQuery } from "../../route.ts";

const AGAIN_MS = 3000;
const TRACES_SHOWN = 40;
const MOODS = { sampled: "plain", slow: "warned", failed: "bad" } as const;

export function Traces() {
  const { answer: view } = useAnswer<TracesView>("api/traces", { againMs: AGAIN_MS });
  const id = useRoute().params.get("id");
  if (view === undefined) return <h1>Traces</h1>;
  // Those that somebody looks for come first.
  const traces = view.traces.toSorted(
    (a, b) => Number(a.reason === "sampled") - Number(b.reason === "sampled"),
  );
  return (
    <>
      <h1>Traces</h1>
      {id !== null && <Waterfall key={id} id={id} cause={view} />}
      <section class="panel" aria-labelledby="hops">
        <h2 id="hops">Where is the time lost?</h2>
        <p>
          <Prose text={view.verdict} />
        </p>
        <Hops hops={view.hops} />
      </section>
      {traces.length > 0 && (
        <section class="panel" aria-labelledby="kept">
          <h2 id="kept">Traces stored on this node</h2>
          <ol class="log">
            {traces.slice(0, TRACES_SHOWN).map((trace) => (
              <li key={trace.id}>
                <time>{timeText(trace.startMs, nowMs())}</time>{" "}
                <span class={`said ${MOODS[trace.reason]}`}>{trace.reason}</span>{" "}
                <a href={withQuery("#/traces", { id: trace.id })} onClick={() => scrollTo(0, 0)}>
                  {trace.device}
                </a>{" "}
                <span>
                  {trace.kind}, {durationText(trace.durationMs)}
                  {trace.error && `: ${trace.error}`}
                </span>
              </li>
            ))}
          </ol>
        </section>
      )}
    </>
  );
}

function Hops({ hops }: { readonly hops: readonly HopTimes[] }) {
  // A batch waits on purpose, and would dwarf the rest.
  const fullMs = Math.max(...hops.filter(({ hop }) => hop !== "batch").map(({ p99Ms }) => p99Ms));
  return (
    <ol class="spans">
      {hops.map(({ hop, medianMs, p99Ms, busyShare }) => (
        <li key={hop}>
          <strong>{hop}</strong>
          <div aria-hidden="true">
            <Bar from={0} length={p99Ms / fullMs} isStrong={false} />
            <Bar from={0} length={medianMs / fullMs} isStrong={medianMs <= fullMs} />
          </div>
          <span>
            {durationText(medianMs)}, p99 {durationText(p99Ms)}
            {busyShare !== undefined && `, busy ${Math.round(busyShare * 100)} %`}
          </span>
          <small>{HOPS[hop].what}</small>
        </li>
      ))}
    </ol>
  );
}

function Waterfall({ id, cause }: { readonly id: string; readonly cause: unknown }) {
  const { answer: trace, failure } = useAnswer<Trace>(`api/traces/${encodeURIComponent(id)}`, {
    cause,
    againMs: ONCE,
  });
  if (trace === undefined) return <Failure text={failure} />;
  const { device, kind, seq, boot, error, startMs, durationMs, spans } = trace;
  return (
    <section class="panel" aria-labelledby="trace">
      <h2 id="trace">
        <DeviceLink id={device} />: {kind} {seq} of boot {boot} took {durationText(durationMs)}
      </h2>
      <p class="quiet">
        {error && `Failed: ${error}. `}The solid bars are the critical path, which determines the total time.{" "}
        <code>{id}</code>
      </p>
      <ol class="spans">
        {spans.map((span) => (
          <li key={span.spanId}>
            <strong>{span.hop}</strong>
            <div aria-hidden="true">
              <Bar
                from={(span.startMs - startMs) / durationMs}
                length={span.durationMs / durationMs}
                isStrong={span.isCritical}
              />
            </div>
            <span>{durationText(span.durationMs)}</span>
            <small>{HOPS[span.hop].what}</small>
          </li>
        ))}
      </ol>
    </section>
  );
}

/** In shares of the width; 0 of 0 is none. */
function Bar(bar: { readonly from: number; readonly length: number; readonly isStrong: boolean }) {
  const percent = (share: number): string => `${Math.min(1, share || 0) * 100}%`;
  return (
    <i class={bar.isStrong ? "strong" : ""} style={{ left: percent(bar.from), width: percent(bar.length) }} />
  );
}
