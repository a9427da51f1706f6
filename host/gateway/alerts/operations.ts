/** The operations on alerts, silences and error counts. */

import { Type } from "typebox";
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { listQuiet } from "../../model/alerts/quiet.ts";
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
import { alertsFor, answerableId, limitedMatch, silencesFor } from "./limited-alerts.ts";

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
    limited: "filtered",
    input: NoFields,
    output: Type.Array(Alert),
    mqtt: { verb: "alerts" },
    http: { method: "GET", path: "/api/alerts", id: "getAlerts", ...listedAs("alerts", Alert, "Alerts") },
    handle: (_input, { service, visible }) => alertsFor(service, visible),
  }),
  operation({
    summary: "Acknowledges an alert, so that it is neither escalated nor repeated, or adds a note to it",
    role: "operator",
    limited: "filtered",
    input: Acknowledgement,
    output: Alert,
    mqtt: { verb: "alert/acknowledge" },
    http: { method: "POST", path: "/api/alerts/acknowledge", id: "acknowledgeAlert" },
    handle: async ({ id, ...remark }, { service, by, visible }) => {
      const { tags } = visible;
      const alert = await service.acknowledge(answerableId(service, visible, id, remark), {
        ...remark,
        by,
        ...(tags && { tags }),
      });
      const shown = service.alertFor(alert, visible);
      if (shown !== undefined) return shown;
      throw new TardigradeError(
        "NOT_FOUND",
        "The alert is acknowledged, but is no longer about your devices.",
      );
    },
  }),
  operation({
    summary: "Lists what is acknowledged, shelved or out of service, why, and until when",
    role: "viewer",
    limited: "filtered",
    input: NoFields,
    output: Type.Array(Quiet),
    mqtt: { verb: "alerts/quiet" },
    http: { method: "GET", path: "/api/alerts/quiet", id: "listQuiet", ...listedAs("quiet", Quiet) },
    handle: (_input, { service, visible }) =>
      visible.tags === undefined
        ? service.quiet()
        : listQuiet({
            alerts: alertsFor(service, visible),
            silences: silencesFor(service, visible),
            devices: service.devices({ withoutMetrics: true }, visible),
          }),
  }),
  operation({
    summary: "Lists silences and maintenance windows",
    role: "viewer",
    limited: "filtered",
    input: NoFields,
    output: Type.Array(Silence),
    mqtt: { verb: "silences" },
    http: {
      method: "GET",
      path: "/api/silences",
      id: "listSilences",
      ...listedAs("silences", Silence, "Silences"),
    },
    handle: (_input, { service, visible }) => silencesFor(service, visible),
  }),
  operation({
    summary: "Shelves alerts for a time, in which they are shown but not sent",
    role: "operator",
    limited: "filtered",
    input: NewSilence,
    output: Silence,
    mqtt: { verb: "silence/add" },
    http: { method: "POST", path: "/api/silences", id: "addSilence" },
    handle: async (given, { service, by, visible }) => {
      const match = limitedMatch(service, visible, given.match);
      const silence = await service.silence({ kind: "silence", ...given, match, by });
      return visible.tags === undefined ? silence : { ...silence, match: given.match };
    },
  }),
  operation({
    summary: "Ends a silence now",
    role: "operator",
    limited: "filtered",
    input: fields({ id: Type.String({ minLength: 1, maxLength: 128, description: "The silence's id" }) }),
    output: Nothing,
    mqtt: { verb: "silence/end" },
    http: { method: "DELETE", path: "/api/silences/:id", id: "endSilence" },
    handle: async ({ id }, { service, by, visible }) => {
      if (visible.tags !== undefined && !silencesFor(service, visible).some((one) => one.id === id))
        throw new TardigradeError(
          "NOT_FOUND",
          `There is no silence "${id.slice(0, 40)}"; it may have ended.`,
        );
      await service.unsilence(id, { by });
      return {};
    },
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
