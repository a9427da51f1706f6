/** Shows a setting that is a list or a record, and edits it as a table. Nothing is sent before Save is pressed. */

import { useState } from "preact/hooks";
import type { Form, FormField, Table, TableRow } from "../../../protocols/app-data.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { misfitOf } from "../../model/app-data/forms.ts";
import { submitTo, useAction } from "../action.ts";
import { Failure } from "../components/fields.tsx";
import { numberText, unitText, wordsOf } from "../format.ts";
import { Edit } from "../forms/edit.ts";
import { textOf, valueFrom } from "../forms/values.ts";

/** The texts of a row's fields. The key lets a row keep its focus while it moves. */
interface Draft {
  readonly key: number;
  readonly cells: Readonly<Record<string, string>>;
}

interface EditorProps {
  readonly form: Form;
  readonly label: string;
  readonly table: Table | undefined;
  readonly isDisabled: boolean;
  /** The draft stays until this resolves with true, so that a refused change can be corrected. */
  readonly save: (table: Table) => Promise<boolean>;
}

export function TableEditor({ form, label, table, isDisabled, save }: EditorProps) {
  const [drafts, setDrafts] = useState<readonly Draft[]>();
  const [isChecked, setChecked] = useState(false);
  const [opened, setOpened] = useState<Edit>();
  const { run, isBusy, failure } = useAction();
  const { fields, kind } = form;
  if (table === undefined) return <p class="quiet">Waiting for the device's values …</p>;
  const rows: readonly TableRow[] = Array.isArray(table) ? table : [table as TableRow];
  const head = (
    <thead>
      <tr>
        {fields.map((field) => (
          <th key={field.name} scope="col">
            {titleOf(field)} {field.unit && <small>({unitText(field.unit)})</small>}
          </th>
        ))}
        {drafts && kind === "list" && <td />}
      </tr>
    </thead>
  );
  if (drafts === undefined) {
    const edit = (): void => {
      setChecked(false);
      setOpened(new Edit({ [label]: table }));
      setDrafts(rows.map((row, key) => ({ key, cells: cellsOf(fields, row) })));
    };
    return (
      <div class="table-editor">
        <table aria-label={label}>
          {head}
          <tbody>
            {rows.map((row, at) => (
              <tr key={at}>
                {fields.map(({ name }) => (
                  <td key={name}>{shownOf(row[name])}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
        <button type="button" aria-label={`Edit ${label}`} disabled={isDisabled} onClick={edit}>
          Edit
        </button>
      </div>
    );
  }
  const read = drafts.map(({ cells }) => fields.map((field) => readCell(field, cells[field.name] ?? "")));
  const problems = read.flatMap((row, at) =>
    row.flatMap(({ field, problem }) =>
      problem === undefined ? [] : `${kind === "list" ? `Row ${at + 1}, ` : ""}${titleOf(field)}: ${problem}`,
    ),
  );
  const submit = async (): Promise<void> => {
    setChecked(true);
    if (problems.length > 0) return;
    const written = read.map((row) =>
      Object.fromEntries(
        row.flatMap(({ field, value }) => (value === undefined ? [] : [[field.name, value]])),
      ),
    );
    const mine = kind === "list" ? written : (written[0] as TableRow);
    opened?.merge({ [label]: mine }, { [label]: table });
    if (await save(mine)) setDrafts(undefined);
  };
  const add = (): void => {
    const key = Math.max(-1, ...drafts.map((draft) => draft.key)) + 1;
    setDrafts([...drafts, { key, cells: cellsOf(fields, {}) }]);
  };
  return (
    <form
      class="table-editor"
      aria-label={label}
      aria-busy={isBusy}
      data-unsaved
      noValidate
      onSubmit={submitTo(() => run(submit))}
    >
      <Failure text={failure} />
      <table>
        {head}
        <tbody>
          {drafts.map((draft, at) => (
            <tr key={draft.key}>
              {fields.map((field, column) => (
                <td key={field.name}>
                  <Cell
                    field={field}
                    label={kind === "list" ? `${titleOf(field)} of row ${at + 1}` : titleOf(field)}
                    text={draft.cells[field.name] ?? ""}
                    isWrong={isChecked && read[at]?.[column]?.problem !== undefined}
                    onChange={(text) =>
                      setDrafts(drafts.with(at, { ...draft, cells: { ...draft.cells, [field.name]: text } }))
                    }
                  />
                </td>
              ))}
              {kind === "list" && (
                <td class="row-actions">
                  <button
                    type="button"
                    aria-label={`Move row ${at + 1} up`}
                    disabled={at === 0}
                    onClick={() => setDrafts(drafts.toSpliced(at, 1).toSpliced(at - 1, 0, draft))}
                  >
                    ↑
                  </button>
                  <button
                    type="button"
                    aria-label={`Remove row ${at + 1}`}
                    onClick={() => setDrafts(drafts.toSpliced(at, 1))}
                  >
                    ×
                  </button>
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {isChecked && problems.length > 0 && (
        <small role="alert" class="said bad">
          {problems[0]}
        </small>
      )}
      <div class="actions">
        <button type="submit" class="primary" disabled={isDisabled}>
          Save
        </button>
        {kind === "list" && (
          <button type="button" onClick={add}>
            Add a row
          </button>
        )}
        <button type="button" onClick={() => setDrafts(undefined)}>
          Cancel
        </button>
      </div>
    </form>
  );
}

interface CellProps {
  readonly field: FormField;
  readonly label: string;
  readonly text: string;
  readonly isWrong: boolean;
  readonly onChange: (text: string) => void;
}

function Cell({ field: { type, choices, min = -1 }, label, text, isWrong, onChange }: CellProps) {
  if (type === "boolean")
    return (
      <input
        type="checkbox"
        aria-label={label}
        checked={text === "true"}
        onChange={({ currentTarget }) => onChange(String(currentTarget.checked))}
      />
    );
  const common = {
    "aria-label": label,
    "aria-invalid": isWrong,
    value: text,
    onInput: ({ currentTarget }: { readonly currentTarget: { readonly value: string } }) =>
      onChange(currentTarget.value),
  };
  if (type === "time") return <input {...common} type="time" />;
  // A phone's keypad for numbers has no minus sign, and in many languages only a comma.
  if (choices === undefined)
    return (
      <input {...common} inputMode={type === "number" && min >= 0 ? "decimal" : "text"} autocomplete="off" />
    );
  return (
    <select {...common}>
      {[...new Set([text, ...choices])]
        .sort((a, b) => choices.indexOf(a) - choices.indexOf(b))
        .map((one) => (
          <option key={one} value={one}>
            {one}
          </option>
        ))}
    </select>
  );
}

export function readCell(
  field: FormField,
  text: string,
): { readonly field: FormField; readonly value?: Value; readonly problem?: string } {
  try {
    const type = field.type === "time" ? "string" : field.type;
    const value = valueFrom(text, { type }) as Value | undefined;
    const misfit = misfitOf(field, value);
    if (misfit === undefined) return { field, ...(value !== undefined && { value }) };
    return { field, problem: value === undefined ? "Fill in this field." : `It ${misfit}.` };
  } catch (error) {
    return { field, problem: (error as Error).message };
  }
}

function cellsOf(fields: readonly FormField[], row: TableRow): Draft["cells"] {
  return Object.fromEntries(
    fields.map(({ name, type, default: initial }) => [
      name,
      textOf(row[name] ?? initial ?? (type === "boolean" ? false : "")),
    ]),
  );
}

function titleOf({ name, label }: FormField): string {
  return label ?? wordsOf(name);
}

function shownOf(value: Value | undefined): string {
  if (typeof value === "boolean") return value ? "yes" : "no";
  return typeof value === "number" ? numberText(value) : (value ?? "–");
}
