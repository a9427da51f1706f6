/** The forms for computed values, variables and automations. */
import { useState } from "preact/hooks";
import type { RulePreview } from "../../../gateway/features/rule-preview/types.ts";
import { messageOf } from "../../action.ts";
import { Form, type FormProps } from "../../forms/form.tsx";
import type { Problems, Values } from "../../forms/values.ts";
import { ask, store } from "../../store.ts";
import { Firings, List, suggest } from "./alert-lists.tsx";
import { draftOf, readStep, StepFields, TRIGGER_KEYS, typedField } from "./step-fields.tsx";

/** Offers the chosen device's values as the start of an expression. */
function suggestWithValues(name: string, { device }: Values): readonly string[] {
  if (!["when", "change", "onlyIf", "formula"].includes(name)) return suggest(name);
  const { metrics = [], reported = {} } = store.model.devices.get(String(device)) ?? {};
  return [...Object.keys(reported), ...metrics.map((one) => one.name)].map((one) => one.replaceAll("-", "_"));
}

export function ComputedValues() {
  return (
    <List list="computed" one="computed value" Editor={ComputedForm}>
      <p class="quiet">
        A value with a device or a tag appears on those devices. Others, such as{" "}
        <code>sum(tag("meter").power)</code>, appear on the device "computed".
      </p>
    </List>
  );
}

function ComputedForm(props: FormProps) {
  return (
    <Form
      {...props}
      suggest={suggestWithValues}
      main={() => ["name", "device", "tag", "formula", "unit", "offset"]}
    />
  );
}

export function Variables() {
  return (
    <List list="variables" one="variable" Editor={VariableForm}>
      <p class="quiet">
        A variable with a device or a tag has a control on those devices. The others belong to the site: set
        them on the device "computed", and read them as <code>site.NAME</code>.
      </p>
    </List>
  );
}

function VariableForm(props: FormProps) {
  return (
    <Form
      {...props}
      main={({ initial }) => [
        "name",
        "initial",
        "device",
        "tag",
        ...(typeof initial === "number" ? ["min", "max", "unit"] : ["choices"]),
      ]}
    />
  );
}

export function AutomationList() {
  return (
    <List list="automations" one="automation" Editor={AutomationForm}>
      <p class="quiet">
        Pause them and see their runs under <a href="#/automations">Automations</a>.
      </p>
    </List>
  );
}

function AutomationForm(props: FormProps) {
  const { initial = {} } = props;
  const { steps: _steps, triggers: _triggers, ...own } = props.schema.properties ?? {};
  const properties = Object.fromEntries(
    Object.entries(own).map(([name, field]) => [name, typedField(name, field, initial)]),
  );
  const steps = useDrafts("step", props);
  const triggers = useDrafts("trigger", props);
  const [preview, setPreview] = useState<RulePreview>();
  const Save = async (values: Values): Promise<void> => {
    const entry = { ...withTriggers(values, triggers.read()), steps: steps.read() };
    await props.actions.Save?.(entry).catch((error: unknown) => {
      steps.mark(error);
      triggers.mark(error);
      throw error;
    });
  };
  const Preview = async ({ name, ...values }: Values): Promise<void> => {
    const body = withTriggers(values, triggers.read());
    setPreview(undefined);
    setPreview(await ask<RulePreview>("api/automation-preview", { method: "POST", body }));
  };
  return (
    <div onInput={() => setPreview(undefined)}>
      <Form
        {...props}
        schema={{ ...props.schema, properties }}
        suggest={suggestWithValues}
        main={() => ["name", "device", "tag", ...(initial.triggers ? [] : ["when", "change", "event", "at"])]}
        actions={{ Save, Preview }}
        after={
          <>
            {triggers.fields}
            {steps.fields}
          </>
        }
      >
        <div role="status">{preview && <Firings {...preview} />}</div>
      </Form>
    </div>
  );
}

/** A trigger in the form's own fields joins the list, if there is one. */
function withTriggers(values: Values, triggers: readonly Values[]): Values {
  if (triggers.length === 0) return values;
  const { trigger, rest = [] } = Object.groupBy(Object.entries(values), ([key]) =>
    TRIGGER_KEYS.includes(key) ? "trigger" : "rest",
  );
  return {
    ...Object.fromEntries(rest),
    triggers: trigger ? [...triggers, Object.fromEntries(trigger)] : triggers,
  };
}

/** Holds the steps or the triggers while they are edited. `read` and `mark` throw at a problem. */
function useDrafts(one: "step" | "trigger", props: FormProps) {
  const schema = props.schema.properties?.[`${one}s`]?.items ?? {};
  const given = (props.initial?.[`${one}s`] ?? (one === "step" ? [{}] : [])) as Values[];
  const [drafts, setDrafts] = useState(() => given.map((values) => draftOf(values, one)));
  const show = (problems: readonly Problems[]): void => {
    setDrafts(drafts.map((draft, at) => ({ ...draft, problems: problems[at] ?? {} })));
    if (problems.some((found) => Object.keys(found).length > 0))
      throw new Error(`Correct the marked ${one}.`);
  };
  return {
    fields: <StepFields one={one} schema={schema} drafts={drafts} onChange={setDrafts} />,
    read: (): readonly Values[] => {
      const read = drafts.map((draft) => readStep(draft, schema));
      show(read.map(({ problems }) => problems));
      return read.map(({ values }) => values);
    },
    mark: (error: unknown): void => {
      const [, list, at, key = "", text] =
        /\.(step|trigger)s\[(\d+)\](?:\.(\w+))?\S* (.*)/.exec(messageOf(error)) ?? [];
      show(
        drafts.map((_draft, index) => (list === one && index === Number(at) ? { [key]: `It ${text}.` } : {})),
      );
    },
  };
}
