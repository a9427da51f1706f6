/**
 * A switch, a list or a field for one value. Nothing reacts to a swipe or a wheel. A list and a field only
 * hold
 * a draft, which is sent when the user presses Set or Enter.
 */
import { useState } from "preact/hooks";
import type { Value } from "../../../protocols/messages.generated.ts";
import { parseDesired } from "../format.ts";
import { limitsText, type Range, stepped } from "./range.ts";

interface InputProps extends Range {
  readonly label: string;
  readonly reported: Value | undefined;
  readonly wanted: Value | undefined;
  /** The reported value with its unit. */
  readonly text: string;
  readonly unit: string;
  readonly isDisabled: boolean;
  readonly set: (value: Value) => void;
}

export function ValueInput(props: InputProps) {
  const { label, reported, wanted = reported, text, unit, min, max, choices = [], isDisabled, set } = props;
  const [draft, setDraft] = useState<string>();
  const common = { "aria-label": label, disabled: isDisabled };
  if (typeof reported === "boolean")
    return (
      <button {...common} type="button" role="switch" aria-checked={reported} onClick={() => set(!wanted)}>
        {text}
      </button>
    );
  const typed = draft ?? String(wanted ?? "");
  const value =
    typeof reported === "string" && choices.includes(typed) ? typed : parseDesired(typed, reported);
  const isNumber = choices.length === 0 && (typeof reported === "number" || (min ?? max) !== undefined);
  const isWrong = isNumber && draft !== undefined && !isWithin(typed, props);
  const edited = {
    ...common,
    value: typed,
    onInput: (event: { readonly currentTarget: { readonly value: string } }) =>
      setDraft(event.currentTarget.value),
  };
  const stepButton = (direction: 1 | -1) =>
    isNumber && (
      <button
        type="button"
        aria-label={`${direction > 0 ? "Raise" : "Lower"} ${label}`}
        disabled={isDisabled}
        onClick={() =>
          setDraft(String(stepped(Number(NUMBER.test(typed) ? typed : (reported ?? 0)), direction, props)))
        }
      >
        {direction > 0 ? "+" : "−"}
      </button>
    );
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isWrong) return;
    if (value !== undefined) set(value);
    setDraft(undefined);
  };
  return (
    <form class="setting" onSubmit={submit} onKeyDown={({ key }) => key === "Escape" && setDraft(undefined)}>
      <div>
        {stepButton(-1)}
        {choices.length > 0 ? (
          <select {...edited}>
            {[...new Set([...choices.map(String), typed])].map((one) => (
              <option key={one} value={one}>
                {one}
              </option>
            ))}
          </select>
        ) : (
          <input {...edited} class={isNumber ? "number" : ""} aria-invalid={isWrong} autocomplete="off" />
        )}
        {unit && <span>{unit}</span>}
        {stepButton(1)}
        <button
          type="submit"
          class={draft === undefined ? "" : "primary"}
          aria-label={`Set ${label}`}
          disabled={isDisabled}
        >
          Set
        </button>
      </div>
      {isWrong && (
        <small role="alert" class="said bad">
          Enter a number {NUMBER.test(typed) ? limitsText(props) : "such as 4.5"}.{" "}
        </small>
      )}
      {(draft !== undefined || wanted !== reported) && (
        <small>
          {draft !== undefined && "This is not sent yet. "}The device reports {text}.{" "}
          {draft !== undefined && (
            <button
              type="button"
              aria-label={`Cancel the change of ${label}`}
              onClick={() => setDraft(undefined)}
            >
              Cancel
            </button>
          )}
        </small>
      )}
    </form>
  );
}

/** A field of the type number would read "4,5" as 45 in some languages, and would follow the wheel. */
const NUMBER = /^-?(?:\d+|\d*\.\d+)$/;

function isWithin(
  typed: string,
  { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY }: Range,
): boolean {
  return NUMBER.test(typed) && Number(typed) >= min && Number(typed) <= max;
}
