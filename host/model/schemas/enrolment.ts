/** The schemas of enrolment. */
import { Type } from "typebox";
import { closed, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { STANDINGS } from "../service/enrolment.ts";

export const Decision = Type.Object(
  {
    device: Type.String(),
    standing: oneOf(["accepted", "revoked"]),
    key: Type.Optional(
      Type.String({
        description: "First digits of the board's key, needed if several boards have the same device id",
      }),
    ),
  },
  closed,
);

export const Board = Type.Object(
  {
    device: Type.String(),
    key: Type.String(),
    standing: oneOf(STANDINGS),
    sinceMs: TimeMs("When the board got this enrolment status"),
    by: Type.Optional(Type.String()),
  },
  { title: "Enrolled" },
);

export const List = Type.Object(
  { isDemanded: Type.Boolean(), boards: Type.Array(Board) },
  { title: "Enrolment" },
);
