/** The buttons of SENSOR_REPLACED, with which a person says that a new sensor has taken the place of a missing one. */
import { useState } from "preact/hooks";
import type { NewSensor } from "../../model/new-sensors.ts";
import type { AlertView } from "../../model/service/alerts.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { useAction } from "../action.ts";
import { useAnswer } from "../answer.ts";
import { ask, useStore } from "../store.ts";
import { titleOfValue } from "../values.ts";
import { Failure } from "./fields.tsx";

const DEVICES_MAX = 8;

export function NewSensors({ alert: { code, summary, devices = [] } }: { readonly alert: AlertView }) {
  const { session, fleet } = useStore();
  // The answer changes the site's settings, which takes an admin at the site.
  if (code !== "SENSOR_REPLACED" || fleet || (session?.role ?? "admin") !== "admin") return null;
  return (
    <>
      {devices.slice(0, DEVICES_MAX).map((id) => (
        <OfDevice key={`${id} ${summary}`} id={id} isNamed={devices.length > 1} />
      ))}
    </>
  );
}

function OfDevice({ id, isNamed }: { readonly id: string; readonly isNamed: boolean }) {
  const { answer: device, failure: unread } = useAnswer<DeviceSummary>(`api/devices/${id}`);
  const { isBusy, failure, run } = useAction();
  const [given, setGiven] = useState<readonly NewSensor[]>([]);
  if (device === undefined) return <Failure text={unread} />;
  const give = (sensor: NewSensor): void =>
    run(async () => {
      await ask("api/config/sensors", { method: "POST", body: { ...sensor, device: id } });
      setGiven([...given, sensor]);
    });
  const titleOf = ({ metric }: NewSensor): string =>
    `${titleOfValue(device, metric)}${isNamed ? ` of ${device.label ?? id}` : ""}`;
  const open = (device.newSensors ?? []).filter(
    ({ address, metric }) => !given.some((one) => one.address === address || one.metric === metric),
  );
  return (
    <>
      {open.map((sensor) => (
        <button
          key={`${sensor.address} ${sensor.metric}`}
          type="button"
          disabled={isBusy}
          onClick={() => give(sensor)}
        >
          Use {sensor.address} for {titleOf(sensor)}
        </button>
      ))}
      {given.map((sensor) => (
        <span key={sensor.metric} role="status">
          {titleOf(sensor)} goes on with the next reading of {sensor.address}.
        </span>
      ))}
      <Failure text={failure} />
    </>
  );
}
