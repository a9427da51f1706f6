/**
 * The control of one value of a device. It shows what the device reports, and says
 * whether a change is pending, confirmed or refused.
 */

import { useState } from "preact/hooks";
import type { Value } from "../../../protocols/messages.generated.ts";
import { isAdapterBoot } from "../../gateway/data/ingest/adapter-boots.ts";
import type { StateModel } from "../../model/device-model.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import type { ShadowView } from "../../model/service/shadows.ts";
import { messageOf } from "../action.ts";
import { isCrowded, useShortList } from "../components/short-list.tsx";
import { unitText } from "../format.ts";
import { useRefusal } from "../refusal.ts";
import { ApiError, ask } from "../store.ts";
import { isControl, stateOf, stateText, titleOfValue } from "../values.ts";
import type { Range } from "./range.ts";
import { useShadow } from "./shadow.tsx";
import { TableControl } from "./table-control.tsx";
import { ValueInput } from "./value-input.tsx";
import { useOutput, Why } from "./why.tsx";

interface Change {
  readonly value: Value;
  readonly isUnderWay?: boolean;
  readonly error?: unknown;
}

const PERCENT: Range = { min: 0, max: 100 };
/** After these errors the device may still have made the change. */
const UNCERTAIN = ["COMMAND_TIMEOUT", "COMMAND_OUTCOME_UNKNOWN", "GATEWAY_UNREACHABLE"];

/** A device's booleans, and the values that it declares to be settable. */
export function Controls({ device }: { readonly device: DeviceSummary }) {
  const shadow = useShadow(device.id);
  const names = Object.entries(shadow?.reported ?? {})
    .filter(([name, value]) => isControl(stateOf(device, name), value))
    .flatMap(([name]) => (shadow?.readOnly?.includes(name) ? [] : name));
  // A long list keeps the order of the app, which has put related settings together.
  const { shown, more } = useShortList(
    isCrowded(device) ? names : names.toSorted(),
    "controls",
    (name) => `${name} ${titleOfValue(device, name)}`,
  );
  if (shadow === undefined || names.length === 0) return null;
  return (
    <section class="panel" aria-labelledby="controls">
      <h2 id="controls">Controls</h2>
      <div class="fields">
        {shown.map((name) => (
          <div key={name}>
            <h3>{titleOfValue(device, name)}</h3>
            <Control
              device={device}
              shadow={shadow}
              name={name}
              label={titleOfValue(device, name)}
              range={{}}
            />
          </div>
        ))}
      </div>
      {more}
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

export function Control(props: ControlProps) {
  const { device, shadow, name, label } = props;
  const form = device.forms?.find((one) => one.kind !== "command" && one.name === name);
  if (form === undefined) return <ValueControl {...props} />;
  return <TableControl device={device} shadow={shadow} form={form} label={label} />;
}

function ValueControl({ device, shadow, name, label, range }: ControlProps) {
  const isDisabled = useRefusal() !== undefined || shadow.readOnly?.includes(name) === true;
  const [change, setChange] = useState<Change>();
  const reported = shadow.reported[name];
  const [overrides, setOverrides] = useState(0);
  const output = useOutput(device.id, name, [
    reported,
    shadow.version,
    shadow.reportedVersion,
    change,
    overrides,
  ]);
  const rank = output?.decision.rank;
  // A desired value would be overruled now, and would apply at a time that nobody expects.
  const holder = rank === "interlock" || rank === "condition" ? output?.decision.by : undefined;
  const set = (value: Value): void => {
    if (holder !== undefined) return setChange({ value, error: new Error(`${holder} decides this.`) });
    const begun = { value, isUnderWay: true };
    const end = (error?: unknown): void => setChange((now) => (now === begun ? { value, error } : now));
    setChange(begun);
    send(device, shadow, { [name]: value }).then(() => end(), end);
  };
  const onOverridden = (): void => {
    setChange(undefined);
    setOverrides(overrides + 1);
  };
  const undelivered =
    output?.status === "confirmed" && isAdapterBoot(device.boot) ? undefined : shadow.delta[name];
  const asked = change?.isUnderWay ? change.value : shadow.overruled?.[name] ? undefined : undelivered;
  // A board's app may report another value than the one that it has received.
  const isKept =
    asked !== undefined &&
    !change?.isUnderWay &&
    !isAdapterBoot(device.boot) &&
    shadow.reportedVersion >= shadow.version &&
    !(output?.status === "pending" && output.problem !== undefined);
  const isUndone =
    change !== undefined &&
    !change.isUnderWay &&
    change.value !== reported &&
    !isAdapterBoot(device.boot) &&
    // Anybody may change a group's setting at another board.
    !stateOf(device, name)?.isShared &&
    output?.decision.source === "device";
  const wanted = isKept ? undefined : asked;
  const refused = change?.isUnderWay ? undefined : shadow.refused?.[name];
  const [mood, status] = refused
    ? ["bad", `Refused: ${refused.reason}`]
    : (isKept || isUndone) && change?.error === undefined
      ? ["bad", "Not applied: the app keeps its own value"]
      : statusOf(change, wanted, reported);
  return (
    <div class="control">
      <ValueInput
        {...rangeOf(stateOf(device, name), range)}
        label={label}
        reported={reported}
        wanted={wanted}
        text={stateText(device, name, reported)}
        unit={unitText(stateOf(device, name)?.unit ?? "")}
        isDisabled={isDisabled}
        set={set}
      />
      <small role="status" class={`said ${mood}`}>
        {status}
      </small>
      {refused?.value === true && (
        <button type="button" disabled={isDisabled} onClick={() => set(false)}>
          Switch off
        </button>
      )}
      {output && (
        <Why
          device={device}
          output={output}
          asked={change?.value}
          isDisabled={isDisabled}
          onChanged={onOverridden}
        />
      )}
    </div>
  );
}

/** What a dashboard gives comes before what the device declares. */
function rangeOf(state: StateModel | undefined, { choices = [], min, max }: Range): Range {
  if (choices.length > 0) return { choices };
  return {
    ...(state?.accepts ?? (state?.unit === "%" && PERCENT)),
    ...(min !== undefined && max !== undefined && { min, max }),
  };
}

/**
 * A third-party device gets a command, which has no limit on the number of values and says at once whether
 * it has worked. If it has a desired value already, that is changed.
 */
function send(
  { id, boot, states, commands }: DeviceSummary,
  shadow: ShadowView,
  values: Record<string, Value>,
): Promise<unknown> {
  const isDesired = Object.keys(values).some((name) => name in shadow.desired);
  const desire = (): Promise<unknown> =>
    ask(`api/devices/${id}/shadow`, { method: "PATCH", body: { desired: values } });
  if (!isAdapterBoot(boot) || states === undefined || !commands.includes("set") || isDesired) return desire();
  return ask(`api/devices/${id}/commands`, { method: "POST", body: { name: "set", args: values } }).catch(
    (error: unknown) => {
      // Without disk space or a majority, only a desired value can switch off.
      const isHindered = error instanceof ApiError && ["DEVICE_ELSEWHERE", "QUEUE_FULL"].includes(error.code);
      return isHindered && Object.values(values).every((value) => value === false)
        ? desire()
        : Promise.reject(error);
    },
  );
}

function statusOf(
  change: Change | undefined,
  wanted: Value | undefined,
  reported: Value | undefined,
): [mood: string, text: string] {
  const { value, error } = change ?? {};
  const isUncertain = error instanceof ApiError && UNCERTAIN.includes(error.code);
  if (error !== undefined && !isUncertain)
    return ["bad", `Refused: ${messageOf(error).replace(/^\S+ refused set: /, "")}`];
  if (wanted !== undefined)
    return ["warned", `Pending: ${typeof wanted === "boolean" ? onOff(wanted) : wanted}`];
  if (value !== undefined && value === reported) return ["good", "Confirmed"];
  return isUncertain ? ["bad", `Not confirmed: ${messageOf(error)}`] : ["plain", ""];
}

const onOff = (isOn: boolean): string => (isOn ? "on" : "off");
