/** The saved reports of a site, and the form that saves the one on the page and schedules its mail. */
import { useState } from "preact/hooks";
import type { SavedReports as Saved, SavedReport } from "../../../model/schemas/saved-reports.ts";
import { RELATIVE_PERIODS, type RelativePeriod } from "../../../model/service/consumption.ts";
import { submitTo, useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { Choice, Failure, Input } from "../../components/fields.tsx";
import { dateTimeText, wordsOf } from "../../format.ts";
import { Remove } from "../../forms/parts.tsx";
import { useRefusal } from "../../refusal.ts";
import { setParams, useRoute, withQuery } from "../../route.ts";
import { ask } from "../../store.ts";
import { type Choices, choicesIn, daysText, relativeOf, TIMES } from "./report-form.tsx";

const PATH = "api/reports";
const HOURS = Array.from(
  { length: 24 },
  (_, hour) => [String(hour), `${String(hour).padStart(2, "0")}:00`] as const,
);
const MAIL_DAYS = {
  day: "every day",
  week: "every Monday",
  month: "on the first of each month",
  year: "on 1 January",
};

/** `shown` has the choices of the report on the page, once that has been calculated. */
export function SavedReports({ shown }: { readonly shown: Choices | undefined }) {
  const { answer, reload } = useAnswer<Saved>(PATH);
  const mayEdit = useRefusal() === undefined;
  const id = useRoute().params.get("saved");
  const [saving, setSaving] = useState<"new" | "change">();
  if (answer === undefined || (answer.reports.length === 0 && !(mayEdit && shown))) return null;
  const opened = answer.reports.find((one) => one.id === id && !one.isDeclared);
  return (
    <section class="panel saved-reports" aria-label="Saved reports">
      <div class="heading">
        <h2>Saved reports</h2>
        {mayEdit && shown && (
          <div class="actions">
            {opened && (
              <button type="button" onClick={() => setSaving("change")}>
                Change {opened.title}
              </button>
            )}
            <button type="button" onClick={() => setSaving("new")}>
              {opened ? "Save as new" : "Save this report"}
            </button>
          </div>
        )}
      </div>
      {saving && shown && (
        <SaveForm
          key={`${saving} ${id}`}
          choices={shown}
          before={saving === "change" ? opened : undefined}
          all={answer}
          onDone={() => {
            setSaving(undefined);
            void reload();
          }}
        />
      )}
      <ul class="rows">
        {answer.reports.map((report) => (
          <Row key={report.id} report={report} mayEdit={mayEdit} reload={reload} />
        ))}
      </ul>
    </section>
  );
}

function choicesOf(report: SavedReport): Choices {
  const values: Readonly<Record<string, unknown>> = { from: report.on, to: report.on, ...report };
  return choicesIn({ get: (name) => String(values[name] ?? "") });
}

interface RowProps {
  readonly report: SavedReport;
  readonly mayEdit: boolean;
  readonly reload: () => Promise<void>;
}

function Row({ report, mayEdit, reload }: RowProps) {
  const { id, title, on, mail, nextMailMs, isDeclared } = report;
  const { run, isBusy, failure } = useAction();
  const [isSent, setSent] = useState(false);
  const send = async (): Promise<void> => {
    setSent(false);
    await ask(`${PATH}/${id}/send`, { method: "POST", body: {} });
    setSent(true);
  };
  const facts = [
    on ? wordsOf(on) : daysText(choicesOf(report)),
    on && mail && `mailed to ${mail.receiver} ${MAIL_DAYS[RELATIVE_PERIODS[on].unit]}`,
    nextMailMs && `${nextMailMs < nowMs() ? "due since" : "next"} ${dateTimeText(nextMailMs).slice(0, 16)}`,
    isDeclared && "from the settings",
  ];
  return (
    <li>
      <span class="grow">
        <a href={withQuery("#/reports", { ...choicesOf(report), saved: id })}>{title}</a>
        <small>{facts.filter(Boolean).join(" · ")}</small>
      </span>
      <span role="status">{isSent && "The mail server has accepted it."}</span>
      {mayEdit && mail && (
        <button type="button" disabled={isBusy} aria-label={`Send now: ${title}`} onClick={() => run(send)}>
          Send now
        </button>
      )}
      {mayEdit && !isDeclared && (
        <Remove
          what={`the report ${title}`}
          remove={() => ask(`${PATH}/${id}`, { method: "DELETE" }).finally(reload)}
        />
      )}
      <Failure text={failure} />
    </li>
  );
}

interface SaveProps {
  readonly choices: Choices;
  readonly before: SavedReport | undefined;
  readonly all: Saved;
  readonly onDone: () => void;
}

function SaveForm({ choices, before, all: { reports, receivers }, onDone }: SaveProps) {
  const { run, isBusy, failure } = useAction();
  // The version is that of the report which the form has shown, so that it replaces no later change.
  const [version] = useState(before?.version ?? 0);
  const [title, setTitle] = useState(before?.title ?? "");
  // It is empty if the report keeps the days of the form.
  const [on, setOn] = useState<RelativePeriod | "">(relativeOf(choices) ?? "");
  const [receiver, setReceiver] = useState(before?.mail?.receiver ?? "");
  const [hour, setHour] = useState(String(before?.mail?.hour ?? 6));
  const unit = on && RELATIVE_PERIODS[on].unit;
  const days = relativeOf(choices) ? [] : [["", daysText(choices)] as const];
  const save = async (): Promise<void> => {
    const id = before?.id ?? freeId(title, reports);
    const text = (value: string) => value || undefined;
    const number = (value: string) => (value === "" ? undefined : Number(value));
    const body = {
      id,
      title: title.trim(),
      ...(on ? { on } : { from: text(choices.from), to: text(choices.to) }),
      version,
      target: text(choices.target),
      metric: text(choices.metric),
      by: text(choices.by),
      above: number(choices.above),
      below: number(choices.below),
      gapMinutes: number(choices.gapMinutes),
      ...(on && receiver && { mail: { receiver, hour: Number(hour) } }),
    };
    await ask(PATH, { method: "POST", body });
    setParams({ saved: id, ...(on && { from: on, to: on }) });
    onDone();
  };
  return (
    <form
      aria-label="Save the report"
      data-unsaved={title !== (before?.title ?? "") || undefined}
      onSubmit={submitTo(() => run(save))}
    >
      <div class="filters">
        <Input
          label="Title"
          required
          maxLength={100}
          value={title}
          onInput={(event) => setTitle(event.currentTarget.value)}
        />
        <Choice
          label="It covers"
          value={on}
          options={[...days, ...TIMES]}
          onChange={(word) => setOn(word as RelativePeriod | "")}
        />
        {on && (
          <Choice
            label="Mail it to"
            value={receiver}
            options={[["", "Nobody"], ...receivers]}
            onChange={setReceiver}
          />
        )}
        {on && receiver && <Choice label="At" value={hour} options={HOURS} onChange={setHour} />}
        <div class="actions">
          <button type="submit" class="primary" disabled={isBusy}>
            Save
          </button>
          <button type="button" onClick={onDone}>
            Cancel
          </button>
        </div>
      </div>
      {unit && receiver && (
        <p class="quiet">
          The workbook of the {unit} before is mailed {MAIL_DAYS[unit]}, in the site's time zone.
        </p>
      )}
      {on && receivers.length === 0 && (
        <p class="quiet">To mail a report, an admin must first add an alert receiver of the type email.</p>
      )}
      <Failure text={failure} />
    </form>
  );
}

/** The id names the mail's file, so it is made from the title. */
function freeId(title: string, taken: readonly SavedReport[]): string {
  const words = title
    .normalize("NFD")
    .toLowerCase()
    .replace(/\p{M}/gu, "")
    .match(/[a-z\d]+/g) ?? ["report"];
  const stem = words.join("-").slice(0, 26);
  for (let count = 1; ; count += 1) {
    const id = count === 1 ? stem : `${stem}-${count}`;
    if (!taken.some((one) => one.id === id)) return id;
  }
}
