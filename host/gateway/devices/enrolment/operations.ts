/** The operations that list, accept and revoke boards. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import { fields, NoFields, Nothing, Word } from "../../../model/operations/schema-parts.ts";
import { Board, Decision, List } from "../../../model/schemas/enrolment.ts";

export const OPERATIONS = [
  operation({
    summary: "Lists waiting, accepted and revoked boards",
    role: "viewer",
    input: NoFields,
    output: List,
    mqtt: { verb: "enrolment" },
    http: { method: "GET", path: "/api/enrolment", id: "getEnrolment" },
    handle: (_input, { service }) => service.enrolment(),
  }),
  operation({
    summary: "Accepts or revokes a board",
    role: "operator",
    input: Decision,
    output: Board,
    mqtt: { verb: "enrolment/decide" },
    http: { method: "PATCH", path: "/api/enrolment", id: "decideEnrolment" },
    handle: (decision, { service, by }) => service.decideEnrolment(decision, by),
  }),
  operation({
    summary: "Registers a one-time code that enrols one board",
    role: "operator",
    input: fields({
      digest: Type.String({ ...Word, description: "SHA-256 of the code's 16 random bytes, in hexadecimal" }),
    }),
    output: Nothing,
    mqtt: { verb: "enrolment/code" },
    http: { method: "POST", path: "/api/enrolment/codes", id: "addEnrolmentCode" },
    handle: ({ digest }, { service }) => service.addEnrolmentCode(digest).then(() => ({})),
  }),
] as const;
