/** A condition as comparisons to pick, or as an expression to type. Mistakes appear while it is edited. */
import { useState } from "preact/hooks";
import { compile, isOwn } from "../../../../gateway/control/expressions/expression.ts";
import { messageOf } from "../../../action.ts";
import { Choice, Input } from "../../../components/fields.tsx";
import { Field, type FieldProps } from "../../../forms/field.tsx";
import { labelOf, type Values } from "../../../forms/values.ts";
import {
  CLOCK,
  type Clause,
  type Clauses,
  COMPARISONS,
  clausesOf,
  expressionOf,
  isLimit,
} from "./clauses.ts";
import {
  deviceOptions,
  devicesOf,
  findValue,
  hasDevices,
  idOf,
  labelOfDevice,
  valuesOf,
} from "./known-values.ts";
import { CLOCK_COMPARISONS, valueOfClause } from "./sentences.ts";

const NEW_CLAUSE: Clause = { device: "", name: "", op: "<", limit: "" };
const EQUALITIES = { "==": "is", "!=": "is not" };

export function ConditionField(props: FieldProps) {
  const { name, schema, text, values: scope, onChange } = props;
  const [clauses, setClauses] = useState(() => clausesOf(text));
  if (clauses === undefined)
    return (
      <div class="condition">
        <Field {...props} problem={mistakeIn(text, scope) ?? props.problem} />
        <div class="actions">
          <button
            type="button"
            disabled={clausesOf(text) === undefined}
            onClick={() => setClauses(clausesOf(text))}
          >
            Pick values
          </button>
        </div>
      </div>
    );
  const { joiner, list } = clauses;
  const change = (changes: Partial<Clauses>): void => {
    setClauses({ ...clauses, ...changes });
    onChange(expressionOf({ ...clauses, ...changes }));
  };
  const isUnfinished = list.some(({ limit }) => limit.trim() === "");
  const problem = isUnfinished
    ? props.problem && "Complete each comparison, or remove it."
    : list.every(({ limit }) => isLimit(limit))
      ? (mistakeIn(text, scope) ?? props.problem)
      : "Compare with one number, time or value, or else type the whole expression.";
  return (
    <fieldset class="condition">
      <legend>{labelOf(name, schema)}</legend>
      {list.map((clause, at) => (
        <div key={at} class="filters">
          {at > 0 && (
            <Choice
              label="Joined by"
              value={joiner}
              options={["and", "or"]}
              onChange={(one) => change({ joiner: one as Clauses["joiner"] })}
            />
          )}
          <Comparison
            clause={clause}
            scope={scope}
            onChange={(one) => change({ list: list.with(at, one) })}
          />
          <button type="button" onClick={() => change({ list: list.toSpliced(at, 1) })}>
            Remove
          </button>
        </div>
      ))}
      {problem && (
        <p role="alert" class="failure">
          {problem}
        </p>
      )}
      <div class="actions">
        <button type="button" onClick={() => change({ list: [...list, firstClauseOf(props)] })}>
          Add a comparison
        </button>
        <button type="button" onClick={() => setClauses(undefined)}>
          Type an expression
        </button>
      </div>
    </fieldset>
  );
}

/** The end of a thermostat's condition is mostly the same value, on the other side of a second limit. */
function firstClauseOf({ name, text, values }: FieldProps): Clause {
  const start = name === "until" && text === "" ? clausesOf(String(values.while ?? ""))?.list[0] : undefined;
  return start && /^[<>]/.test(start.op)
    ? { ...start, op: start.op.startsWith("<") ? ">" : "<", limit: "" }
    : NEW_CLAUSE;
}

function Comparison({
  clause,
  scope,
  onChange,
}: {
  readonly clause: Clause;
  readonly scope: Values;
  readonly onChange: (clause: Clause) => void;
}) {
  const { device, name, op, limit } = clause;
  const known = device || hasDevices(scope) ? valuesOf(device ? { device } : scope) : [];
  const value = valueOfClause(clause, scope);
  const choices = value?.choices ?? [];
  const literalOf = ([one, word]: (typeof choices)[number]): string =>
    JSON.stringify(typeof one === "number" ? one : word);
  const pick = (id: string): void => {
    const picked = known.find((one) => idOf(one) === id);
    const first = picked?.choices[0];
    onChange({
      ...NEW_CLAUSE,
      device,
      name: picked?.name ?? "",
      ...(first && { op: "==", limit: literalOf(first) }),
    });
  };
  const chosen = choices.find(([one]) => String(one) === limit);
  return (
    <>
      <Choice
        label="Device"
        value={device}
        options={[
          ["", hasDevices(scope) ? "this device" : "choose a device"],
          [CLOCK, "the time of day"],
          ...deviceOptions(),
        ]}
        onChange={(one) => onChange({ ...NEW_CLAUSE, device: one })}
      />
      {device !== CLOCK && (
        <Choice
          label="Value"
          value={value ? idOf(value) : name}
          options={[
            ["", "choose a value"],
            ...known.map((one) => [idOf(one), one.unit ? `${one.label} (${one.unit})` : one.label] as const),
          ]}
          onChange={pick}
        />
      )}
      <Choice
        label="Comparison"
        value={op}
        options={Object.entries(
          device === CLOCK ? CLOCK_COMPARISONS : choices.length > 0 ? EQUALITIES : COMPARISONS,
        )}
        onChange={(one) => onChange({ ...clause, op: one })}
      />
      {choices.length > 1 ? (
        <Choice
          label="Compared with"
          value={chosen ? literalOf(chosen) : limit}
          options={choices.map((one) => [literalOf(one), one[1]] as const)}
          onChange={(one) => onChange({ ...clause, limit: one })}
        />
      ) : (
        <Input
          label="Compared with"
          value={limit}
          placeholder={device === CLOCK ? "06:30" : value?.unit}
          autocapitalize="none"
          onInput={({ currentTarget }) => onChange({ ...clause, limit: currentTarget.value })}
        />
      )}
      {value && <span class="count">It is {value.now} now.</span>}
    </>
  );
}

/** Uses the gateway's own compiler. The gateway checks more when the rule is saved. */
function mistakeIn(text: string, scope: Values): string | undefined {
  if (text.trim() === "") return undefined;
  try {
    for (const input of compile(text, "truth").inputs) {
      const { device, key, word } = input;
      const owner = isOwn(input) ? scope : { device };
      if (key === "" || word !== undefined || !hasDevices(owner) || devicesOf(owner).length === 0) continue;
      if (findValue(owner, key, false) === undefined)
        return `${owner.device ? `${labelOfDevice(owner.device)} has` : "These devices have"} not reported a value "${key}".`;
    }
    return undefined;
  } catch (error) {
    return `This is not a valid expression: ${messageOf(error)}.`;
  }
}
