/** A site's device and its charts, from the fleet's database and with the gateway's components. */
import type { FleetDevice } from "../../fleet/types.ts";
import type { DeviceSummary } from "../../gateway/features/devices/types.ts";
import { AlertCard } from "../alert-card.tsx";
import { Charts } from "../charts.tsx";
import { Commands } from "../commands.tsx";
import { Empty, Figure, StateMark } from "../parts.tsx";
import { usePolled } from "../polled.ts";
import { Readings } from "../readings.tsx";
import { withQuery } from "../route.ts";
import { useStore } from "../store.ts";
import { keyOf, openAlerts } from "../triage.ts";
import { REFRESH_MS } from "./lists.tsx";

/** Puts the devices into the store. Charts read only the fields that the fleet's database has. */
function useDevices(id: string): readonly DeviceSummary[] | undefined {
  const { model } = useStore();
  const [found] = usePolled<{ devices: (FleetDevice & DeviceSummary)[] }>(
    withQuery("api/fleet/devices", { id }),
    undefined,
    REFRESH_MS,
  );
  for (const device of found?.devices ?? []) model.devices.set(device.id, device);
  return found?.devices;
}

export function SiteCharts() {
  return useDevices("") === undefined ? <p>Loading …</p> : <Charts />;
}

export function SiteDevice({ id }: { readonly id: string }) {
  const [{ model }, found] = [useStore(), useDevices(id)];
  if (found === undefined) return <p>Loading {id} …</p>;
  const [device] = found;
  if (device === undefined)
    return <Empty title={`No device ${id}`}>The site has not reported such a device.</Empty>;
  const { label, place, tags, app, version } = device;
  return (
    <>
      <h1>
        {label ?? id} <StateMark state={device.state} />
      </h1>
      {openAlerts(model.alerts)
        .filter(({ devices }) => devices?.includes(id))
        .map((alert) => (
          <AlertCard key={keyOf(alert)} alert={alert} />
        ))}
      <dl class="summary">
        {Object.entries({
          Id: label && id,
          Place: place,
          Tags: tags?.join(", "),
          Firmware: `${app} ${version}`,
        }).map(([name, value]) => value && <Figure key={name} label={name} value={value} />)}
      </dl>
      <Readings device={device} />
      <Commands device={device} />
    </>
  );
}
