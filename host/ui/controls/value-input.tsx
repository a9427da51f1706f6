/**
 * A switch, a list or a field for one value. Nothing reacts to a swipe or a wheel. A list and a field only
 * hold
 * a draft, which is sent when the user presses Set or Enter.
 */

import { useState } from "preact/hooks";
import type { Value } from "../../../protocols/messages.generated.ts";
import { parseDesired } from "../format.ts";
import { fieldText, numberIn } from "../typed-number.ts";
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
  const isNumber = choices.length === 0 && (typeof reported === "number" || (min ?? max) !== undefined);
  const typed = draft ?? (isNumber && typeof wanted === "number" ? fieldText(wanted) : String(wanted ?? ""));
  // A field of the type number would read "4,5" as 45 in some languages, and would follow the wheel.
  const number = numberIn(typed);
  const chosen = choices.find((one) => String(one) === typed);
  const value =
    chosen ??
    (isNumber && typeof number === "number" && typeof reported !== "string"
      ? number
      : parseDesired(typed, reported));
  const isWrong = isNumber && draft !== undefined && !isWithin(number, props);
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
          setDraft(
            fieldText(stepped(typeof number === "number" ? number : Number(reported ?? 0), direction, props)),
          )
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
    <form
      class="setting"
      data-unsaved={draft !== undefined || undefined}
      onSubmit={submit}
      onKeyDown={({ key }) => key === "Escape" && setDraft(undefined)}
    >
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
          {typeof number === "number" ? `Enter a number ${limitsText(props)}.` : number}{" "}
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

function isWithin(
  number: number | string,
  { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY }: Range,
): boolean {
  return typeof number === "number" && number >= min && number <= max;
}
