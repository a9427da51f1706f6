/** Sends a command to a device, with a field for each argument that its app declares. */

import { useEffect, useRef, useState } from "preact/hooks";
import type { FormField } from "../../../protocols/app-data.ts";
import { filledRow } from "../../model/app-data/forms.ts";
import type { CommandView } from "../../model/service/commands.ts";
import type { DeclaredArgument, DeviceSummary } from "../../model/service/devices.ts";
import { timeoutForSleeper } from "../../model/waiting.ts";
import { messageOf } from "../action.ts";
import { nowMs } from "../clock.ts";
import { Icon } from "../components/icons.tsx";
import { useShortList } from "../components/short-list.tsx";
import { agoText, numberText, parseArguments, unitText, wordsOf } from "../format.ts";
import { Form } from "../forms/form.tsx";
import type { Schema, Values } from "../forms/values.ts";
import { useRefusal } from "../refusal.ts";
import { ApiError, useStore } from "../store.ts";
import { isStillOpen, type Job, jobFor, queue, runToEnd, useEarlierCommands } from "./command-job.ts";

const BUTTONS_IN_SIGHT = 8;
const UNDECLARED: Schema = { properties: { pairs: { type: "string", title: "Arguments, as name=value" } } };

function schemaOf(takes: readonly DeclaredArgument[]): Schema {
  const fieldOf = ({ name, low, high, text }: DeclaredArgument): Schema =>
    text
      ? { title: wordsOf(name), type: "string", description: `A text of up to ${high} bytes` }
      : {
          title: wordsOf(name),
          type: "number",
          minimum: low,
          maximum: high,
          description: `From ${numberText(low)} to ${numberText(high)}`,
        };
  return takes.length === 0
    ? UNDECLARED
    : { properties: Object.fromEntries(takes.map((one) => [one.name, fieldOf(one)])) };
}

/** The form of a command that declares more than its ranges. */
function schemaOfForm(fields: readonly FormField[]): Schema {
  const fieldOf = ({ name, label = wordsOf(name), unit, type, choices, min, max }: FormField): Schema => ({
    title: unit ? `${label} (${unitText(unit)})` : label,
    type,
    ...(choices && { enum: choices }),
    ...(min !== undefined &&
      max !== undefined && {
        minimum: min,
        maximum: max,
        description: `From ${numberText(min)} to ${numberText(max)}`,
      }),
  });
  return {
    properties: Object.fromEntries(fields.map((field) => [field.name, fieldOf(field)])),
    required: fields.flatMap((field) => (field.isOptional ? [] : field.name)),
  };
}

/** A button only opens its command's form, so that a stray tap runs nothing. */
export function Commands({
  device,
  names = device.commands,
  labels = names.map((name) => device.commandLabels?.[name] ?? wordsOf(name)),
  shownElsewhere = [],
}: {
  readonly device: DeviceSummary;
  readonly names?: readonly string[];
  readonly labels?: readonly string[];
  /** The commands whose progress stands beside other buttons. */
  readonly shownElsewhere?: readonly string[];
}) {
  const refusal = useRefusal();
  const [name, setName] = useState<string>();
  const { send, say, statusLine, waitedFor, running } = useSender(device.id, name !== undefined);
  const takes = (device.arguments ?? []).filter(({ command }) => command === name);
  const fields = device.forms?.find((form) => form.kind === "command" && form.name === name)?.fields;
  const run = async (values: Values): Promise<void> => {
    const parsed =
      (fields ?? takes).length > 0 ? { args: values } : parseArguments(String(values.pairs ?? ""));
    if ("wrong" in parsed) return say(`"${parsed.wrong}" is not name=value, for example seconds=5.`);
    if (await send(name as string, parsed.args)) setName((open) => (open === name ? undefined : open));
  };
  // Somebody else has started this command, or this page before it was loaded again.
  const isRunning = waitedFor !== name && running.some((command) => command.name === name);
  const { shown, more } = useShortList(
    [...names.entries()],
    "commands",
    ([at, one]) => `${one} ${labels[at]}`,
  );
  const panel = useRef<HTMLDivElement>(null);
  // Below a long list of buttons, the form would open outside a phone's screen.
  useEffect(() => {
    if (names.length > BUTTONS_IN_SIGHT) panel.current?.scrollIntoView({ block: "center" });
  }, [name]);
  if (names.length === 0) return null;
  return (
    <fieldset class="commands" aria-label="Commands">
      <div class="actions">
        {shown.map(([at, one]) => (
          <button
            key={one}
            type="button"
            aria-expanded={one === name}
            onClick={() => setName(one === name ? undefined : one)}
          >
            <Icon name="run" />
            {labels[at]}
          </button>
        ))}
      </div>
      {name !== undefined && (
        <div class="panel" ref={panel}>
          <Form
            key={name}
            label={`Run ${name}`}
            schema={fields ? schemaOfForm(fields) : schemaOf(takes)}
            initial={filledRow(fields ?? [], {})}
            main={() => (fields ?? takes).map((one) => one.name)}
            actions={{ [isRunning ? "Run a second time" : "Run"]: run }}
            onCancel={() => setName(undefined)}
            isDisabled={refusal !== undefined}
          />
          {isRunning && <p class="refusal">This command is still running.</p>}
          {refusal !== undefined && <p class="refusal">{refusal}</p>}
        </div>
      )}
      {more}
      {statusLine}
      <Progress commands={running.filter((command) => !shownElsewhere.includes(command.name))} />
    </fieldset>
  );
}

interface CommandButtonsProps {
  readonly device: DeviceSummary;
  readonly name: string;
  readonly buttons: readonly { readonly label: string; readonly args: Values }[];
  /** Only buttons near the screen ask whether the command is running already. */
  readonly isNear: boolean;
}

/** Each button runs the command at once, with its own arguments. All are disabled while the command runs. */
export function CommandButtons({ device, name, buttons, isNear }: CommandButtonsProps) {
  const refusal = useRefusal();
  const { send, statusLine, waitedFor, running } = useSender(device.id, isNear);
  const runs = running.filter((command) => command.name === name);
  return (
    <fieldset class="commands" aria-label={wordsOf(name)}>
      <div class="actions">
        {buttons.map(({ label, args }) => (
          <button
            key={JSON.stringify(args)}
            type="button"
            class="primary"
            title={refusal}
            disabled={refusal !== undefined || waitedFor !== undefined || runs.length > 0}
            onClick={() => send(name, withTexts(device, name, args), label)}
          >
            <Icon name="run" />
            {label}
          </button>
        ))}
      </div>
      {runs.length === 0 && statusLine}
      <Progress commands={runs} />
    </fieldset>
  );
}

/** YAML reads `reference: 7` as a number, also where the command takes a text. */
function withTexts(device: DeviceSummary, command: string, args: Values): Values {
  const isText = (name: string) =>
    device.arguments?.some((one) => one.command === command && one.name === name && one.text);
  return Object.fromEntries(
    Object.entries(args).map(([name, value]) => [name, isText(name) ? String(value) : value]),
  );
}

/** Sends a device's commands, and words what has become of the last one. */
function useSender(device: string, wantsEarlier: boolean) {
  const { model, fleet } = useStore();
  const commands = model.commands.get(device) ?? [];
  const [status, say] = useState("");
  const [failure, setFailure] = useState("");
  const [waitedFor, setWaitedFor] = useState<string>();
  /** A command whose end this page has not heard. Running the same again continues it. */
  const open = useRef<Job | undefined>(undefined);
  useEarlierCommands(device, wantsEarlier);
  /** Resolves to whether the device has acknowledged the command, or will get it when it wakes. */
  const send = async (name: string, args: Values, label = name): Promise<boolean> => {
    const job = jobFor({ name, args }, open.current);
    open.current = job;
    try {
      setWaitedFor(name);
      say(`${label}: waiting for the device …`);
      const known = fleet === undefined ? model.devices.get(device) : undefined;
      const timeoutMs = known && timeoutForSleeper(known, nowMs());
      const view = await (timeoutMs === undefined ? runToEnd(device, job) : queue(device, job, timeoutMs));
      open.current = undefined;
      if (view === undefined) {
        say(`${label} waits until the device wakes.`);
        return true;
      }
      const result = view.result === undefined ? "" : ` with ${view.result}`;
      say(
        `${label} was acknowledged${result} after ${Math.round((view.endedMs ?? view.sentMs) - view.sentMs)} ms.`,
      );
      return true;
    } catch (error) {
      if (!isStillOpen(error)) open.current = undefined;
      const isRefused = error instanceof ApiError && error.code === "COMMAND_REJECTED";
      const text =
        error instanceof ApiError && !isRefused ? `${error.code}: ${error.message}` : messageOf(error);
      say(text);
      setFailure(text);
      return false;
    } finally {
      setWaitedFor(undefined);
    }
  };
  const statusLine = (
    <p role="status" class={status !== "" && status === failure ? "status said bad" : "status"}>
      {status}
    </p>
  );
  const running = commands.filter(({ state, percent }) => state === "sent" && percent !== undefined);
  return { send, say, statusLine, waitedFor, running };
}

function Progress({ commands }: { readonly commands: readonly CommandView[] }) {
  return commands.map((command) => (
    <p key={command.id} class="past">
      {wordsOf(command.name)}: <Outcome {...command} />
    </p>
  ));
}

export function PastCommands({ id }: { readonly id: string }) {
  const past = useStore().model.commands.get(id) ?? [];
  useEarlierCommands(id, true);
  if (past.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="commands">
      <h2 id="commands">Recent commands</h2>
      <ul class="past">
        {past.map((command) => (
          <li key={command.id}>
            <code>{command.name}</code> <Outcome {...command} />
            {command.code === undefined ? "" : ` ${command.reason ?? command.code}`}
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
