/** A form that is generated from a JSON schema. Each error appears at its field, which gets the focus. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "../action.ts";
import { Failure } from "../components/fields.tsx";
import { Field } from "./field.tsx";
import { type Problems, problemsIn, readForm, type Schema, textOf, type Values } from "./values.ts";

type Action = (values: Values) => Promise<unknown>;

export interface FormProps {
  readonly label: string;
  readonly schema: Schema;
  readonly initial?: Values | undefined;
  /** Returns the fields to show first. The others are folded away, unless they had a value. */
  readonly main?: (values: Values) => readonly string[];
  readonly suggest?: (name: string, values: Values) => readonly string[];
  /** The buttons by their text. Enter presses the first. */
  readonly actions: Readonly<Record<string, Action>>;
  /** A form that can be cancelled was opened by a click, so it takes the focus and later gives it back. */
  readonly onCancel?: () => void;
  readonly isDisabled?: boolean;
  /** Further fields, which the caller reads itself. */
  readonly after?: ComponentChildren;
  readonly children?: ComponentChildren;
}

export function Form(props: FormProps) {
  const { label, schema, initial = {}, main, suggest, actions, onCancel, isDisabled = false } = props;
  const [typed, setTyped] = useState<Record<string, string>>({});
  const [problems, setProblems] = useState<Problems>({});
  const [isBusy, setBusy] = useState(false);
  const form = useFocus(onCancel !== undefined, problems);
  const read = readForm(schema, initial, typed);
  const names = Object.keys(schema.properties ?? {});
  const first = [...new Set([...(main?.(read.values) ?? names), ...Object.keys(initial)])].filter((name) =>
    names.includes(name),
  );
  const run = async (action: Action | undefined): Promise<void> => {
    if (isBusy) return;
    setProblems(read.problems);
    if (Object.keys(read.problems).length > 0) return;
    setBusy(true);
    await action?.(read.values).catch((error: unknown) => setProblems(problemsIn(messageOf(error), names)));
    setBusy(false);
  };
  const field = (name: string) => (
    <Field
      key={name}
      name={name}
      schema={schema.properties?.[name] ?? {}}
      text={typed[name] ?? textOf(initial[name])}
      problem={problems[name]}
      suggestions={suggest?.(name, read.values) ?? []}
      onChange={(text) => setTyped((before) => ({ ...before, [name]: text }))}
    />
  );
  return (
    <form
      ref={form}
      class="form"
      aria-label={label}
      aria-busy={isBusy}
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        void run(actions[event.submitter?.textContent ?? ""]);
      }}
    >
      <fieldset class="fields" disabled={isDisabled}>
        {first.map(field)}
      </fieldset>
      {first.length < names.length && (
        <details>
          <summary>More options</summary>
          <div class="fields">{names.filter((name) => !first.includes(name)).map(field)}</div>
        </details>
      )}
      {props.after}
      <div class="actions">
        {Object.keys(actions).map((text, at) => (
          <button key={text} type="submit" class={at === 0 ? "primary" : ""} disabled={isDisabled}>
            {text}
          </button>
        ))}
        {onCancel && (
          <button type="button" onClick={onCancel}>
            Cancel
          </button>
        )}
        <Failure text={problems[""] ?? ""} />
      </div>
      {props.children}
    </form>
  );
}

function useFocus(takesFocus: boolean, problems: Problems) {
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (!takesFocus) return;
    const opener = document.activeElement as HTMLElement | null;
    const own = form.current;
    own?.querySelector<HTMLElement>("input, select")?.focus();
    return () => void (own?.contains(document.activeElement) && opener?.focus());
  }, []);
  useLayoutEffect(() => {
    const wrong = form.current?.querySelector<HTMLElement>('[aria-invalid="true"]');
    wrong?.closest("details")?.setAttribute("open", "");
    wrong?.focus();
  }, [problems]);
  return form;
}
