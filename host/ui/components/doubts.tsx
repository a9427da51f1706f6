/** Shows the values of a device that are in doubt, and lets a person confirm them. */
import type { AlertView } from "../../model/service/alerts.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { DOUBT_REASONS } from "../../model/value-doubts.ts";
import { useAction } from "../action.ts";
import { valueText } from "../format.ts";
import { ask, useStore } from "../store.ts";
import { DIAGNOSTIC, stateText, titleOfValue } from "../values.ts";
import { Failure } from "./fields.tsx";

const CONFIRMED_CODES: readonly string[] = ["INPUT_IN_DOUBT", "INPUT_UNCONFIRMED"];
const BUTTONS_MAX = 3;

export function Doubts({ device }: { readonly device: DeviceSummary }) {
  const doubts = (device.doubts ?? []).filter(({ name }) => !DIAGNOSTIC.test(name));
  if (doubts.length === 0) return null;
  const shown = doubts.map(({ name, reason }) => {
    const [state, metric] = [device.reported?.[name], device.metrics.find((one) => one.name === name)];
    const text =
      state === undefined ? valueText(metric?.value, metric?.unit ?? "") : stateText(device, name, state);
    return { name, reason, text, value: state ?? metric?.value };
  });
  return (
    <section class="panel" aria-label="Values in doubt">
      {shown.map(({ name, reason, text }) => (
        <p key={name}>
          {titleOfValue(device, name)} is <strong>{text}</strong>, but that {DOUBT_REASONS[reason]}.
        </p>
      ))}
      <p>
        A value in doubt starts no machine. Check the device on the spot, because its load may start when you
        confirm it.
      </p>
      <Confirm
        device={device.id}
        label="Confirm"
        values={Object.fromEntries(shown.map(({ name, value }) => [name, value]))}
      />
    </section>
  );
}

/** The buttons of an alert about values that nobody has confirmed. */
export function AlertConfirmations({ alert: { code, devices = [] } }: { readonly alert: AlertView }) {
  const { model } = useStore();
  if (!CONFIRMED_CODES.includes(code) || devices.length > BUTTONS_MAX) return null;
  return (
    <>
      {devices.map((id) => (
        <Confirm
          key={id}
          device={id}
          label={devices.length === 1 ? "Confirm the value" : `Confirm ${model.devices.get(id)?.label ?? id}`}
        />
      ))}
    </>
  );
}

function Confirm({
  device,
  label,
  values,
}: {
  readonly device: string;
  readonly label: string;
  readonly values?: object;
}) {
  const { isBusy, failure, run } = useAction();
  const { session, fleet } = useStore();
  // Somebody at the site should look at the sensor first, so head office has no such request.
  if (session?.role === "viewer" || fleet) return null;
  const confirm = (): void =>
    run(() => ask(`api/devices/${device}/confirm`, { method: "POST", body: { values } }));
  return (
    <>
      <button type="button" disabled={isBusy} onClick={confirm}>
        {label}
      </button>
      <Failure text={failure} />
    </>
  );
}
