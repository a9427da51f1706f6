/** The operations on all devices that have a tag. */
import { operation } from "../../../model/operations/operation.ts";
import { fields, Tag, Word } from "../../../model/operations/schema-parts.ts";
import {
  COMMAND_FIELDS,
  COMMAND_ROUTE,
  toCommand,
  withIdempotencyKey,
} from "../../../model/schemas/commands.ts";
import { GroupReport } from "../../../model/schemas/groups.ts";
import { DESIRED_ROUTE, DesiredChange, Enforce } from "../../../model/schemas/shadows.ts";

export const OPERATIONS = [
  operation({
    summary: "Sends a command to all devices with a tag",
    role: "operator",
    limited: "filtered",
    isForGroup: true,
    input: fields({ tag: Word, ...COMMAND_FIELDS }),
    output: GroupReport,
    mqtt: { verb: "command" },
    http: {
      ...COMMAND_ROUTE,
      path: "/api/tags/:tag/commands",
      id: "sendGroupCommand",
      summary: "Sends a command to all devices with a tag, and streams one line per device as it responds",
      fields: { ...COMMAND_ROUTE.fields, tag: Tag },
      toInput: (given) => withIdempotencyKey(given),
    },
    handle: ({ tag, ...command }, { service, tell, visible }) =>
      service.commandGroup(tag, toCommand(command), tell, visible),
  }),
  operation({
    summary: "Changes the desired settings of all devices with a tag",
    role: "operator",
    limited: "filtered",
    isForGroup: true,
    input: fields({ tag: Word, desired: DesiredChange, enforce: Enforce }),
    output: GroupReport,
    mqtt: { verb: "shadow/set" },
    http: {
      method: "PATCH",
      path: "/api/tags/:tag/shadow",
      id: "patchGroupShadow",
      summary:
        "Changes the desired settings of all devices with a tag, and streams one line per device once its change is on disk",
      body: DESIRED_ROUTE.body,
      fields: { ...DESIRED_ROUTE.fields, tag: Tag },
    },
    handle: ({ tag, desired, enforce }, { service, tell, by, visible }) =>
      service.setDesiredGroup(tag, desired, tell, { by, ...(enforce && { enforce }) }, visible),
  }),
] as const;
