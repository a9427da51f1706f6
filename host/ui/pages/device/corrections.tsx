/** A meter's doubtful readings, its corrections, and the form that adds one. */
import { useState } from "preact/hooks";
import {
  CORRECTION_KINDS,
  type Consumption,
  type Correction,
  correctionText,
} from "../../../model/service/consumption.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { Failure } from "../../components/fields.tsx";
import { counted, unitText } from "../../format.ts";
import { Form } from "../../forms/form.tsx";
import type { Schema, Values } from "../../forms/values.ts";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";

const ASK_AGAIN_MS = 60_000;

const schemaOf = ({ timeZone, unit }: Consumption): Schema => ({
  required: ["kind", "at"],
  properties: {
    kind: {
      enum: CORRECTION_KINDS,
      type: "string",
      description: "Exclude readings, give the true value, or note that the meter was replaced",
    },
    at: { type: "string", title: "Time", description: `In ${timeZone}, such as 2026-03-01 14:30:05` },
    until: { type: "string", description: "Excludes all readings up to this time" },
    value: { type: "number", title: "True value", description: unitText(unit) },
    comment: { type: "string" },
  },
});

export function Corrections({
  answer,
  onChange,
}: {
  readonly answer: Consumption;
  readonly onChange: () => void;
}) {
  const { device, metric, unit, timeZone, doubts = [] } = answer;
  const path = `api/devices/${device}/corrections`;
  const { answer: listed } = useAnswer<{ corrections: Correction[] }>(path, {
    cause: answer,
    againMs: ASK_AGAIN_MS,
  });
  const [initial, setInitial] = useState<Values>();
  const { run, failure } = useAction();
  const isDisabled = useRefusal() !== undefined;
  const corrections = listed?.corrections.filter((one) => one.metric === metric) ?? [];
  const timeText = (ms: number): string => new Date(ms).toLocaleString("sv-SE", { timeZone });
  const Save = async (values: Values): Promise<void> => {
    await ask(path, { method: "POST", body: { ...values, metric } });
    setInitial(undefined);
    onChange();
  };
  return (
    <details class="corrections">
      <summary>
        {counted(doubts.length, "doubtful reading")} and {counted(corrections.length, "correction")}
      </summary>
      <ul class="past">
        {doubts.toReversed().map(({ timeMs, value, verdict }) => (
          <li key={timeMs}>
            <time>{timeText(timeMs)}</time>{" "}
            <strong>
              {Number(value.toPrecision(12))} {unitText(unit)}
            </strong>{" "}
            {verdict}{" "}
            <button
              type="button"
              aria-label={`Correct the reading at ${timeText(timeMs)}`}
              disabled={isDisabled}
              onClick={() => setInitial({ kind: "exclude", at: new Date(timeMs).toISOString() })}
            >
              Correct
            </button>
          </li>
        ))}
        {corrections.toReversed().map((one) => (
          <li key={one.id}>
            {one.undone ? <s>{correctionText(one, timeText)}</s> : correctionText(one, timeText)}{" "}
            <small>
              {one.by}
              {one.comment && `: ${one.comment}`}
              {one.undone && ` (undone by ${one.undone.by})`}
            </small>{" "}
            {!one.undone && (
              <button
                type="button"
                aria-label={`Undo the correction at ${timeText(one.timeMs)}`}
                disabled={isDisabled}
                onClick={() =>
                  run(() =>
                    ask(`${path}/undo`, { method: "POST", body: { correction: one.id } }).then(onChange),
                  )
                }
              >
                Undo
              </button>
            )}
          </li>
        ))}
      </ul>
      <Failure text={failure} />
      <button type="button" disabled={isDisabled} onClick={() => setInitial({ kind: "exclude" })}>
        Add a correction
      </button>
      {initial && (
        <Form
          key={initial.at}
          label="correction"
          schema={schemaOf(answer)}
          initial={initial}
          actions={{ Save }}
          onCancel={() => setInitial(undefined)}
        />
      )}
    </details>
  );
}
