/** Controls that several views use. */

import type { InputHTMLAttributes } from "preact";
import { useId, useState } from "preact/hooks";
import { useAction } from "../action.ts";
import { saveCsv } from "../csv.ts";
import { deviceIdOf } from "../device-names.ts";
import { store } from "../store.ts";
import type { Span } from "../time-range.ts";
import { Icon } from "./icons.tsx";

const SUGGESTIONS_MAX = 30;
const SEARCH_CHARS_MAX = 200;

interface FieldProps {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

type Option = string | readonly [value: string, text: string];

export function Choice(props: FieldProps & { readonly label: string; readonly options: readonly Option[] }) {
  const { label, value, onChange } = props;
  const options = new Map(props.options.map((one) => (typeof one === "string" ? [one, one] : one)));
  // An old link may filter by something that is gone; that must be seen.
  if (!options.has(value)) options.set(value, value);
  return (
    <label>
      {label}
      <select value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        {[...options].map(([one, text]) => (
          <option key={one} value={one}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** An input inside its label. The class goes to the label, and all other attributes to the input. */
export function Input({ label, class: kind, ...input }: InputHTMLAttributes & { readonly label: string }) {
  return (
    <label class={kind}>
      {label}
      <input {...input} />
    </label>
  );
}

export function SearchField({ value, onChange, hint }: FieldProps & { readonly hint: string }) {
  return (
    <Input
      class="grow"
      label="Search"
      type="search"
      value={value}
      placeholder={hint}
      maxLength={SEARCH_CHARS_MAX}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

/** A device's id, with suggestions by id and name: a list of thousands would help nobody. */
export function DeviceField({ value, onChange }: FieldProps) {
  const list = useId();
  const [typed, setTyped] = useState(value);
  // A name stays in the field, because it may be the beginning of another one.
  const text = deviceIdOf(typed) === value ? typed : value;
  const found = [...store.model.devices.values()]
    .filter(({ id, label }) => id.includes(text) || label?.toLowerCase().includes(text))
    .slice(0, SUGGESTIONS_MAX);
  return (
    <>
      <Input
        label="Device"
        list={list}
        value={text}
        placeholder="id or name"
        autocapitalize="none"
        autocomplete="off"
        onInput={({ currentTarget }) => {
          const lower = currentTarget.value.toLowerCase();
          setTyped(lower);
          onChange(deviceIdOf(lower));
        }}
      />
      <datalist id={list}>
        {found.map(({ id, label }) => (
          <option key={id} value={id}>
            {label}
          </option>
        ))}
      </datalist>
    </>
  );
}

type Rows = Parameters<typeof saveCsv>[1];

export function CsvButton({
  name,
  file = name,
  span,
  rows,
  isDisabled = false,
}: {
  readonly name: string;
  /** The beginning of the file's name. */
  readonly file?: string;
  readonly span?: Span;
  readonly rows: () => Rows | Promise<Rows>;
  readonly isDisabled?: boolean;
}) {
  const { run, failure } = useAction();
  return (
    <>
      <button
        type="button"
        aria-label={`CSV of ${name}`}
        disabled={isDisabled}
        onClick={() => run(async () => saveCsv(file, await rows(), span))}
      >
        <Icon name="download" /> CSV
      </button>
      <Failure text={failure} />
    </>
  );
}

export function Failure({ text }: { readonly text: string }) {
  return text === "" ? null : (
    <p role="alert" class="failure">
      {text}
    </p>
  );
}
