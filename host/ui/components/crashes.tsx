/** The health of releases, the distinct crashes, and the records of single boots and crashes. */
import { useEffect, useRef, useState } from "preact/hooks";
import type {
  CrashFrame,
  CrashGroup,
  CrashReport,
  ReleaseHealth,
  Restart,
} from "../../model/service/crashes.ts";
import { isCrash, isUnplanned } from "../../model/service/crashes.ts";
import { isOpen, type RolloutView } from "../../model/service/rollouts.ts";
import { duration } from "../../model/wording/amounts.ts";
import {
  figureText,
  frameText,
  RECORDING_DROPPED,
  RELEASE_FIGURES,
  releaseName,
  replayCommand,
  shownReleases,
  uptimeText,
} from "../../model/wording/crashes.ts";
import { useAnswer } from "../answer.ts";
import { nowMs } from "../clock.ts";
import { counted, timeText } from "../format.ts";
import { useRoute } from "../route.ts";
import { store } from "../store.ts";
import { DeviceLink, nameOfDevice } from "./device-link.tsx";

/** A phone has room for no more side by side. If more releases run, their table scrolls. */
const RELEASES_SHOWN = 3;
const GROUPS_SHOWN = 5;
const RESTARTS_SHOWN = 5;
const SITES_NAMED = 5;
const MOODS = {
  better: "good",
  worse: "bad",
  "no-clear-difference": "plain",
  "too-little-time": "plain",
} as const;

export function CrashOverview() {
  const { answer: report } = useAnswer<CrashReport>("api/crashes");
  if (report === undefined) return null;
  const { releases, crashes, withoutSites = [] } = report;
  return (
    <>
      {withoutSites.length > 0 && (
        <p class="quiet">
          This leaves out {counted(withoutSites.length, "site")}:{" "}
          {withoutSites.slice(0, SITES_NAMED).join(", ")}. A site needs version 0.7 or later, and the setting{" "}
          <code>forward.requests</code>.
        </p>
      )}
      {Array.from(
        Map.groupBy(releases, ({ app }) => app),
        ([app, all]) => (
          <Health key={app} app={app} releases={shownReleases(all, RELEASES_SHOWN)} />
        ),
      )}
      {releases.length > 0 && (
        <section class="panel" aria-labelledby="crashes">
          <h2 id="crashes">Crashes</h2>
          {crashes.length === 0 && <p class="quiet">No app has crashed.</p>}
          <Groups groups={crashes.slice(0, GROUPS_SHOWN)} />
          {crashes.length > GROUPS_SHOWN && (
            <details>
              <summary>{crashes.length - GROUPS_SHOWN} older</summary>
              <Groups groups={crashes.slice(GROUPS_SHOWN)} />
            </details>
          )}
        </section>
      )}
    </>
  );
}

function Health({ app, releases }: { readonly app: string; readonly releases: readonly ReleaseHealth[] }) {
  const figures = RELEASE_FIGURES.filter((figure) => releases.some((one) => figure.value(one) !== undefined));
  return (
    <section class="panel" aria-label={`Health of ${app}`}>
      <h2>Health of {app}</h2>
      <div class="release-columns" tabIndex={releases.length > RELEASES_SHOWN ? 0 : undefined}>
        <table class="plain release-health">
          <thead>
            <tr>
              <th scope="col">Version</th>
              {releases.map(({ version }) => (
                <th key={version} scope="col">
                  {version || "on trial"}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {figures.map((figure) => (
              <tr key={figure.title}>
                <th scope="row">{figure.title}</th>
                {releases.map((one) => (
                  <td key={one.version}>{figureText(figure, one)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {releases.map(
        ({ version, comparison }) =>
          comparison && (
            <p key={version}>
              <span class={`pill ${MOODS[comparison.verdict]}`}>{version || "on trial"}</span>{" "}
              {comparison.text}
            </p>
          ),
      )}
    </section>
  );
}

function Groups({ groups }: { readonly groups: readonly CrashGroup[] }) {
  return (
    <ul class="crashes">
      {groups.map((group) => (
        <Group key={group.id} group={group} />
      ))}
    </ul>
  );
}

function Group({ group }: { readonly group: CrashGroup }) {
  const { id, app, text, frames, count, units, devices, firstMs, lastMs, releases, newIn } = group;
  const [isUnfolded, setUnfolded] = useState(false);
  const [first, last] = [firstMs, lastMs].map((ms) => timeText(ms, nowMs()));
  return (
    <li data-mood="bad">
      <strong>{text}</strong>{" "}
      {newIn !== undefined && <span class="pill bad">new in {newIn || "a trial"}</span>}
      <Callers frames={frames} />
      <p>
        {counted(count, "time")} on {counted(units, "unit")},{" "}
        {first === last ? last : `from ${first} to ${last}`}, in{" "}
        {releases.map((one) => `${releaseName({ app, ...one })} (${one.count})`).join(" and ")}
      </p>
      <p class="links">
        {devices.map((device) => (
          <DeviceLink key={device} id={device} />
        ))}
        {units > devices.length && <span>and {units - devices.length} more</span>}
      </p>
      {!store.fleet?.isAllSites && (
        <details onToggle={(event) => setUnfolded(event.currentTarget.open)}>
          <summary>The last times of crash {id}</summary>
          {isUnfolded && <Occurrences crash={id} />}
        </details>
      )}
    </li>
  );
}

function Occurrences({ crash }: { readonly crash: string }) {
  const { answer } = useAnswer<{ restarts: readonly Restart[] }>(`api/restarts?crash=${crash}&limit=10`);
  return <Records restarts={answer?.restarts ?? []} namesDevices />;
}

/** Shows where a device has crashed while a rollout was open, if it has. Its page has the whole record. */
export function RolloutCrash({
  device,
  rollout,
}: {
  readonly device: string;
  readonly rollout: RolloutView;
}) {
  const { answer: { restarts = [] } = {} } = useAnswer<{ restarts: readonly Restart[] }>(
    `api/restarts?device=${device}`,
  );
  const endMs = isOpen(rollout) ? Number.POSITIVE_INFINITY : rollout.sinceMs;
  const crash = restarts.find(
    ({ reason, timeMs }) => isCrash(reason) && timeMs >= rollout.startedMs && timeMs <= endMs,
  );
  if (crash === undefined) return null;
  return (
    <p>
      <a href={`#/device/${device}?show=restarts`}>The crash of {nameOfDevice(device)}</a>: {crash.text}
    </p>
  );
}

/** A device that is no board has no records, and so no such part. */
export function DeviceRestarts({ id }: { readonly id: string }) {
  const { answer: { restarts = [] } = {} } = useAnswer<{ restarts: readonly Restart[] }>(
    `api/restarts?device=${id}`,
  );
  const panel = useRef<HTMLElement>(null);
  const isWanted = useRoute().params.get("show") === "restarts" && restarts.length > 0;
  useEffect(() => {
    if (isWanted) panel.current?.scrollIntoView();
  }, [isWanted]);
  if (restarts.length === 0) return null;
  return (
    <section ref={panel} class="panel" aria-labelledby="restarts">
      <h2 id="restarts">Restarts and crashes</h2>
      <Records restarts={restarts.slice(0, RESTARTS_SHOWN)} />
      {restarts.length > RESTARTS_SHOWN && (
        <details>
          <summary>{restarts.length - RESTARTS_SHOWN} older</summary>
          <Records restarts={restarts.slice(RESTARTS_SHOWN)} />
        </details>
      )}
    </section>
  );
}

function Records({
  restarts,
  namesDevices = false,
}: {
  readonly restarts: readonly Restart[];
  readonly namesDevices?: boolean;
}) {
  return (
    <ol class="crashes">
      {restarts.map((restart) => {
        const { device, timeMs, boot, reason, text, formerVersion, times, frames, before } = restart;
        const facts = [
          releaseName(restart) + (formerVersion === undefined ? "" : `, before that ${formerVersion}`),
          uptimeText(restart) ?? [],
          times === undefined ? [] : `${times} times`,
        ].flat();
        return (
          <li
            key={`${device} ${boot} ${timeMs} ${reason}`}
            data-mood={isCrash(reason) ? "bad" : isUnplanned(reason) ? "warned" : "plain"}
          >
            <time>{timeText(timeMs, nowMs())}</time> {namesDevices && <DeviceLink id={device} />} {text}{" "}
            <small>{facts.join("; ")}</small>
            {!namesDevices && <Callers frames={frames} />}
            {restart.recording !== undefined && (
              <p class="quiet">
                An administrator can replay it: <code>{replayCommand(restart)}</code>
              </p>
            )}
            {restart.isRecordingDropped && <p class="quiet">{RECORDING_DROPPED}</p>}
            {before.length > 0 && (
              <ol class="before" aria-label="What came before">
                {before.map((line, at) => (
                  <li key={`${at} ${line.timeMs}`}>
                    <small>{duration(Math.max(0, timeMs - line.timeMs))} before</small> {line.text}
                  </li>
                ))}
              </ol>
            )}
          </li>
        );
      })}
    </ol>
  );
}

/** The sentence of a crash has its innermost frame already. */
function Callers({ frames = [] }: { readonly frames: readonly CrashFrame[] | undefined }) {
  if (frames.length < 2) return null;
  return (
    <ol class="callers" aria-label="Callers">
      {frames.slice(1).map((frame) => (
        <li key={frameText(frame)}>
          called by <code>{frameText(frame)}</code>
        </li>
      ))}
    </ol>
  );
}
