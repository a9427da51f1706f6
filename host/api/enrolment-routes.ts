/** Which boards belong to the site. */
import type { FastifyInstance } from "fastify";
import { Type } from "typebox";
import {
  type EnrolmentDecision,
  type EnrolmentService,
  STANDINGS,
} from "../gateway/features/enrolment/types.ts";
import { oneOf, TimeMs } from "../gateway/operations/schema-parts.ts";
import { Decision } from "../gateway/requests/bodies.ts";
import type { Identity } from "./identity.ts";
import { NoQuery } from "./request-schemas.ts";
import { doc } from "./routes.ts";

const Board = Type.Object(
  {
    device: Type.String(),
    key: Type.String(),
    standing: oneOf(STANDINGS),
    sinceMs: TimeMs("When the board got this enrolment status"),
    by: Type.Optional(Type.String()),
  },
  { title: "Enrolled" },
);
const List = Type.Object({ isDemanded: Type.Boolean(), boards: Type.Array(Board) }, { title: "Enrolment" });

export function addEnrolmentRoutes(
  app: FastifyInstance,
  { service, identity }: { readonly service: EnrolmentService; readonly identity: Identity },
): void {
  app.get(
    "/api/enrolment",
    {
      schema: {
        ...doc("getEnrolment", "Lists waiting, accepted and revoked boards", List),
        querystring: NoQuery,
      },
    },
    () => service.enrolment(),
  );
  app.patch<{ Body: EnrolmentDecision }>(
    "/api/enrolment",
    {
      schema: {
        ...doc("decideEnrolment", "Accepts or revokes a board", Board),
        querystring: NoQuery,
        body: Decision,
      },
    },
    (request) => service.decideEnrolment(request.body, identity.nameOf(request)),
  );
}
