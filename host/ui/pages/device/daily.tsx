/** The beginning of a device's page, which is for daily work. The fleet server shows the same. */

import type { DeviceSummary } from "../../../model/service/devices.ts";
import { waitingText } from "../../../model/waiting.ts";
import { AlertCard } from "../../components/alert-card.tsx";
import { BoardGroup } from "../../components/board-group.tsx";
import { Doubts } from "../../components/doubts.tsx";
import { StateMark } from "../../components/parts.tsx";
import { isCrowded, Searchable } from "../../components/short-list.tsx";
import { Commands } from "../../controls/commands.tsx";
import { Controls } from "../../controls/control.tsx";
import { Replacement } from "../../controls/replacement.tsx";
import { Trips } from "../../controls/trips.tsx";
import { DeviceNotes } from "../../notes/device-notes.tsx";
import { useStore } from "../../store.ts";
import { keyOf, openAlerts } from "../../triage.ts";
import { isGenericCommand } from "../../values.ts";
import { ReadingCards, Readings } from "./readings.tsx";
import { StateCards, States } from "./states.tsx";

export function Daily({
  device,
  mayOperate = true,
}: {
  readonly device: DeviceSummary;
  readonly mayOperate?: boolean;
}) {
  const { model } = useStore();
  const alerts = openAlerts(model.alerts).filter(({ devices }) => devices?.includes(device.id));
  const cards = alerts.map((alert) => <AlertCard key={keyOf(alert)} alert={alert} />);
  const isStopped = device.stopped !== undefined;
  const areAlertsFirst = isStopped || isCrowded(device);
  return (
    <>
      <h1>
        {device.label ?? device.id} <StateMark device={device} />
        {device.isOutOfService && <span class="pill plain">out of service</span>}
        {alerts.length > 0 && (
          <span class="pill bad">{alerts.length === 1 ? "1 alert" : `${alerts.length} alerts`}</span>
        )}
      </h1>
      {device.waiting && (
        <p class="said plain">Waiting for its next wake-up: {waitingText(device.waiting)}.</p>
      )}
      {isStopped && (
        <p class="said bad">
          The app is stopped, so the board has put its outputs into their safe states. Its other states are
          unknown.
        </p>
      )}
      {isStopped && mayOperate && <Commands device={device} names={["restart-app"]} />}
      {areAlertsFirst && cards}
      <Searchable key={device.id} device={device} label="Find a value, setting or command">
        {mayOperate && !isStopped && (
          <Commands
            device={device}
            names={device.commands.filter((name) => !isGenericCommand(device, name))}
          />
        )}
        <div class="tiles">
          <ReadingCards device={device} />
          <StateCards device={device} />
        </div>
        {!areAlertsFirst && cards}
        <BoardGroup device={device} />
        {mayOperate && <Doubts device={device} />}
        {mayOperate && <Replacement device={device} />}
        {mayOperate && <Trips device={device} />}
        {mayOperate && !isStopped && <Controls device={device} />}
      </Searchable>
      <Readings device={device} />
      {mayOperate && <DeviceNotes device={device} />}
      <States device={device} />
    </>
  );
}

/** A third-party device's command `set` does what its controls do, so it stands further down. */
export function GenericCommands({ device }: { readonly device: DeviceSummary }) {
  return (
    <Commands device={device} names={device.commands.filter((name) => isGenericCommand(device, name))} />
  );
}
