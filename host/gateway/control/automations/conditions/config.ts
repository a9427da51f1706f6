/** The sections `outputs` and `interlocks` of tardigrade.yaml. */
import { Type } from "typebox";
import { closed, text } from "../../../../io/yaml/schema-parts.ts";
import { MaxAgeSeconds } from "../../expressions/config.ts";
import {
  choice,
  count,
  DAY_SECONDS,
  DEVICE,
  ENTRIES_MAX,
  NAME,
  optionalText,
  scalar,
  WHICH,
} from "../config.ts";

const SHARED = {
  name: text("Name of the entry", NAME),
  ...WHICH,
  device: optionalText("Device that has the state; bare names in the expressions are its values", DEVICE),
  state: text("State that the entry sets, such as power"),
  while: text("Expression that makes the entry set its value"),
  until: optionalText("Expression that ends that again, for hysteresis (default: while is false)"),
  maxAgeSeconds: MaxAgeSeconds,
};

export const FollowerList = Type.Array(
  Type.Object(
    {
      ...SHARED,
      value: Type.Optional(scalar("Value while the condition holds (default: true)")),
      otherwise: Type.Optional(scalar("Value at other times (default: the opposite of a boolean value)")),
      ifUnknown: Type.Optional(
        scalar("Value when the condition has been unknown for 30 s (default: otherwise)"),
      ),
      minOnSeconds: count("Shortest time for which the output keeps value", 0, DAY_SECONDS),
      minOffSeconds: count("Shortest time for which the output keeps otherwise", 0, DAY_SECONDS),
    },
    closed,
  ),
  { maxItems: ENTRIES_MAX, description: "Outputs that follow a condition" },
);

export const InterlockList = Type.Array(
  Type.Object(
    {
      ...SHARED,
      value: Type.Optional(scalar("Value while the condition holds (default: false)")),
      ifUnknown: choice(
        ["engage", "release", "hold"],
        "What the interlock does when the condition has been unknown for 30 s (default: engage)",
      ),
    },
    closed,
  ),
  {
    maxItems: ENTRIES_MAX,
    description: "Conditions that hold an output at a safe value, above all other writers",
  },
);
