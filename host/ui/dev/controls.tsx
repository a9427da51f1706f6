/** The switches, buttons and sliders of the page of `tardi dev --web`. Each shows its own failure. */
import { useState } from "preact/hooks";
import type { ControlView } from "../../develop/web/types.ts";
import { messageOf, useAction } from "../action.ts";
import { fieldText, numberIn } from "../typed-number.ts";

/** A range with more steps gets only a field for the number. */
const SLIDER_STEPS_MAX = 100_000;

type Setter<T> = (value: T) => Promise<unknown>;
type FieldEvent = { readonly currentTarget: HTMLInputElement };

export function Failure({ text }: { readonly text: string }) {
  return text === "" ? null : (
    <p role="alert" class="failure">
      {text}
    </p>
  );
}

export function Switch({
  label,
  isOn,
  set,
}: {
  readonly label: string;
  readonly isOn: boolean;
  readonly set: Setter<boolean>;
}) {
  const { failure, run } = useAction();
  return (
    <>
      <button type="button" role="switch" aria-checked={isOn} onClick={() => run(() => set(!isOn))}>
        {label}
      </button>
      <Failure text={failure} />
    </>
  );
}

interface PushButtonProps {
  readonly button: string;
  readonly label: string;
  readonly value: number;
  readonly set: Setter<number>;
  readonly click: () => Promise<unknown>;
}

/** Every click reaches the board, as with a real button, so that an app's double click can be tried. */
export function PushButton({ button, label, value, set, click }: PushButtonProps) {
  const [failure, setFailure] = useState("");
  return (
    <div class="actions">
      <button type="button" class="primary" onClick={() => failureOf(click()).then(setFailure)}>
        {button}
      </button>
      <Switch label={label} isOn={value === 1} set={(isOn) => set(Number(isOn))} />
      <Failure text={failure} />
    </div>
  );
}

/** Every change is sent, because the newest value must count. */
export function Dial({
  control,
  set,
}: {
  readonly control: Omit<ControlView, "isSwitch">;
  readonly set: Setter<number>;
}) {
  const { name, low, high, step, unit } = control;
  const [draft, setDraft] = useState<{ readonly text: string; readonly value: number | string }>();
  const [failure, setFailure] = useState("");
  const present = Number(control.value.toPrecision(7));
  const events = (read: (text: string) => NonNullable<typeof draft>) => ({
    onInput: ({ currentTarget }: FieldEvent) => {
      setDraft(read(currentTarget.value));
      setFailure("");
    },
    onChange: async ({ currentTarget }: FieldEvent) => {
      const { text, value } = read(currentTarget.value);
      const refusal = text === "" ? "" : typeof value === "string" ? value : await failureOf(set(value));
      setFailure(refusal && `${refusal} The value is unchanged.`);
      if (refusal === "") setDraft((now) => (now?.text === text ? undefined : now));
    },
  });
  return (
    <>
      <div class="dial">
        <span>
          {name} <small>{unit}</small>
        </span>
        {(high - low) / step <= SLIDER_STEPS_MAX && (
          <input
            type="range"
            aria-label={name}
            min={low}
            max={high}
            step={step}
            value={typeof draft?.value === "number" && failure === "" ? draft.value : present}
            {...events((text) => ({ text: fieldText(Number(text)), value: Number(text) }))}
          />
        )}
        <input
          aria-label={name}
          inputMode={low >= 0 ? "decimal" : "text"}
          autocomplete="off"
          value={draft?.text ?? fieldText(present)}
          {...events((text) => ({ text, value: numberIn(text) }))}
        />
      </div>
      <Failure text={failure} />
    </>
  );
}

function failureOf(work: Promise<unknown>): Promise<string> {
  return work.then(() => "", messageOf);
}
