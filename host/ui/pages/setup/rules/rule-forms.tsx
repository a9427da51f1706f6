/** The forms for alert rules, automations, and outputs that follow a condition: when, only if, and then. */

import { useCallback, useState } from "preact/hooks";
import type { RulePreview } from "../../../../model/service/rule-preview.ts";
import { messageOf } from "../../../action.ts";
import { counted, dateTimeText } from "../../../format.ts";
import type { FieldProps } from "../../../forms/field.tsx";
import { Form, type FormProps } from "../../../forms/form.tsx";
import type { Problems, Schema, Values } from "../../../forms/values.ts";
import { ask } from "../../../store.ts";
import { useTagsOf } from "../../dashboards/surroundings.tsx";
import { RuleField } from "./rule-field.tsx";
import { draftOf, readStep, StepFields, TRIGGER_KEYS } from "./step-fields.tsx";

/** These replace the descriptions that were written for the file. */
const WORDING: Readonly<Record<string, Schema>> = {
  name: { description: "If you leave it empty, the rule gets a name." },
  device: { description: "The rule applies to this device." },
  tag: { description: "It applies to each device with this tag. Leave the device empty then." },
  metric: { description: "" },
  state: { description: "" },
  above: { description: "" },
  below: { description: "" },
  when: { title: "Or this condition holds" },
  onlyIf: { title: "This holds at the start" },
  unless: { title: "This does not hold" },
  while: { title: "It begins when" },
  until: { title: "It ends when (by default, when the above no longer holds)" },
  minOnSeconds: { title: "Seconds on, at least", description: "" },
  minOffSeconds: { title: "Seconds off, at least", description: "" },
};

function PartedForm(props: FormProps) {
  const { properties = {}, required = [] } = props.schema;
  const schema = {
    properties: Object.fromEntries(
      Object.entries(properties).map(([name, field]) => [name, { ...field, ...WORDING[name] }]),
    ),
    required: required.filter((name) => name !== "name"),
  };
  return <Form Input={RuleField} main={() => ["device", "tag", "name"]} {...props} schema={schema} />;
}

export function RuleForm(props: FormProps) {
  const [preview, setPreview] = useState<RulePreview>();
  const Preview = async ({ name, severity, advice, ...body }: Values): Promise<void> => {
    setPreview(undefined);
    setPreview(await ask<RulePreview>("api/rules/preview", { method: "POST", body }));
  };
  return (
    <div onInput={() => setPreview(undefined)}>
      <PartedForm {...props} groups={groupsOfRule} actions={{ ...props.actions, Preview }}>
        <div role="status">{preview && <Firings {...preview} />}</div>
      </PartedForm>
    </div>
  );
}

/** A fleet's rule applies to the tag of its desired state, and is previewed with that state. */
export function TagRuleForm({ tag, ...props }: FormProps & { readonly tag: string }) {
  useTagsOf({ tag });
  const Input = useCallback(
    (field: FieldProps) => <RuleField {...field} values={{ ...field.values, tag }} />,
    [tag],
  );
  return <PartedForm {...props} Input={Input} main={() => ["name"]} groups={groupsOfRule} />;
}

const groupsOfRule = (values: Values) => [
  { legend: "When", names: [...subjectKeysOf(values), "forSeconds"] },
  { legend: "Only if", names: ["unless"] },
  { legend: "Then", names: ["severity", "advice"] },
];

/** A rule has one subject, so choosing it puts the others away. */
function subjectKeysOf({ metric, state, event, when }: Values): readonly string[] {
  if (metric) return ["metric", "above", "below"];
  if (state) return ["state", "equals", "notEquals"];
  if (event) return ["event", "equals", "count", "withinSeconds"];
  return when ? ["when"] : ["metric", "state", "event", "when"];
}

/** An interlock has the same form, without the minimum times. */
export function HolderForm(props: FormProps) {
  const known = ["state", "value", "minOnSeconds", "minOffSeconds"].filter(
    (name) => props.schema.properties?.[name],
  );
  return (
    <PartedForm
      {...props}
      groups={() => [
        { legend: "When", names: ["while", "until"] },
        { legend: "Then", names: known },
      ]}
    />
  );
}

export function AutomationForm(props: FormProps) {
  const { initial = {}, schema } = props;
  const { steps: _steps, triggers: _triggers, ...own } = schema.properties ?? {};
  const properties = Object.fromEntries(Object.entries(own).filter(([key]) => !TRIGGER_KEYS.includes(key)));
  const ownTrigger = Object.fromEntries(
    Object.entries(initial).filter(([key]) => TRIGGER_KEYS.includes(key)),
  );
  const steps = useDrafts("step", schema, initial.steps ?? [{}]);
  const triggers = useDrafts("trigger", schema, initial.triggers ?? [ownTrigger]);
  const [preview, setPreview] = useState<RulePreview>();
  /** A single trigger keeps the short form, unless it was in a list. */
  const withTriggers = (values: Values): Values => {
    const all = triggers.read();
    const isShort =
      !initial.triggers &&
      all.length === 1 &&
      Object.keys(all[0] ?? {}).every((key) => TRIGGER_KEYS.includes(key));
    return isShort ? { ...values, ...all[0] } : { ...values, triggers: all };
  };
  const Save = async (values: Values): Promise<void> => {
    await props.actions.Save?.({ ...withTriggers(values), steps: steps.read() }).catch((error: unknown) => {
      steps.mark(error);
      triggers.mark(error);
      throw error;
    });
  };
  const Preview = async ({ name, ...values }: Values): Promise<void> => {
    const body = withTriggers(values);
    setPreview(undefined);
    setPreview(await ask<RulePreview>("api/automation-preview", { method: "POST", body }));
  };
  const groups = (values: Values) => [
    { legend: "When", more: triggers.fields(values) },
    { legend: "Only if", names: ["onlyIf"] },
    { legend: "Then", more: steps.fields(values) },
  ];
  return (
    <div onInput={() => setPreview(undefined)}>
      <PartedForm {...props} schema={{ ...schema, properties }} groups={groups} actions={{ Save, Preview }}>
        <div role="status">{preview && <Firings {...preview} />}</div>
      </PartedForm>
    </div>
  );
}

function Firings({ devices, checked, fromMs, count, newest }: RulePreview) {
  if (devices === 0)
    return <p class="warned">No device that the rule applies to has this metric or state.</p>;
  return (
    <>
      <p>
        The rule would have fired {counted(count, "time")}. This covers{" "}
        {checked < devices && `${checked} of `}
        {counted(devices, "device")}, with all readings since {dateTimeText(fromMs)}.
      </p>
      <ol class="past">
        {newest.map(({ device, sinceMs, summary }) => (
          <li key={`${device} ${sinceMs}`}>
            <time>{dateTimeText(sinceMs)}</time> {device} {summary}
          </li>
        ))}
      </ol>
    </>
  );
}

/** Holds the steps or the triggers while they are edited. `read` and `mark` throw at a problem. */
function useDrafts(one: "step" | "trigger", whole: Schema, given: unknown) {
  const schema = whole.properties?.[`${one}s`]?.items ?? {};
  const [drafts, setDrafts] = useState(() => (given as Values[]).map((values) => draftOf(values, one)));
  const show = (problems: readonly Problems[]): void => {
    setDrafts(drafts.map((draft, at) => ({ ...draft, problems: problems[at] ?? {} })));
    if (problems.some((found) => Object.keys(found).length > 0))
      throw new Error(`Correct the marked ${one}.`);
  };
  return {
    fields: (scope: Values) => (
      <StepFields scope={scope} one={one} schema={schema} drafts={drafts} onChange={setDrafts} />
    ),
    read: (): readonly Values[] => {
      const read = drafts.map((draft) => readStep(draft, schema));
      show(read.map(({ problems }) => problems));
      return read.map(({ values }) => values);
    },
    mark: (error: unknown): void => {
      // A single trigger's keys stand directly in the automation.
      const [, list = "trigger", at = 0, key = "", text] =
        /automations\[\d+\](?:\.(step|trigger)s\[(\d+)\])?(?:\.(\w+))?\S* (.*)/.exec(messageOf(error)) ?? [];
      if (at === 0 && !TRIGGER_KEYS.includes(key)) return;
      show(
        drafts.map((_draft, index) => (list === one && index === Number(at) ? { [key]: `It ${text}.` } : {})),
      );
    },
  };
}
