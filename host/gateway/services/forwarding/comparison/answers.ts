/** Checks the fleet server's answers. A later version may add fields. */
import { type TSchema, Type } from "typebox";
import { Value } from "typebox/value";
import { type Answers, ReplacedRange, type Step } from "./questions.ts";

const [Text, Count, Flag] = [Type.String(), Type.Number(), Type.Boolean()];
const orNull = (schema: TSchema): TSchema => Type.Union([schema, Type.Null()]);
const rows = (...items: TSchema[]): TSchema => Type.Array(Type.Tuple(items));
/** JSON writes a sum that has overflowed as null. */
const Sum = orNull(Count);

const SCHEMAS: Readonly<Record<Step, TSchema>> = {
  begin: Type.Object({
    epoch: Text,
    keptMs: Count,
    sinceMs: Count,
    comparedMs: Count,
    isByHour: Flag,
    takesEdits: Type.Optional(Flag),
    resendFrom: orNull(Text),
  }),
  resent: Type.Null(),
  devices: rows(Text, Text),
  alerts: Type.Array(Type.Object({ id: Text, raisedMs: Count })),
  replaced: Type.Array(ReplacedRange),
  forget: Type.Null(),
  totals: orNull(rows(Count, Sum, Flag)),
  hours: rows(Count, Count, Sum),
  points: orNull(rows(Count, Sum)),
  add: Count,
  gaps: rows(Count, Count),
  done: Type.Null(),
};

export function isAnswer<S extends Step>(step: S, body: unknown): body is Answers[S] {
  const schema: TSchema = SCHEMAS[step];
  return Value.Check(schema, body);
}
