/** A site's device, from the fleet's database and with the gateway's components. */

import { AlertCard } from "../components/alert-card.tsx";
import { Empty, Figure, StateMark } from "../components/parts.tsx";
import { Commands } from "../controls/commands.tsx";
import { Readings } from "../pages/device/readings.tsx";
import { Shadow } from "../pages/device/shadow.tsx";
import { States } from "../pages/device/states.tsx";
import { useStore } from "../store.ts";
import { keyOf, openAlerts } from "../triage.ts";
import { useDevices } from "./devices.tsx";

export function SiteDevice({ id }: { readonly id: string }) {
  const [{ model }, found] = [useStore(), useDevices({ id })];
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
      <States device={device} />
      {device.state === "unknown" ? (
        <p class="quiet">Settings and commands return when the site reports the device again.</p>
      ) : (
        <div class="columns">
          <Shadow id={id} />
          <Commands device={device} />
        </div>
      )}
    </>
  );
}
