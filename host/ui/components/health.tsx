/** Health of the gateway, the cluster and a device: checks, history, and what is left of their resources. */

import type { DeviceSummary } from "../../model/service/devices.ts";
import type { DeviceHealth, HealthChange, HealthHistory, HealthView } from "../../model/service/health.ts";
import type { MachineResources } from "../../model/service/machine.ts";
import { useAnswer } from "../answer.ts";
import { nowMs } from "../clock.ts";
import { agoText, bytesText, countText, timeText, valueText } from "../format.ts";
import { store } from "../store.ts";
import { Figure, Prose, Recent } from "./parts.tsx";
import { Recovery } from "./recovery.tsx";

export function GatewayHealth({ health }: { readonly health: HealthView }) {
  const { cluster, resources } = health;
  const { answer: history } = useAnswer<HealthHistory>("api/health/history", {
    cause: `${health.state} ${cluster?.state}`,
  });
  return (
    <>
      {resources !== undefined && <Machine {...resources} />}
      <div class="columns">
        <Checks title="Health" health={health} history={history?.gateway} />
        {cluster !== undefined && <Checks title="Cluster" health={cluster} history={history?.cluster} />}
        <Recovery />
      </div>
    </>
  );
}

function Machine(machine: MachineResources) {
  const {
    diskBytes,
    diskFreeBytes = NaN,
    memoryBytes,
    memoryFreeBytes = NaN,
    openFiles = NaN,
    openFilesMax,
  } = machine;
  const { machineShare, processShare } = machine;
  return (
    <dl class="summary">
      <Gauge
        label="Disk"
        share={diskBytes && 1 - diskFreeBytes / diskBytes}
        note={`${bytesText(diskFreeBytes)} free`}
      />
      <Gauge
        label="Machine's memory"
        share={memoryBytes && 1 - memoryFreeBytes / memoryBytes}
        note={`${bytesText(memoryFreeBytes)} free`}
      />
      <Gauge label="Machine's CPU" share={machineShare} note="of all cores" />
      <Gauge label="This process" share={processShare} note="of one core" />
      <Gauge
        label="File handles"
        share={openFilesMax && openFiles / openFilesMax}
        note={`${countText(openFiles)} open`}
      />
    </dl>
  );
}

export function BoardHealth({ device }: { readonly device: DeviceSummary }) {
  const { answer: health } = useAnswer<DeviceHealth>(`api/devices/${device.id}/health`, {
    cause: `${device.state} ${device.stopped}`,
  });
  const { answer: { resources } = device } = useAnswer<DeviceSummary>(`api/devices/${device.id}`);
  return (
    <>
      {resources !== undefined && <Board {...resources} />}
      <div class="columns">
        {health !== undefined && <Checks title="Health" health={health} history={health.history} />}
        {!store.isLimited && <Recovery device={device.id} />}
      </div>
    </>
  );
}

function Board(board: NonNullable<DeviceSummary["resources"]>) {
  const { stackUsedBytes = NaN, stackBytes, flashWrites, temperatureC, supplyV, signalDbm } = board;
  const { heapUsedBytes = 0, heapBytes, missedTimerCalls = 0 } = board;
  return (
    <dl class="summary">
      <Gauge
        label="Stack"
        share={stackBytes && stackUsedBytes / stackBytes}
        note={`${bytesText(stackUsedBytes)} at most`}
      />
      {heapBytes !== undefined && (
        <Gauge label="Heap" share={heapUsedBytes / heapBytes} note={`${bytesText(heapUsedBytes)} alive`} />
      )}
      <Gauge label="Outbox" share={board.outboxShare} note="at its fullest" />
      <Gauge label="CPU" share={board.processorShare} note="busy" />
      {missedTimerCalls > 0 && (
        <Figure label="Missed timer calls" value={countText(missedTimerCalls)} note="since the app started" />
      )}
      {flashWrites !== undefined && (
        <Figure label="Flash writes" value={countText(flashWrites)} note="since boot" />
      )}
      {temperatureC !== undefined && <Figure label="Chip" value={valueText(temperatureC, "Cel")} />}
      {supplyV !== undefined && <Figure label="Supply" value={valueText(supplyV, "V")} />}
      {signalDbm !== undefined && <Figure label="Signal" value={valueText(signalDbm, "dBm")} />}
      <Figure label="Measured" value={agoText(nowMs() - board.timeMs)} />
    </dl>
  );
}

/** Nothing where the share is not known. */
function Gauge({
  label,
  share = NaN,
  note,
}: {
  readonly label: string;
  readonly share: number | undefined;
  readonly note: string;
}) {
  if (Number.isNaN(share)) return null;
  return (
    <div class="gauge">
      <dt>{label}</dt>
      <dd>
        {Math.round(100 * share)} %
        <meter aria-label={label} value={share} low={0.8} high={0.95} optimum={0} />
        <small>{note}</small>
      </dd>
    </div>
  );
}

interface ChecksProps {
  readonly title: string;
  readonly health: Pick<DeviceHealth, "state" | "started" | "live" | "ready" | "checks">;
  readonly history: readonly HealthChange[] | undefined;
}

function Checks({ title, health, history = [] }: ChecksProps) {
  const probes = (["started", "live", "ready"] as const).map((name) =>
    health[name] === false ? `not ${name}` : name,
  );
  return (
    <section class="panel" aria-label={title}>
      <div class="heading">
        <h2>
          {title} <span class={`pill ${health.state}`}>{health.state}</span>
        </h2>
        {health.state !== "unknown" && <small>{probes.join(" · ")}</small>}
      </div>
      <ul class="past checks">
        {health.checks.map(({ name, ok, detail }) => (
          <li key={name}>
            <span class={ok ? "said good" : "said bad"}>{ok ? "ok" : "not ok"}</span> <strong>{name}</strong>{" "}
            <span>
              <Prose text={detail} />
            </span>
          </li>
        ))}
      </ul>
      <Recent>
        {history.map(({ timeMs, state, reasons }) => (
          <li key={`${timeMs} ${state}`}>
            <time>{timeText(timeMs, nowMs())}</time> <span class={`said ${state}`}>{state}</span>{" "}
            {reasons.join("; ")}
          </li>
        ))}
      </Recent>
    </section>
  );
}
