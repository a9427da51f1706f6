/** Sends a command to a device, with a field for each argument that its app declares. */
import { useState } from "preact/hooks";
import type { CommandView } from "../../gateway/features/commands/types.ts";
import type { DeclaredArgument, DeviceSummary } from "../../gateway/features/devices/types.ts";
import { nowMs } from "../clock.ts";
import { agoText, numberText, parseArguments } from "../format.ts";
import { Form } from "../forms/form.tsx";
import type { Schema, Values } from "../forms/values.ts";
import { useRefusal } from "../refusal.ts";
import { ApiError, ask, useStore } from "../store.ts";

const UNDECLARED: Schema = { properties: { pairs: { type: "string", title: "Arguments, as name=value" } } };

function schemaOf(takes: readonly DeclaredArgument[]): Schema {
  const fieldOf = ({ name: title, low, high, text }: DeclaredArgument): Schema =>
    text
      ? { title, type: "string", description: `A string of up to ${high} bytes` }
      : {
          title,
          type: "number",
          minimum: low,
          maximum: high,
          description: `From ${numberText(low)} to ${numberText(high)}`,
        };
  return takes.length === 0
    ? UNDECLARED
    : { properties: Object.fromEntries(takes.map((one) => [one.name, fieldOf(one)])) };
}

export function Commands({ device }: { readonly device: DeviceSummary }) {
  const { model } = useStore();
  const refusal = useRefusal();
  const [name = device.commands[0], setName] = useState<string>();
  const [status, setStatus] = useState("");
  const past = model.commands.get(device.id) ?? [];
  const takes = (device.arguments ?? []).filter(({ command }) => command === name);
  const run = async (values: Values): Promise<void> => {
    const parsed = takes.length > 0 ? { args: values } : parseArguments(String(values.pairs ?? ""));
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
        <>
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
          <Form
            key={name}
            label={`Run ${name}`}
            schema={schemaOf(takes)}
            actions={{ Run: run }}
            isDisabled={refusal !== undefined}
            hasSliders
          />
        </>
      )}
      {refusal === undefined ? null : <p class="refusal">{refusal}</p>}
      <p role="status" class="status">
        {status}
      </p>
      <ul class="past">
        {past.map((command) => (
          <li key={command.id}>
            <code>{command.name}</code> <Outcome {...command} />
            {command.code === undefined ? "" : ` ${command.code}`}
            {command.result === undefined ? "" : ` ${command.result}`}{" "}
            <small>{agoText(nowMs() - command.sentMs)}</small>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Shows a command's state, and how far the device has got if it has not finished. */
function Outcome({ name, state, percent }: CommandView) {
  const isRunning = state === "sent" && percent !== undefined;
  return (
    <>
      <span class={`outcome ${state}`}>{isRunning ? "running" : state}</span>
      {isRunning && <progress aria-label={`Progress of ${name}`} max={100} value={percent} />}
      {percent !== undefined && state !== "acked" && `${isRunning ? "" : " at"} ${percent} %`}
    </>
  );
}
