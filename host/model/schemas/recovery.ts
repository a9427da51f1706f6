/** The schemas of recovery actions and their switches. */
import { Type } from "typebox";
import { Count, closed, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { RECOVERY_KINDS, RECOVERY_OUTCOMES } from "../service/recovery.ts";

export const RecoveryPatch = Type.Object(
  {
    kind: oneOf(RECOVERY_KINDS),
    target: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 64,
        description: "A device or a plugin (default: all of this kind)",
      }),
    ),
    enabled: Type.Union([Type.Boolean(), Type.Null()], {
      description: "Whether automatic restarts are on; null restores the default",
    }),
  },
  closed,
);

const { kind, target } = RecoveryPatch.properties;
const by = Type.Optional(Type.String());

export const Recovery = Type.Object(
  {
    actions: Type.Array(
      Type.Object({
        timeMs: TimeMs("When the action was first taken"),
        kind,
        target: Type.String(),
        outcome: oneOf(RECOVERY_OUTCOMES),
        message: Type.String(),
        count: Count,
        lastMs: TimeMs("When the action was last taken"),
        by,
      }),
    ),
    switches: Type.Array(
      Type.Object({
        kind,
        target,
        enabled: Type.Boolean(),
        by,
        timeMs: Type.Optional(TimeMs("When it was set")),
      }),
    ),
  },
  { title: "Recovery" },
);
