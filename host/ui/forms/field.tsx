/** One field of a generated form, with its label, its hint and its error. */
import { useId } from "preact/hooks";
import { isSecret, labelOf, type Schema, textOf, type Values } from "./values.ts";

const SUGGESTIONS_MAX = 30;

export interface FieldProps {
  readonly name: string;
  readonly schema: Schema;
  readonly text: string;
  readonly problem: string | undefined;
  readonly suggestions: readonly string[];
  /** What the other fields of the form say. */
  readonly values: Values;
  /** With these, the field is a list. */
  readonly options?: readonly (readonly [text: string, label: string])[];
  readonly onChange: (text: string) => void;
}

export function Field({ name, schema, text, problem, suggestions, options, onChange }: FieldProps) {
  const id = useId();
  const label = labelOf(name, schema);
  const choices =
    options ?? (schema.type === "boolean" ? ["true", "false"] : schema.enum)?.map((one) => [one, one]);
  const onInput = ({ currentTarget }: { currentTarget: { value: string } }): void =>
    onChange(currentTarget.value);
  const common = {
    id,
    value: text,
    onInput,
    "aria-invalid": problem !== undefined,
    "aria-describedby": `${id}-about`,
  };
  const fitting = suggestions.filter((one) => one.toLowerCase().includes(text.toLowerCase()));
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {choices !== undefined ? (
        <select {...common}>
          <option value="">{schema.default === undefined ? "" : `default: ${schema.default}`}</option>
          {choices.map(([value, shown]) => (
            <option key={value} value={value}>
              {shown}
            </option>
          ))}
        </select>
      ) : schema.format === "local-time" ? (
        <input {...common} type="datetime-local" />
      ) : isSecret(name) ? (
        <input {...common} type="password" autocomplete="new-password" />
      ) : name === "template" || text.includes("\n") ? (
        <textarea {...common} rows={4} />
      ) : (
        <input
          {...common}
          list={`${id}-list`}
          placeholder={textOf(schema.default)}
          autocomplete="off"
          autocapitalize="none"
        />
      )}
      <datalist id={`${id}-list`}>
        {fitting.slice(0, SUGGESTIONS_MAX).map((one) => (
          <option key={one} value={one} />
        ))}
      </datalist>
      <small id={`${id}-about`}>
        {problem !== undefined && <strong role="alert">{problem}</strong>} {schema.description}
        {schema.items?.enum && `. Choose from ${schema.items.enum.join(", ")}`}
        {schema.type === "object" && ", as JSON"}
      </small>
    </div>
  );
}
