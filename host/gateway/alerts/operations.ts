/** The operations on alerts, silences and error counts. */
import { Type } from "typebox";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { operation } from "../../model/operations/operation.ts";
import { fields, listedAs, NoFields, Nothing } from "../../model/operations/schema-parts.ts";
import {
  Acknowledgement,
  Alert,
  ErrorCount,
  NewSilence,
  Quiet,
  Silence,
  Undelivered,
} from "../../model/schemas/alerts.ts";

const ErrorWithHelp = Type.Object({
  ...ErrorCount.properties,
  help: Type.String({ description: "What the code means and what to do" }),
});
const ReceiverTest = Type.Object({
  receiver: Type.String(),
  ok: Type.Boolean(),
  reason: Type.Optional(Type.String()),
});

export const OPERATIONS = [
  operation({
    summary: "Lists the site's alerts, open ones first",
    role: "viewer",
    input: NoFields,
    output: Type.Array(Alert),
    mqtt: { verb: "alerts" },
    http: { method: "GET", path: "/api/alerts", id: "getAlerts", ...listedAs("alerts", Alert, "Alerts") },
    handle: (_input, { service }) => service.alerts(),
  }),
  operation({
    summary: "Acknowledges an alert, so that it is neither escalated nor repeated",
    role: "operator",
    input: Acknowledgement,
    output: Alert,
    mqtt: { verb: "alert/acknowledge" },
    http: { method: "POST", path: "/api/alerts/acknowledge", id: "acknowledgeAlert" },
    handle: ({ id, ...remark }, { service, by }) => service.acknowledge(id, { ...remark, by }),
  }),
  operation({
    summary: "Lists what is acknowledged, shelved or out of service, why, and until when",
    role: "viewer",
    input: NoFields,
    output: Type.Array(Quiet),
    mqtt: { verb: "alerts/quiet" },
    http: { method: "GET", path: "/api/alerts/quiet", id: "listQuiet", ...listedAs("quiet", Quiet) },
    handle: (_input, { service }) => service.quiet(),
  }),
  operation({
    summary: "Lists silences and maintenance windows",
    role: "viewer",
    input: NoFields,
    output: Type.Array(Silence),
    mqtt: { verb: "silences" },
    http: {
      method: "GET",
      path: "/api/silences",
      id: "listSilences",
      ...listedAs("silences", Silence, "Silences"),
    },
    handle: (_input, { service }) => service.silences(),
  }),
  operation({
    summary: "Shelves alerts for a time, in which they are shown but not sent",
    role: "operator",
    input: NewSilence,
    output: Silence,
    mqtt: { verb: "silence/add" },
    http: { method: "POST", path: "/api/silences", id: "addSilence" },
    handle: (silence, { service, by }) => service.silence({ kind: "silence", ...silence, by }),
  }),
  operation({
    summary: "Ends a silence now",
    role: "operator",
    input: fields({ id: Type.String({ minLength: 1, maxLength: 128, description: "The silence's id" }) }),
    output: Nothing,
    mqtt: { verb: "silence/end" },
    http: { method: "DELETE", path: "/api/silences/:id", id: "endSilence" },
    handle: ({ id }, { service, by }) => service.unsilence(id, { by }).then(() => ({})),
  }),
  operation({
    summary: "Sends a test notification to every alert receiver",
    role: "operator",
    input: NoFields,
    output: Type.Array(ReceiverTest),
    mqtt: { verb: "receivers/test" },
    http: {
      method: "POST",
      path: "/api/receivers/test",
      id: "testReceivers",
      ...listedAs("receivers", ReceiverTest),
    },
    handle: (_input, { service }) => service.testReceivers(),
  }),
  operation({
    summary: "Lists the notifications that wait for a recipient or were given up",
    role: "viewer",
    input: NoFields,
    output: Type.Array(Undelivered),
    mqtt: { verb: "receivers/undelivered" },
    http: {
      method: "GET",
      path: "/api/receivers/undelivered",
      id: "listUndelivered",
      ...listedAs("undelivered", Undelivered),
    },
    handle: (_input, { service }) => service.undelivered(),
  }),
  operation({
    summary: "Lists error counts by code and component",
    role: "viewer",
    input: NoFields,
    output: Type.Array(ErrorWithHelp),
    mqtt: { verb: "errors" },
    http: {
      method: "GET",
      path: "/api/errors",
      id: "getErrors",
      ...listedAs("errors", ErrorWithHelp, "Errors"),
    },
    handle: (_input, { service }) =>
      service.errors().map((error) => ({ ...error, help: helpFor(error.code) })),
  }),
] as const;

function helpFor(code: string): string {
  return code in ERRORS ? ERRORS[code as ErrorCode].help : "";
}
