/** A device's notes, periods and readings by hand, with the forms that add and change them. */
import { useState } from "preact/hooks";
import type { Note } from "../../model/schemas/notes.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { useAction } from "../action.ts";
import { nowMs } from "../clock.ts";
import { Failure } from "../components/fields.tsx";
import { dateTimeText } from "../format.ts";
import { Form } from "../forms/form.tsx";
import { Remove } from "../forms/parts.tsx";
import type { Schema, Values } from "../forms/values.ts";
import { useRefusal } from "../refusal.ts";
import { withQuery } from "../route.ts";
import { changeNotes, noteText, useNotes } from "./note-data.ts";

const SHOWN_FIRST = 5;
const time = (title: string, description: string): Schema => ({
  title,
  description,
  type: "string",
  format: "local-time",
});
const NOW = "Leave it empty for now.";
const FORMS = {
  "Add a note": { properties: { text: { type: "string" }, fromMs: time("Time", NOW) }, required: ["text"] },
  "Start a period": {
    properties: {
      text: { type: "string", title: "Name", description: "It can be a batch, a delivery or a repair." },
      fromMs: time("Start", NOW),
      toMs: time("End", "Leave it empty while the period runs."),
    },
    required: ["text"],
  },
  "Enter a reading": {
    properties: {
      metric: { type: "string", title: "What was measured" },
      value: { type: "number" },
      unit: { type: "string", description: "Leave it empty for the device's own unit." },
      fromMs: time("Time", NOW),
      text: { type: "string", title: "Remark" },
    },
    required: ["metric", "value"],
  },
} satisfies Record<string, Schema>;

interface Edit {
  readonly kind: keyof typeof FORMS;
  readonly of?: Note;
}

export function DeviceNotes({ device }: { readonly device: DeviceSummary }) {
  const notes = useNotes([device.id]);
  const mayWrite = useRefusal() === undefined;
  const [edit, setEdit] = useState<Edit>();
  const [showsAll, setShowsAll] = useState(false);
  if (notes === undefined || (notes.length === 0 && !mayWrite && edit === undefined)) return null;
  const shown = notes.filter((one, at) => showsAll || at < SHOWN_FIRST || isRunning(one));
  return (
    <section class="panel" aria-labelledby="device-notes">
      <div class="heading">
        <h2 id="device-notes">Notes</h2>
        <div class="actions">
          {mayWrite &&
            (Object.keys(FORMS) as Edit["kind"][]).map((kind) => (
              <button key={kind} type="button" onClick={() => setEdit({ kind })}>
                {kind}
              </button>
            ))}
        </div>
      </div>
      {edit && (
        <NoteForm
          key={`${edit.kind} ${edit.of?.note}`}
          {...edit}
          device={device}
          onDone={() => setEdit(undefined)}
        />
      )}
      <ul class="rows">
        {shown.map((note) => (
          <Row key={note.note} note={note} onEdit={mayWrite ? setEdit : undefined} />
        ))}
      </ul>
      {shown.length < notes.length && (
        <button type="button" onClick={() => setShowsAll(true)}>
          Show all {notes.length} notes
        </button>
      )}
    </section>
  );
}

const minuteText = (ms: number): string => dateTimeText(ms).slice(0, 16);
const isRunning = ({ isPeriod = false, toMs }: Note): boolean => isPeriod && toMs === undefined;

function Row({ note, onEdit }: { readonly note: Note; readonly onEdit: ((edit: Edit) => void) | undefined }) {
  const { run, failure } = useAction();
  const { device, by, changedBy, inside: _inside, ...input } = note;
  const { isPeriod, fromMs, toMs, metric } = note;
  const text = noteText(note);
  const kind = isPeriod ? "Start a period" : metric ? "Enter a reading" : "Add a note";
  const end = () =>
    changeNotes(device, "notes", { ...input, toMs: Math.max(fromMs + 1, Math.round(nowMs())) });
  return (
    <li>
      <span class="grow">
        {isPeriod ? <strong>{text}</strong> : text}{" "}
        {isRunning(note) && <span class="pill good">running</span>}
        <small>
          {minuteText(fromMs)}
          {toMs !== undefined && ` to ${minuteText(toMs)}`}, by {by}
          {changedBy && `, changed by ${changedBy}`}
        </small>
      </span>
      {isPeriod && (
        <a
          class="button"
          aria-label={`Report of ${text}`}
          href={withQuery("#/period", { device, note: note.note })}
        >
          Report
        </a>
      )}
      {onEdit && isRunning(note) && (
        <button
          type="button"
          aria-label={`End ${text}`}
          onClick={() => confirm(`End ${text} now?`) && run(end)}
        >
          End
        </button>
      )}
      {onEdit && (
        <button type="button" aria-label={`Edit ${text}`} onClick={() => onEdit({ kind, of: note })}>
          Edit
        </button>
      )}
      {onEdit && (
        <Remove what={text} remove={() => changeNotes(device, "notes/remove", { note: note.note })} />
      )}
      <Failure text={failure} />
    </li>
  );
}

function NoteForm({
  kind,
  of,
  device,
  onDone,
}: Edit & { readonly device: DeviceSummary; readonly onDone: () => void }) {
  // If an answer is lost, saving again must not add a second note.
  const [note] = useState(() => of?.note ?? crypto.getRandomValues(new Uint32Array(2)).join("-"));
  const localOf = (ms: number | undefined): string | undefined =>
    ms === undefined ? undefined : minuteText(ms).replace(" ", "T");
  const initial = { ...of, fromMs: localOf(of?.fromMs), toMs: localOf(of?.toMs) };
  const Save = async (values: Values): Promise<void> => {
    // A field has no seconds, so a time that was not changed is kept as it is.
    const msOf = (key: "fromMs" | "toMs") =>
      values[key] === initial[key] ? of?.[key] : values[key] && new Date(String(values[key])).getTime();
    const times = { fromMs: msOf("fromMs"), toMs: msOf("toMs"), isPeriod: kind === "Start a period" };
    await changeNotes(device.id, "notes", { ...values, ...times, note, version: of?.version });
    onDone();
  };
  return (
    <Form
      label={kind}
      schema={FORMS[kind]}
      initial={initial}
      suggest={(name) => (name === "metric" ? device.metrics.map((one) => one.name) : [])}
      actions={{ Save }}
      onCancel={onDone}
    />
  );
}
