/** The part of an automation's form that edits its steps and its list of triggers. */

import { parseArguments } from "../../../format.ts";
import { Field } from "../../../forms/field.tsx";
import { type Problems, readForm, type Schema, textOf, type Values } from "../../../forms/values.ts";
import { RuleField } from "./rule-field.tsx";

/** The keys of each kind of step and trigger. The first is the one that makes it that kind. */
const STEPS = {
  "Set a state": ["set", "device", "onFailure", "always"],
  "Send a command": ["command", "device", "args", "onFailure", "always"],
  Publish: ["publish", "payload", "retain", "onFailure", "always"],
  Notify: ["notify", "title", "link", "picture", "key", "receiver", "severity", "always"],
  "Withdraw a notice": ["withdraw", "always"],
  "Stop an automation": ["stop", "device", "always"],
  "Add a note": ["note", "device", "onFailure", "always"],
  "Start a period": ["startPeriod", "device", "key", "onFailure", "always"],
  "End a period": ["endPeriod", "device", "key", "onFailure", "always"],
  Wait: ["waitSeconds", "always"],
  "Wait for a condition": ["waitUntil", "forSeconds", "timeoutSeconds", "onTimeout"],
};
const TRIGGERS = {
  "A condition": ["when", "forSeconds"],
  "A change": ["change", "from", "to", "forSeconds"],
  "An event": ["event", "equals"],
  "Offline or online": ["goes", "forSeconds"],
  "A time": ["at", "days"],
  "An interval": ["everyMinutes", "days"],
  "The gateway's start": ["gateway"],
};
const KINDS: Readonly<Record<string, readonly string[]>> = { ...STEPS, ...TRIGGERS };
const LISTS = {
  step: { legend: "Step", chooser: "action", kinds: STEPS },
  trigger: { legend: "Trigger", chooser: "kind", kinds: TRIGGERS },
};
export const TRIGGER_KEYS: readonly string[] = Object.values(TRIGGERS).flat();
/** These are typed as name=value. */
const PAIRS = ["set", "args"];

/**
 * Beside a kind's first key, these are shown at once. The others are folded away unless they have a value.
 */
const USUAL_KEYS = ["args", "payload", "to", "equals", "days", "forSeconds", "timeoutSeconds"];
let draftCount = 0;

export interface Draft {
  /** It stays when the draft is moved. */
  readonly id: number;
  readonly kind: string;
  readonly initial: Values;
  readonly typed: Readonly<Record<string, string>>;
  readonly problems: Problems;
}

export function draftOf(initial: Values, one: keyof typeof LISTS): Draft {
  const kinds = Object.entries(LISTS[one].kinds);
  const [kind = ""] = kinds.find(([, [key = ""]]) => key in initial) ?? kinds[0] ?? [];
  draftCount += 1;
  return { id: draftCount, kind, initial, typed: {}, problems: {} };
}

export function readStep({ kind, initial, typed }: Draft, schema: Schema): ReturnType<typeof readForm> {
  const read = readForm(
    { properties: fieldsOf({ kind, initial }, schema), required: KINDS[kind]?.slice(0, 1) ?? [] },
    initial,
    typed,
  );
  const [values, problems] = [{ ...read.values }, { ...read.problems }];
  if (Array.isArray(values.device) && values.device.length === 1) values.device = values.device[0];
  for (const key of PAIRS) {
    if (typeof values[key] !== "string") continue;
    const parsed = parseArguments(values[key]);
    if (/(^|\s)[\w.-]+=-?\d+,\d+(\s|$)/.test(values[key]))
      problems[key] = "Write a number with a point, such as 18.5, and a text in quotes.";
    else if ("args" in parsed) values[key] = parsed.args;
    else problems[key] = `Write ${parsed.wrong} as name=value, and quote a value that has spaces.`;
  }
  return { values, problems };
}

interface StepsProps {
  readonly one: keyof typeof LISTS;
  readonly schema: Schema;
  /** The automation's own keys, which say what its device is. */
  readonly scope: Values;
  readonly drafts: readonly Draft[];
  readonly onChange: (drafts: Draft[]) => void;
}

export function StepFields({ one, schema, scope, drafts, onChange }: StepsProps) {
  const { legend } = LISTS[one];
  return (
    <>
      {drafts.map((draft, at) => (
        <fieldset key={draft.id} class="step">
          <legend>
            {legend} {at + 1}
          </legend>
          <DraftFields
            one={one}
            schema={schema}
            scope={scope}
            draft={draft}
            onChange={(edited) => onChange(drafts.with(at, edited))}
          />
          <div class="actions">
            <button type="button" onClick={() => onChange(drafts.toSpliced(at + 1, 0, draftOf({}, one)))}>
              Add a {one} below
            </button>
            {at > 0 && (
              <button
                type="button"
                onClick={() => onChange(drafts.toSpliced(at, 1).toSpliced(at - 1, 0, draft))}
              >
                Move up
              </button>
            )}
            {drafts.length > 1 && (
              <button type="button" onClick={() => onChange(drafts.toSpliced(at, 1))}>
                Remove this {one}
              </button>
            )}
          </div>
        </fieldset>
      ))}
    </>
  );
}

interface DraftProps extends Pick<StepsProps, "one" | "schema" | "scope"> {
  readonly draft: Draft;
  readonly onChange: (draft: Draft) => void;
}

function DraftFields({ one, schema, scope, draft, onChange }: DraftProps) {
  const { chooser, kinds } = LISTS[one];
  const { kind, initial, typed, problems } = draft;
  const keys = KINDS[kind] ?? [];
  const read = readStep(draft, schema);
  const { device } = read.values;
  const { usual = [], rare = [] } = Object.groupBy(Object.entries(fieldsOf(draft, schema)), ([name]) =>
    name === keys[0] ||
    name in initial ||
    USUAL_KEYS.includes(name) ||
    (name === "device" && keys.includes(name))
      ? "usual"
      : "rare",
  );
  const field = ([name, own]: [string, Schema]) => (
    <RuleField
      key={name}
      name={name}
      schema={own}
      text={textIn(draft, name)}
      problem={(typed[name] ? read.problems[name] : undefined) ?? problems[name]}
      suggestions={[]}
      // The bare names in a step's condition belong to the automation's device.
      values={device && name !== "if" ? { device } : scope}
      onChange={(text) => onChange({ ...draft, typed: { ...typed, [name]: text }, problems: {} })}
    />
  );
  return (
    <>
      <div class="fields">
        <Field
          name={chooser}
          schema={{ enum: Object.keys(kinds) }}
          text={kind}
          problem={problems[""]}
          suggestions={[]}
          values={scope}
          onChange={(chosen) => onChange({ ...draft, kind: chosen || kind })}
        />
        {usual.map(field)}
      </div>
      <details>
        <summary>More options of this {one}</summary>
        <div class="fields">{rare.map(field)}</div>
      </details>
    </>
  );
}

/** A key that belongs to no kind, such as `if`, has a field in all of them. */
function fieldsOf(
  { kind, initial }: Pick<Draft, "kind" | "initial">,
  { properties = {} }: Schema,
): Record<string, Schema> {
  const special = Object.values(kind in STEPS ? STEPS : TRIGGERS).flat();
  return Object.fromEntries(
    Object.entries(properties)
      .filter(([name]) => KINDS[kind]?.includes(name) || !special.includes(name))
      .map(([name, field]) => [name, typedField(name, field, initial)]),
  );
}

/** Says how to read a field whose key takes several types. */
function typedField(name: string, field: Schema, initial: Values): Schema {
  if (PAIRS.includes(name)) return { type: "string", description: `${field.description}, as name=value` };
  if (name === "device" && !field.type) return { ...field, type: "array", items: { type: "string" } };
  if (name === "payload")
    return { ...field, type: typeof initial.payload === "object" ? "object" : "string" };
  return name === "from" || name === "to" ? { ...field, type: "array" } : field;
}

function textIn({ typed, initial }: Draft, name: string): string {
  if (name === "payload" && Array.isArray(initial[name])) return typed[name] ?? JSON.stringify(initial[name]);
  const pairs = Object.entries(PAIRS.includes(name) ? (initial[name] ?? {}) : {});
  return (
    typed[name] ??
    (pairs.map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(" ") || textOf(initial[name]))
  );
}
