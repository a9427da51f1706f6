/** GET /asyncapi.json: the topics and the requests over MQTT, from their declarations, in AsyncAPI 3.0. */
import { type TObject, type TSchema, Type } from "typebox";
import { TOPIC_ROOT } from "../../protocols/topic.ts";
import type { ListedOperation, OperationTable } from "../model/operations/operation.ts";
import { oneOf } from "../model/operations/schema-parts.ts";
import { TOPICS, type Topic } from "../model/topics.ts";
import { withNamedSchemas } from "./openapi.ts";
import { Failure } from "./schemas.ts";

interface Site {
  readonly site: string;
  readonly version: string;
}

/** A part of the description. Its operations say what a client does. */
interface Part {
  readonly channels: object;
  readonly operations: object;
}

const transaction = Type.Optional(
  Type.Unknown({ description: "An id of your choice, which the response repeats" }),
);
const FailedResponse = Type.Object(
  { status: oneOf(["error"]), transaction, ...Failure.properties },
  { title: "FailedResponse" },
);
const ProgressResponse = Type.Object(
  { status: oneOf(["progress"]), transaction, data: Type.Unknown() },
  { title: "ProgressResponse" },
);

export function asyncApi({ site, version }: Site, table: OperationTable): object {
  const root = `${TOPIC_ROOT}/${site}`;
  const parts = [
    ...TOPICS.map((topic) => topicPart(root, topic)),
    ...[...Map.groupBy(table, ({ mqtt }) => mqtt.verb)].map(([verb, rows]) => requestPart(root, verb, rows)),
  ];
  return withNamedSchemas({
    asyncapi: "3.0.0",
    id: `urn:tardigrade:site:${site}`,
    info: {
      title: `Client of the Tardigrade site ${site}`,
      description:
        "What a program receives from the site's MQTT broker, and the requests that it can send there.",
      version,
      license: { name: "MIT OR Apache-2.0" },
    },
    defaultContentType: "application/json",
    // A viewer may read this, and may not read the settings that have the broker's address.
    servers: {
      broker: {
        host: "{host}:{port}",
        protocol: "mqtt",
        variables: { host: { default: "localhost" }, port: { default: "1883" } },
        security: [{ $ref: "#/components/securitySchemes/logIn" }],
      },
    },
    channels: Object.assign({}, ...parts.map(({ channels }) => channels)),
    operations: Object.assign({}, ...parts.map(({ operations }) => operations)),
    components: {
      securitySchemes: {
        logIn: {
          type: "userPassword",
          description:
            "A user's name and password, or a token as the password. A broker without log-ins needs neither.",
        },
      },
    },
  });
}

function topicPart(root: string, { id, path, summary, payload, isRetained }: Topic): Part {
  const isText = "type" in payload && payload.type === "string";
  return {
    channels: {
      [id]: {
        address: `${root}/${path}`,
        ...(path.includes("{device}") && { parameters: { device: { description: "The device's id" } } }),
        ...(path.includes("{tag}") && { parameters: { tag: { description: "A customer's tag" } } }),
        messages: { [id]: { payload, ...(isText && { contentType: "text/plain" }) } },
      },
    },
    operations: {
      [`receive${capitalised(id)}`]: {
        action: "receive",
        summary,
        channel: channelOf(id),
        bindings: { mqtt: { qos: 1, retain: isRetained } },
      },
    },
  };
}

/** Two rows share a verb if one of them is for a group. */
function requestPart(root: string, verb: string, rows: readonly ListedOperation[]): Part {
  const name = verb.split("/").map(capitalised).join("");
  const [request, response] = [`request${name}`, `response${name}`];
  const channel = (id: string, kind: string, shapes: readonly TSchema[]): object => ({
    address: `${root}/bridge/${kind}/${verb}`,
    messages: {
      [id]: {
        correlationId: { location: "$message.payload#/transaction" },
        payload: shapes.length === 1 ? shapes[0] : { anyOf: shapes },
      },
    },
  });
  const inputs = rows.map(({ input }) => ({ ...input, properties: { ...input.properties, transaction } }));
  const progress = rows.some(({ isForGroup }) => isForGroup) ? [ProgressResponse] : [];
  return {
    channels: {
      [request]: channel(request, "request", inputs),
      [response]: channel(response, "response", [...rows.map(okResponseOf), ...progress, FailedResponse]),
    },
    operations: {
      [request]: {
        action: "send",
        summary: rows[0]?.summary,
        description: `It needs the role ${rows[0]?.role}.`,
        channel: channelOf(request),
        reply: { channel: channelOf(response) },
      },
    },
  };
}

function okResponseOf({ mqtt, output }: ListedOperation): TSchema {
  const status = oneOf(["ok"]);
  if (mqtt.data === undefined) return Type.Object({ status, transaction, data: output });
  const { [mqtt.data]: data = Type.Unknown(), ...beside } = (output as TObject).properties;
  return Type.Object({ status, transaction, data, ...beside });
}

function channelOf(id: string): object {
  return { $ref: `#/channels/${id}` };
}

function capitalised(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
