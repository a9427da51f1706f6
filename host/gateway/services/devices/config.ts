/** The section `meanings` of tardigrade.yaml, which says what a value means where its device does not. */
import { type Static, Type } from "typebox";
import { nearest } from "../../../../protocols/nearest.ts";
import { dotted, type Path, shown } from "../../../io/yaml/path.ts";
import { closed, oneOf, text } from "../../../io/yaml/schema-parts.ts";
import { METRIC_KINDS, VALUE_LABEL_CHARS_MAX } from "../../../model/device-model.ts";
import { METRIC_CLASSES, STATE_CLASSES } from "../../../model/value-classes.ts";

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };

const Meaning = Type.Object(
  {
    metric: Type.Optional(text("Metric that the entry describes; an entry needs a metric or a state")),
    state: Type.Optional(text("Reported state that the entry describes")),
    device: Type.Optional(text("Only this device", NAME)),
    tag: Type.Optional(text("Only devices with this tag", NAME)),
    app: Type.Optional(text("Only devices that run this app")),
    kind: Type.Optional(
      oneOf(METRIC_KINDS, {
        description:
          "Kind of the metric. A counter only rises until it is reset, a total may also fall, and an angle is in degrees",
      }),
    ),
    class: Type.Optional(
      text("Name of a Home Assistant device class, such as water for a metric, or moisture for a state"),
    ),
    wrapsAt: Type.Optional(
      Type.Number({
        minimum: 1,
        maximum: 2 ** 64,
        description: "Value at which the counter starts again at 0, such as 65536",
      }),
    ),
    isInverted: Type.Optional(Type.Boolean({ description: "The state's class applies while it is false" })),
    isReadOnly: Type.Optional(Type.Boolean({ description: "Nobody may set the state" })),
    min: Type.Optional(
      Type.Number({
        description:
          "Lowest number that a third-party device's state may be set to, in place of the announced one",
      }),
    ),
    max: Type.Optional(Type.Number({ description: "Highest such number" })),
    label: Type.Optional(
      Type.String({ description: "Name that people see", minLength: 1, maxLength: VALUE_LABEL_CHARS_MAX }),
    ),
  },
  closed,
);

export const Meanings = Type.Array(Meaning, {
  maxItems: 1000,
  default: [],
  description: "What metrics and states mean. The first matching entry overrides what a device declares",
});

export function checkMeanings(
  all: Static<typeof Meanings>,
  add: (path: Path, message: string) => void,
): void {
  for (const [index, entry] of all.entries()) {
    const problem = problemOf(entry);
    if (problem !== undefined) add(["meanings", index], `${dotted(["meanings", index])} ${problem}`);
  }
}

function problemOf(entry: Static<typeof Meaning>): string | undefined {
  const { metric, state, kind, class: named, wrapsAt, isInverted, isReadOnly, label, min, max } = entry;
  if ((metric === undefined) === (state === undefined)) return "needs either a metric or a state";
  if (state !== undefined && (kind ?? wrapsAt) !== undefined)
    return "is about a state, which has no kind or wrapsAt";
  if (metric !== undefined && isInverted !== undefined) return "is about a metric, which cannot be inverted";
  if (metric !== undefined && isReadOnly !== undefined) return "is about a metric, which is always read-only";
  if (metric !== undefined && (min ?? max) !== undefined) return "is about a metric, which has no min or max";
  if (min !== undefined && max !== undefined && min > max) return "has a min above its max";
  if (isInverted !== undefined && named === undefined) return "needs a class, because it has isInverted";
  if ((kind ?? named ?? label ?? isReadOnly ?? min ?? max) === undefined)
    return state === undefined
      ? "needs a kind or a class, or a label"
      : "needs a class, a label or isReadOnly, or a min or max";
  if (wrapsAt !== undefined && kind !== "counter") return "has wrapsAt, which needs kind: counter";
  const classes = state === undefined ? [...METRIC_CLASSES.keys()] : STATE_CLASSES;
  if (named === undefined || classes.includes(named)) return undefined;
  const near = nearest(named, classes);
  return `has the unknown class "${shown(named)}"; ${near ? `did you mean "${near}"?` : `use one of ${classes.join(", ")}`}`;
}
