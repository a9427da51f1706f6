/** A form that is generated from a JSON schema. Each error appears at its field, which gets the focus. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { messageOf, useAction } from "../action.ts";
import { Failure } from "../components/fields.tsx";
import { Conflict } from "./edit.ts";
import { Field } from "./field.tsx";
import { type Problems, problemsIn, readForm, type Schema, textOf, type Values } from "./values.ts";

type Action = (values: Values) => Promise<unknown>;

/** Fields under a heading. */
interface Group {
  readonly legend: string;
  readonly names?: readonly string[];
  /** Further fields, which the caller reads itself. */
  readonly more?: ComponentChildren;
}

export interface FormProps {
  readonly label: string;
  readonly schema: Schema;
  readonly initial?: Values | undefined;
  /** Returns the fields to show first. The others are folded away, unless they had a value. */
  readonly main?: (values: Values) => readonly string[];
  /** Returns the groups that follow those fields. */
  readonly groups?: (values: Values) => readonly Group[];
  readonly Input?: typeof Field;
  readonly suggest?: (name: string, values: Values) => readonly string[];
  /** The buttons by their text. Enter presses the first. */
  readonly actions: Readonly<Record<string, Action>>;
  /** A form that can be cancelled was opened by a click, so it takes the focus and later gives it back. */
  readonly onCancel?: () => void;
  readonly isDisabled?: boolean;
  readonly children?: ComponentChildren;
}

export function Form(props: FormProps) {
  const { label, schema, initial = {}, main, suggest, actions, onCancel, isDisabled = false } = props;
  const [entered, setEntered] = useState<Record<string, string>>({});
  const [problems, setProblems] = useState<Problems>({});
  const { run: runOnce, isBusy } = useAction();
  const [isUnsaved, setUnsaved] = useState(false);
  /** The fields that were in sight when they were typed in. */
  const [seen] = useState(new Set<string>());
  /** The fields that were edited since the problems were found. */
  const corrected = useMemo(() => new Set<string>(), [problems]);
  const form = useFocus(onCancel !== undefined, problems);
  const all = readForm(schema, initial, entered);
  const names = Object.keys(schema.properties ?? {});
  const { Input = Field } = props;
  const groups = props.groups?.(all.values) ?? [];
  const free = names.filter((name) => !groups.some((group) => group.names?.includes(name)));
  const first = [...new Set([...(main?.(all.values) ?? names), ...Object.keys(initial)])].filter((name) =>
    free.includes(name),
  );
  const isInSight = (name: string): boolean => first.includes(name) || !free.includes(name);
  // What another choice has put away no longer counts.
  const typed = Object.fromEntries(
    Object.entries(entered).filter(([name]) => isInSight(name) || !seen.has(name)),
  );
  const read = readForm(schema, initial, typed);
  const run = async (text: string): Promise<void> => {
    // A date without its time has no value, and must not pass for an empty field.
    if (form.current?.reportValidity() === false) return;
    setProblems(read.problems);
    if (Object.keys(read.problems).length > 0) return;
    try {
      await actions[text]?.(read.values);
    } catch (error) {
      setProblems(error instanceof Conflict ? { "": error.message } : problemsIn(messageOf(error), names));
    }
  };
  const field = (name: string) => (
    <Input
      values={read.values}
      key={name}
      name={name}
      schema={schema.properties?.[name] ?? {}}
      text={typed[name] ?? textOf(initial[name])}
      problem={
        (typed[name] ? read.problems[name] : undefined) ?? (corrected.has(name) ? undefined : problems[name])
      }
      suggestions={suggest?.(name, read.values) ?? []}
      onChange={(text) => {
        corrected.add(name);
        if (isInSight(name)) seen.add(name);
        else seen.delete(name);
        setEntered((before) => ({ ...before, [name]: text }));
      }}
    />
  );
  return (
    <form
      ref={form}
      class="form"
      aria-label={label}
      aria-busy={isBusy}
      noValidate
      // The key that has opened the form may still be held.
      onKeyDown={(event) => event.repeat && event.key === "Enter" && event.preventDefault()}
      data-unsaved={(isUnsaved && onCancel !== undefined) || undefined}
      onInput={() => {
        corrected.add("");
        setUnsaved(true);
      }}
      onSubmit={(event) => {
        event.preventDefault();
        runOnce(() => run(event.submitter?.textContent ?? ""));
      }}
    >
      <fieldset class="fields" disabled={isDisabled}>
        {first.map(field)}
      </fieldset>
      {groups.map(({ legend, names: own = [], more }) => (
        <fieldset key={legend} class="part" disabled={isDisabled}>
          <legend>{legend}</legend>
          {own.length > 0 && <div class="fields">{own.map(field)}</div>}
          {more}
        </fieldset>
      ))}
      {first.length < free.length && (
        <details>
          <summary>More options</summary>
          <div class="fields">{free.filter((name) => !first.includes(name)).map(field)}</div>
        </details>
      )}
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
        <Failure text={corrected.has("") ? "" : (problems[""] ?? "")} />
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
    const wrong = form.current?.querySelector<HTMLElement>(
      '[aria-invalid="true"], .condition:has(.failure) button',
    );
    wrong?.closest("details")?.setAttribute("open", "");
    wrong?.focus();
  }, [problems]);
  return form;
}
