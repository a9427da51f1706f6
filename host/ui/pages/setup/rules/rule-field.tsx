/** A field of a rule. Devices, values and commands can be picked, and anything else can still be typed. */
import { useState } from "preact/hooks";
import { parseArguments } from "../../../format.ts";
import { Field, type FieldProps } from "../../../forms/field.tsx";
import type { Values } from "../../../forms/values.ts";
import { referenceOf } from "./clauses.ts";
import { ConditionField } from "./condition-field.tsx";
import { deviceOptions, devicesOf, findValue, hasDevices, valuesOf } from "./known-values.ts";

type Options = NonNullable<FieldProps["options"]>;

const CONDITIONS = ["when", "onlyIf", "unless", "while", "until", "if", "waitUntil"];
const STATE_VALUES = ["value", "otherwise", "equals", "notEquals"];
/** No name or value begins with a space. */
const TYPE_IT = " type";

export function RuleField(props: FieldProps) {
  const { name, schema, text, values, onChange } = props;
  const [isTyped, setTyped] = useState(false);
  if (CONDITIONS.includes(name)) return <ConditionField {...props} />;
  const options = isTyped ? [] : optionsOf(name, values);
  const now = presentValueOf(props);
  const shown = {
    ...props,
    problem:
      name === "tag" && text && values.device
        ? "With both, the rule applies only to that device, and only if it has this tag."
        : props.problem,
    schema: now === undefined ? schema : { ...schema, description: `It is ${now} now.` },
  };
  const isOffered = text === "" || options.some(([one]) => one === text);
  if (options.length === 0 || !isOffered)
    return (
      <Field
        {...shown}
        onChange={(typed) => {
          setTyped(true);
          onChange(typed);
        }}
      />
    );
  return (
    <Field
      {...shown}
      options={[...options, [TYPE_IT, "Type it …"]]}
      onChange={(picked) => {
        // A number has to be typed behind its name.
        setTyped(picked === TYPE_IT || picked.endsWith("="));
        if (picked !== TYPE_IT) onChange(picked);
      }}
    />
  );
}

function optionsOf(name: string, values: Values): Options {
  const plain = (all: readonly string[]): Options => [...new Set(all)].sort().map((one) => [one, one]);
  if (STATE_VALUES.includes(name))
    return (
      findValue(values, values.state, true)?.choices.map(([one, word]) => [JSON.stringify(one), word]) ?? []
    );
  switch (name) {
    case "device":
      return deviceOptions();
    case "tag":
      return plain(devicesOf({}).flatMap(({ tags = [] }) => tags));
    case "place":
      return plain(devicesOf({}).flatMap(({ place }) => place ?? []));
    case "command":
      return plain(devicesOf(values).flatMap(({ commands }) => commands));
    case "event":
      return plain(devicesOf(values).flatMap(({ events = [] }) => events.map((one) => one.name)));
    case "metric":
    case "state":
      return valuesOf(values).flatMap((one) =>
        one.isState === (name === "state") ? [[one.name, one.label]] : [],
      );
    case "change":
      return hasDevices(values)
        ? valuesOf(values).map((one) => [referenceOf({ device: "", name: one.name }), one.label])
        : [];
    case "set":
      return hasDevices(values) ? settingsOf(values) : [];
    default:
      return [];
  }
}

function settingsOf(scope: Values): Options {
  return valuesOf(scope)
    .filter(({ isSettable }) => isSettable)
    .flatMap(
      ({ name, label, choices }): Options =>
        choices.length > 1
          ? choices.map(([value, word]) => [`${name}=${JSON.stringify(value)}`, `${label} to ${word}`])
          : [[`${name}=`, `${label} to …`]],
    );
}

function presentValueOf({ name, text, values }: FieldProps): string | undefined {
  if (name !== "set")
    return ["metric", "state", "change"].includes(name)
      ? findValue(values, text, name === "state")?.now
      : undefined;
  const parsed = parseArguments(text);
  const names = "args" in parsed ? Object.keys(parsed.args) : [];
  return names.length === 1 ? findValue(values, names[0], true)?.now : undefined;
}
