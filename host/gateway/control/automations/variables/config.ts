/** The section `variables` of tardigrade.yaml, and what each of its entries declares. */
import { Type } from "typebox";
import { closed, FAR, LABEL, text } from "../../../../io/yaml/schema-parts.ts";
import type { Variable } from "../../../../model/service/automations.ts";
import { acceptedValue, type Declaration } from "../../../../model/variable-values.ts";
import { DEVICE, optionalText, scalar, Unit, VALUE_NAME, WHICH } from "../config.ts";

const number = (description: string) => Type.Optional(Type.Number({ ...FAR, description }));

export const VariableList = Type.Array(
  Type.Object(
    {
      name: text("Name of the variable", VALUE_NAME),
      initial: scalar("Value until somebody sets another, such as false, 21 or 06:30; it decides the type"),
      ...WHICH,
      device: optionalText("Device that has the variable (default: the site has it)", DEVICE),
      label: optionalText("Name that people see", { pattern: LABEL }),
      min: number("Lowest value of a number"),
      max: number("Highest value of a number"),
      step: number("Step of the buttons that raise and lower a number"),
      unit: Unit,
      choices: Type.Optional(
        Type.Array(text("A word", { pattern: LABEL }), {
          minItems: 1,
          maxItems: 32,
          description: "The only words that the variable can have",
        }),
      ),
    },
    closed,
  ),
  { maxItems: 256, description: "States that the gateway keeps, and that people and automations set" },
);

export function declarationOf(variable: Variable): Declaration {
  const { name, initial, label, unit, device, tag, place, ...accepts } = variable;
  const type = typeOf(variable);
  const state = {
    name,
    kind: type === "text" || type === "time" ? "text" : "state",
    isReadOnly: false,
    ...(label && { label }),
    ...(unit && { unit }),
    ...(Object.keys(accepts).length > 0 && { accepts }),
  } as const;
  return { type, state, initial: acceptedValue({ type, state, initial }, initial) ?? initial };
}

function typeOf({ initial, choices }: Variable): Declaration["type"] {
  if (choices !== undefined) return "choice";
  if (typeof initial === "number") return "number";
  if (typeof initial === "boolean" || /^(on|off|true|false)$/i.test(initial)) return "boolean";
  return /^\d\d?(:\d\d){1,2}$/.test(initial) ? "time" : "text";
}
