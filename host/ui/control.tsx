/**
 * A switch, slider, list or field for one value of a device. It shows what the device reports, and says
 * whether a change is pending, confirmed or refused.
 */
import { useState } from "preact/hooks";
import type { Value } from "../../protocols/messages.generated.ts";
import type { DeviceSummary } from "../gateway/features/devices/types.ts";
import type { ShadowView } from "../gateway/features/shadows/types.ts";
import { messageOf } from "./action.ts";
import { parseDesired, sliderStep, valueText } from "./format.ts";
import { useRefusal } from "./refusal.ts";
import { useShadow } from "./shadow.tsx";
import { ApiError, ask } from "./store.ts";

export interface Range {
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly Value[];
}

interface Change {
  readonly value: Value;
  readonly isUnderWay?: boolean;
  readonly error?: unknown;
}

const PERCENT: Range = { min: 0, max: 100 };
/** After these errors the device may still have made the change. */
const UNCERTAIN = ["COMMAND_TIMEOUT", "COMMAND_OUTCOME_UNKNOWN", "GATEWAY_UNREACHABLE"];

const stateOf = ({ states }: DeviceSummary, name: string) => states?.find((one) => one.name === name);

export function stateText(device: DeviceSummary, name: string, value: Value | undefined): string {
  return typeof value === "number"
    ? valueText(value, stateOf(device, name)?.unit ?? "")
    : String(value ?? "–");
}

/** A device's booleans, and the values that it declares to be settable. */
export function Controls({ device }: { readonly device: DeviceSummary }) {
  const shadow = useShadow(device.id);
  const names = Object.entries(shadow?.reported ?? {})
    .filter(([name, value]) => typeof value === "boolean" || stateOf(device, name)?.isReadOnly === false)
    .flatMap(([name]) => (shadow?.readOnly?.includes(name) ? [] : name));
  if (shadow === undefined || names.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="controls">
      <h2 id="controls">Controls</h2>
      <div class="fields">
        {names.sort().map((name) => (
          <div key={name}>
            <h3>{name}</h3>
            <Control device={device} shadow={shadow} name={name} label={name} range={{}} />
          </div>
        ))}
      </div>
    </section>
  );
}

interface ControlProps {
  readonly device: DeviceSummary;
  readonly shadow: ShadowView;
  readonly name: string;
  readonly label: string;
  readonly range: Range;
}

export function Control({ device, shadow, name, label, range }: ControlProps) {
  const isDisabled = useRefusal() !== undefined || shadow.readOnly?.includes(name) === true;
  const [change, setChange] = useState<Change>();
  const reported = shadow.reported[name];
  const set = (value: Value): void => {
    const begun = { value, isUnderWay: true };
    const end = (error?: unknown): void => setChange((now) => (now === begun ? { value, error } : now));
    setChange(begun);
    send(device, shadow, { [name]: value }).then(() => end(), end);
  };
  const wanted = change?.isUnderWay ? change.value : shadow.delta[name];
  const [mood, status] = statusOf(change, wanted, reported);
  const usual = stateOf(device, name)?.unit === "%" ? PERCENT : {};
  return (
    <div class="control">
      <Input
        {...usual}
        {...range}
        label={label}
        reported={reported}
        wanted={wanted}
        text={stateText(device, name, reported)}
        isDisabled={isDisabled}
        set={set}
      />
      <small role="status" class={`said ${mood}`}>
        {status}
      </small>
    </div>
  );
}

/**
 * A third-party device gets a command, because a desired value would undo every later press of its own
 * button. If it has a desired value already, that would undo the command, so it is changed.
 */
function send(
  { id, states, commands }: DeviceSummary,
  shadow: ShadowView,
  values: Record<string, Value>,
): Promise<unknown> {
  const isDesired = Object.keys(values).some((name) => name in shadow.desired);
  return states !== undefined && commands.includes("set") && !isDesired
    ? ask(`api/devices/${id}/commands`, { method: "POST", body: { name: "set", args: values } })
    : ask(`api/devices/${id}/shadow`, { method: "PATCH", body: { desired: values } });
}

function statusOf(
  change: Change | undefined,
  wanted: Value | undefined,
  reported: Value | undefined,
): [mood: string, text: string] {
  const { value, error } = change ?? {};
  const isUncertain = error instanceof ApiError && UNCERTAIN.includes(error.code);
  if (error !== undefined && !isUncertain) return ["bad", `Refused: ${messageOf(error)}`];
  if (wanted !== undefined)
    return ["warned", `Pending: ${typeof wanted === "boolean" ? onOff(wanted) : wanted}`];
  if (value !== undefined && value === reported) return ["good", "Confirmed"];
  return isUncertain ? ["bad", `Not confirmed: ${messageOf(error)}`] : ["plain", ""];
}

const onOff = (isOn: boolean): string => (isOn ? "on" : "off");

interface InputProps extends Range {
  readonly label: string;
  readonly reported: Value | undefined;
  readonly wanted: Value | undefined;
  /** The reported value with its unit. */
  readonly text: string;
  readonly isDisabled: boolean;
  readonly set: (value: Value) => void;
}

function Input({
  label,
  reported,
  wanted = reported,
  text,
  min,
  max,
  choices = [],
  isDisabled,
  set,
}: InputProps) {
  // The page is painted every second, which must not move a slider under the user's finger.
  const [draft, setDraft] = useState<string>();
  const common = { "aria-label": label, disabled: isDisabled };
  const edited = {
    ...common,
    value: draft ?? String(wanted ?? ""),
    onInput: (event: { currentTarget: HTMLInputElement }) => setDraft(event.currentTarget.value),
  };
  const commit = (typed: string): void => {
    const value = parseDesired(typed, reported);
    if (value !== undefined) set(value);
    setDraft(undefined);
  };
  if (typeof reported === "boolean")
    return (
      <button {...common} type="button" role="switch" aria-checked={reported} onClick={() => set(!wanted)}>
        {onOff(reported)}
      </button>
    );
  if (choices.length > 0)
    return (
      <select {...common} value={edited.value} onChange={(event) => commit(event.currentTarget.value)}>
        {[...new Set([...choices.map(String), edited.value])].map((one) => (
          <option key={one}>{one}</option>
        ))}
      </select>
    );
  if (min !== undefined && max !== undefined)
    return (
      <div class="edit">
        <input
          type="range"
          min={min}
          max={max}
          step={sliderStep(min, max)}
          {...edited}
          onChange={(event) => commit(event.currentTarget.value)}
        />
        <strong>{draft ?? text}</strong>
      </div>
    );
  return (
    <form
      class="edit"
      onSubmit={(event) => {
        event.preventDefault();
        commit(edited.value);
      }}
    >
      <input
        {...edited}
        {...(typeof reported === "number" && {
          pattern: "-?[0-9]*[.]?[0-9]+",
          title: "A number such as 4.5",
        })}
      />
      <button type="submit" aria-label={`Set ${label}`} disabled={isDisabled}>
        Set
      </button>
    </form>
  );
}
