/** docs/reference/requests.md: what may be asked over MQTT, from the table of operations. */
import { type TSchema, Type } from "typebox";
import { OPERATIONS } from "../../host/gateway/assembly/operation-table.ts";
import type { ListedOperation } from "../../host/model/operations/operation.ts";
import { code, page, table } from "./markdown.ts";

export function requestsPage(): string {
  return page("the features' operations.ts", "Requests over MQTT", [
    "Publish a request as JSON on `tardi/<site>/bridge/request/<verb>`. The [protocol](protocol.md#mqtt-topics) has an example, and describes the response. The [HTTP API](http.md) describes the fields of the answers.",
    "A field of the wrong type is refused with `REQUEST_INVALID`. So is an unknown field. Every request may have `transaction`, which the response repeats. Every request that a viewer may make may also have `device`: in a site, the node that owns that device answers.",
    table(OPERATIONS, [
      { title: "verb", of: ({ mqtt }) => code(mqtt.verb) },
      { title: "purpose", of: ({ summary }) => `${summary}.` },
      { title: "required fields", of: (row) => fieldsText(row, false) },
      { title: "optional fields", of: (row) => fieldsText(row, true) },
      { title: "role", of: ({ role }) => role },
      {
        title: "with [a limit to tags](../guides/customers.md)",
        of: ({ limited }) => (limited ? "own devices" : "refused"),
      },
      {
        title: "HTTP route",
        of: ({ http }) => (http ? code(`${http.method} ${http.path.replace(/:(\w+)/, "{$1}")}`) : ""),
      },
    ]),
  ]);
}

function fieldsText({ input }: ListedOperation, isOptional: boolean): string {
  return Object.entries(input.properties)
    .filter(([, schema]) => Type.IsOptional(schema) === isOptional)
    .map(([name, schema]) => `${code(name)}${noteOn(schema)}`)
    .join("<br>");
}

function noteOn(schema: TSchema): string {
  const { description, enum: values } = schema as { description?: string; enum?: readonly unknown[] };
  const choices = values?.filter((value) => value !== null).join(", ");
  return `${choices === undefined ? "" : ` (${choices})`}${description === undefined ? "" : `: ${description}`}`;
}
