/** A site's device, from the fleet's database and with the gateway's components. */

import { DeviceRestarts } from "../../components/crashes.tsx";
import { Pending } from "../../components/loading.tsx";
import { Empty, Figure } from "../../components/parts.tsx";
import { Shadow } from "../../controls/shadow.tsx";
import { Daily, GenericCommands } from "../../pages/device/daily.tsx";
import { useDevices } from "./devices.tsx";

export function SiteDevice({ id }: { readonly id: string }) {
  const { answer, failure } = useDevices({ id });
  if (answer === undefined) return <Pending failure={failure} />;
  const [device] = answer.devices;
  if (device === undefined)
    return <Empty title={`No device ${id}`}>The site has not reported such a device.</Empty>;
  const { label, place, tags, app, version } = device;
  return (
    <>
      <Daily device={device} mayOperate={device.state !== "unknown"} />
      <h2>About this device</h2>
      <dl class="summary">
        {Object.entries({
          Id: label && id,
          Place: place,
          Tags: tags?.join(", "),
          Firmware: `${app} ${version}`,
        }).map(([name, value]) => value && <Figure key={name} label={name} value={value} />)}
      </dl>
      {device.state === "unknown" ? (
        <p class="quiet">Settings and commands return when the site reports the device again.</p>
      ) : (
        <>
          {device.board !== app && <DeviceRestarts id={id} />}
          <Shadow id={id} />
          <GenericCommands device={device} />
        </>
      )}
    </>
  );
}
