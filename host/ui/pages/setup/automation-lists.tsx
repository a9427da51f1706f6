/** The lists of computed values, variables, automations, controlled outputs and interlocks. */
import { Form, type FormProps } from "../../forms/form.tsx";
import type { Values } from "../../forms/values.ts";
import { store } from "../../store.ts";
import { List, suggest } from "./alert-lists.tsx";
import { AutomationForm, HolderForm } from "./rules/rule-forms.tsx";
import { automationSentence, holderSentence } from "./rules/sentences.ts";

/** Offers the chosen device's values as the start of an expression. */
function suggestWithValues(name: string, { device }: Values): readonly string[] {
  if (name !== "formula") return suggest(name);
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
    <>
      <List list="automations" one="automation" Editor={AutomationForm} describe={automationSentence}>
        <p class="quiet">
          An automation runs its steps once when something happens. Pause them and see their runs under{" "}
          <a href="#/automations">Automations</a>.
        </p>
      </List>
      <List
        list="outputs"
        one="controlled output"
        Editor={HolderForm}
        describe={(one) => holderSentence(one, false)}
      >
        <p class="quiet">A controlled output follows a condition all the time, as a thermostat does.</p>
      </List>
      <List
        list="interlocks"
        one="interlock"
        Editor={HolderForm}
        describe={(one) => holderSentence(one, true)}
      >
        <p class="quiet">An interlock holds an output at a safe value, whatever anybody else decides.</p>
      </List>
    </>
  );
}
