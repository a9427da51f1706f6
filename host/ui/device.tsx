/** One device: what it measures, over time; what it should be and is; what it can be asked; what it said. */
import { useState } from "preact/hooks";
import type { CommandView } from "../gateway/features/commands/types.ts";
import type { DeviceSummary } from "../gateway/features/devices/types.ts";
import { AlertCard } from "./alert-card.tsx";
import { nowMs } from "./clock.ts";
import { Consumption } from "./consumption.tsx";
import { agoText, countText, numberText, parseArguments } from "./format.ts";
import { BoardHealth } from "./health.tsx";
import { Histograms } from "./histograms.tsx";
import { DeviceLog } from "./logs.tsx";
import { Notes } from "./notes.tsx";
import { Empty, Figure, StateMark } from "./parts.tsx";
import { RawMessages } from "./raw-messages.tsx";
import { Readings } from "./readings.tsx";
import { useRefusal } from "./refusal.ts";
import { Shadow } from "./shadow.tsx";
import { Silences } from "./silences.tsx";
import { DevicePlace } from "./site.tsx";
import { ApiError, ask, useStore } from "./store.ts";
import { keyOf, openAlerts } from "./triage.ts";

export function Device({ id }: { readonly id: string }) {
  const { model, connection } = useStore();
  const device = model.devices.get(id);
  if (device === undefined) {
    return connection === "live" ? (
      <Empty title={`No device ${id}`}>
        No device with this id has connected to this gateway. <a href="#/">See the fleet</a>.
      </Empty>
    ) : (
      <p>Loading {id} …</p>
    );
  }
  return (
    <>
      <h1>
        {id} <StateMark state={device.state} servedBy={device.servedBy} />
      </h1>
      <DevicePlace device={device} />
      {openAlerts(model.alerts)
        .filter(({ devices }) => devices?.includes(id))
        .map((alert) => (
          <AlertCard key={keyOf(alert)} alert={alert} />
        ))}
      <Facts device={device} />
      <Readings device={device} />
      <Consumption device={device} />
      <BoardHealth device={device} />
      <Histograms id={id} />
      {device.board === device.app && <RawMessages id={id} />}
      <div class="columns">
        <Shadow id={id} />
        <Commands device={device} />
      </div>
      <DeviceLog id={id} />
      <Notes device={device} />
      <Pins device={device} />
      <Silences device={id} />
    </>
  );
}

function Facts({ device }: { readonly device: DeviceSummary }) {
  const { board, chipId, label, place, tags, app, version, boot, lastSeenMs, counts } = device;
  return (
    <dl class="summary">
      {label !== undefined && <Figure label="Name" value={label} />}
      {place !== undefined && <Figure label="Place" value={place} />}
      {tags !== undefined && <Figure label="Tags" value={tags.join(", ")} />}
      <Figure label="Last seen" value={agoText(nowMs() - lastSeenMs)} />
      <Figure
        label="Firmware"
        value={`${app} ${version}`}
        note={chipId === undefined ? `on ${board}` : `on ${board}, chip ${chipId}`}
      />
      <Figure label="Boot" value={numberText(boot)} />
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

function Commands({ device }: { readonly device: DeviceSummary }) {
  const { model } = useStore();
  const refusal = useRefusal();
  const [name, setName] = useState(device.commands[0] ?? "");
  const [text, setText] = useState("");
  const [status, setStatus] = useState("");
  const past = model.commands.get(device.id) ?? [];
  const takes = (device.arguments ?? []).filter(({ command }) => command === name);
  const run = async (): Promise<void> => {
    const parsed = parseArguments(text);
    if ("wrong" in parsed) return setStatus(`"${parsed.wrong}" is not name=value, for example seconds=5.`);
    try {
      setStatus(`${name}: waiting for the device …`);
      const view = await ask<CommandView>(`api/devices/${device.id}/commands`, {
        method: "POST",
        body: { name, args: parsed.args },
      });
      const result = view.result === undefined ? "" : ` with ${view.result}`;
      setStatus(
        `${name} was acknowledged${result} after ${Math.round((view.endedMs ?? view.sentMs) - view.sentMs)} ms.`,
      );
    } catch (error) {
      setStatus(error instanceof ApiError ? `${error.code}: ${error.message}` : String(error));
    }
  };
  return (
    <section class="panel" aria-labelledby="commands">
      <h2 id="commands">Commands</h2>
      {device.commands.length === 0 ? (
        <p class="quiet">This device's firmware declares no commands.</p>
      ) : (
        <form
          class="edit"
          onSubmit={(event) => {
            event.preventDefault();
            run();
          }}
        >
          <select
            aria-label="Command"
            value={name}
            onChange={(event) => setName(event.currentTarget.value)}
            disabled={refusal !== undefined}
          >
            {device.commands.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </select>
          <input
            aria-label="Arguments, as name=value"
            placeholder={takes.length === 0 ? "seconds=5" : takes.map((one) => `${one.name}=`).join(" ")}
            value={text}
            disabled={refusal !== undefined}
            onInput={(event) => setText(event.currentTarget.value)}
          />
          <button type="submit" disabled={refusal !== undefined}>
            Run
          </button>
        </form>
      )}
      {refusal === undefined ? null : <p class="refusal">{refusal}</p>}
      {takes.length === 0 ? null : (
        <p class="quiet">
          {name} takes{" "}
          {takes
            .map((one) =>
              one.text
                ? `${one.name}, a string of up to ${one.high} bytes`
                : `${one.name}, ${numberText(one.low)} to ${numberText(one.high)}`,
            )
            .join("; ")}
          .
        </p>
      )}
      <p role="status" class="status">
        {status}
      </p>
      <ul class="past">
        {past.map((command) => (
          <li key={command.id}>
            <code>{command.name}</code> <span class={`outcome ${command.state}`}>{command.state}</span>
            {command.code === undefined ? "" : ` ${command.code}`}
            {command.result === undefined ? "" : ` ${command.result}`}{" "}
            <small>{agoText(nowMs() - command.sentMs)}</small>
          </li>
        ))}
      </ul>
    </section>
  );
}

const PIN_MODES = ["off", "input", "output", "PWM", "analog"];

function Pins({ device }: { readonly device: DeviceSummary }) {
  if (device.pins.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="pins">
      <h2 id="pins">Pins</h2>
      <ul class="pins">
        {device.pins.map(({ pin, mode, value }) => (
          <li key={pin}>
            <strong>{pin}</strong> {PIN_MODES[mode] ?? mode} <span class="value">{numberText(value)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
