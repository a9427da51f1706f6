/** The operation with which a change of the settings asks what it would switch. */

import { Type } from "typebox";
import { operationsOn } from "../../../../model/operations/operation.ts";
import { fields } from "../../../../model/operations/schema-parts.ts";
import type { AutomationService } from "../../../../model/service/automations.ts";
import { ENTRIES_MAX } from "../config.ts";
import { AT_COORDINATOR } from "../operations.ts";
import { FollowerList, InterlockList } from "./config.ts";

const operation = operationsOn<AutomationService>();
const RuleNames = Type.Array(Type.String({ maxLength: 100 }), { maxItems: 3 * ENTRIES_MAX });

export const SWITCHING = operation({
  summary: "Says what a change of the rules would switch now; only a change of settings needs it",
  role: "operator",
  input: fields({ ended: RuleNames, unsure: RuleNames, interlocks: InterlockList, outputs: FollowerList }),
  output: Type.Object({ sentences: Type.Array(Type.String()) }),
  mqtt: { verb: "rules/switching" },
  atOwner: AT_COORDINATOR,
  handle: (change, { service }) => ({ sentences: service.switching(change) }),
});
