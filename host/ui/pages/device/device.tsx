/** A device's page. Daily work comes first, and diagnosis and set-up follow. */

import { isAdapterBoot } from "../../../gateway/data/ingest/adapter-boots.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { DeviceRestarts } from "../../components/crashes.tsx";
import { BoardHealth } from "../../components/health.tsx";
import { Pending } from "../../components/loading.tsx";
import { Empty, Figure } from "../../components/parts.tsx";
import { QuietList } from "../../components/quiet.tsx";
import { Searchable } from "../../components/short-list.tsx";
import { DevicePlace } from "../../components/site.tsx";
import { PastCommands } from "../../controls/commands.tsx";
import { Shadow } from "../../controls/shadow.tsx";
import { agoText, countText, numberText, unitText } from "../../format.ts";
import { useStore } from "../../store.ts";
import { DeviceLog } from "../logs/logs.tsx";
import { Consumption } from "./consumption.tsx";
import { Daily, GenericCommands } from "./daily.tsx";
import { Histograms } from "./histograms.tsx";
import { Naming } from "./naming.tsx";
import { RawMessages } from "./raw-messages.tsx";

export function Device({ id }: { readonly id: string }) {
  const { model, connection } = useStore();
  const device = model.devices.get(id);
  if (device === undefined) {
    return connection === "live" ? (
      <Empty title={`No device ${id}`}>
        No device with this id has connected to this gateway. <a href="#/">See all devices</a>.
      </Empty>
    ) : (
      connection === "connecting" && <Pending />
    );
  }
  return (
    <>
      <Daily device={device} />
      <Consumption device={device} />
      <h2>About this device</h2>
      <DevicePlace device={device} />
      <Facts device={device} />
      {!isAdapterBoot(device.boot) && <DeviceRestarts id={id} />}
      <BoardHealth device={device} />
      <Histograms id={id} />
      {device.board === device.app && <RawMessages id={id} />}
      <Searchable key={id} device={device} label="Find a key of the shadow">
        <div class="columns">
          <Shadow id={id} />
          <PastCommands id={id} />
        </div>
      </Searchable>
      <GenericCommands device={device} />
      <DeviceLog id={id} />
      <Naming device={device} />
      <Pins device={device} />
      <QuietList device={id} />
    </>
  );
}

function Facts({ device }: { readonly device: DeviceSummary }) {
  // No event tells that a total has grown.
  const { answer: { totals } = device } = useAnswer<DeviceSummary>(`api/devices/${device.id}`);
  const { board, chipId, label, place, tags, app, version, boot, lastSeenMs, counts } = device;
  return (
    <dl class="summary">
      {label !== undefined && <Figure label="Id" value={device.id} />}
      {device.isOutOfService && <Figure label="Service" value="Out of service" />}
      {place !== undefined && <Figure label="Place" value={place} />}
      {tags !== undefined && <Figure label="Tags" value={tags.join(", ")} />}
      <Figure label="Last seen" value={agoText(nowMs() - lastSeenMs)} />
      <Figure
        label="Firmware"
        value={`${app} ${version}`}
        note={
          board === app ? undefined : chipId === undefined ? `on ${board}` : `on ${board}, chip ${chipId}`
        }
      />
      {device.revision !== undefined && <Figure label="Hardware revision" value={device.revision} />}
      {!isAdapterBoot(boot) && <Figure label="Boot" value={numberText(boot)} />}
      {totals?.map(({ name, value, unit }) => (
        <Figure
          key={name}
          label={name}
          value={`${numberText(value)} ${unitText(unit)}`}
          note="stored on the board"
        />
      ))}
      <Figure label="Readings" value={countText(counts.readings)} />
      <Figure
        label="Dropped"
        value={numberText(counts.dropped)}
        note={counts.dropped > 0 ? "because its outbox was full" : undefined}
      />
      <Figure
        label="Possibly lost"
        value={numberText(counts.possibleGaps)}
        note={counts.possibleGaps > 0 ? "at most, in power failures" : undefined}
      />
    </dl>
  );
}

/** A board reports its ADC channels as the pins from this number on, without their values. */
const ANALOG_BASE = 128;
const PIN_MODES = ["off", "input", "output", "PWM", "analog"];

function Pins({ device }: { readonly device: DeviceSummary }) {
  if (device.pins.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="pins">
      <h2 id="pins">Pins</h2>
      <ul class="pins">
        {device.pins.map(({ pin, mode, value }) => (
          <li key={pin}>
            <strong>{pin < ANALOG_BASE ? pin : `ADC ${pin - ANALOG_BASE}`}</strong> {PIN_MODES[mode] ?? mode}{" "}
            {pin < ANALOG_BASE && <span class="value">{numberText(value)}</span>}
          </li>
        ))}
      </ul>
    </section>
  );
}
