/** The operations that list crashes and restarts. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import { fields, listedAs, NoFields, Word } from "../../../model/operations/schema-parts.ts";
import { CrashReport, Restart } from "../../../model/schemas/crashes.ts";
import { RESTARTS_MAX } from "../../../model/service/crashes.ts";

export const OPERATIONS = [
  operation({
    summary: "Returns each distinct crash of the boards, and the health of each release",
    role: "viewer",
    limited: "filtered",
    input: NoFields,
    output: CrashReport,
    mqtt: { verb: "crashes" },
    http: { method: "GET", path: "/api/crashes", id: "getCrashes" },
    handle: (_input, { service, visible }) => service.crashes(visible.has),
  }),
  operation({
    summary:
      "Lists the boots and crashes of one board, of one distinct crash, or of all boards, newest first",
    role: "viewer",
    limited: "filtered",
    input: fields({
      device: Type.Optional(Type.String({ ...Word, description: "Only the records of this board" })),
      crash: Type.Optional(
        Type.String({ ...Word, description: "Only the records of the distinct crash with this id" }),
      ),
      limit: Type.Optional(
        Type.Integer({
          minimum: 1,
          maximum: RESTARTS_MAX,
          description: "Most records to return (default: 50)",
        }),
      ),
    }),
    output: Type.Array(Restart),
    mqtt: { verb: "restarts" },
    http: { method: "GET", path: "/api/restarts", id: "listRestarts", ...listedAs("restarts", Restart) },
    handle: (query, { service, visible }) => service.restarts(query, visible.has),
  }),
] as const;
