/**
 * The operations that show third-party devices' raw messages. They need the role operator, because a payload
 * may hold anything that a client of the broker has published. They use POST, so that they are audited.
 */
import { Type } from "typebox";
import { knownDevice } from "../../../model/known-device.ts";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import { Count, NoFields, OfDevice, oneOf, TimeMs } from "../../../model/operations/schema-parts.ts";
import { FIELD_FATES } from "../../../model/service/raw-messages.ts";

const Field = Type.Object({
  path: Type.String({ description: "Place in the payload, or the value's name if the payload is one value" }),
  became: oneOf(FIELD_FATES),
  name: Type.Optional(Type.String({ description: "Name of the metric, state or event" })),
  value: Type.Optional(Type.Union([Type.Boolean(), Type.Number(), Type.String()])),
  unit: Type.Optional(Type.String()),
  note: Type.Optional(Type.String()),
});

const Payload = Type.String({ description: "The text, or `hex` and the bytes" });

const Messages = Type.Object(
  {
    device: Type.String(),
    messages: Type.Array(
      Type.Object({
        timeMs: TimeMs("Time of arrival"),
        topic: Type.String(),
        payload: Payload,
        isRetained: Type.Boolean(),
        note: Type.Optional(Type.String()),
        fields: Type.Array(Field),
      }),
    ),
  },
  { title: "RawMessages" },
);

const Unmatched = Type.Object(
  {
    topics: Type.Array(
      Type.Object({
        topic: Type.String(),
        payload: Payload,
        reason: Type.String(),
        count: Count,
        timeMs: TimeMs("Time of the last message"),
      }),
    ),
  },
  { title: "UnmatchedTopics" },
);

export const INSPECTION_OPERATIONS = [
  operation({
    summary: "Returns a third-party device's last raw messages, and what became of each field",
    role: "operator",
    limited: "device",
    input: OfDevice,
    output: Messages,
    atOwner: AT_OWNER,
    mqtt: { verb: "device/messages" },
    http: { method: "POST", path: "/api/devices/:id/inspect", id: "inspectDevice" },
    handle: ({ device }, { service }) => ({
      device,
      messages: service.rawMessages(knownDevice(service, device).id),
    }),
  }),
  operation({
    summary: "Lists the topics whose messages no family, rule or plugin could use",
    role: "operator",
    input: NoFields,
    output: Unmatched,
    mqtt: { verb: "topics/unmatched" },
    http: { method: "POST", path: "/api/topics/inspect", id: "inspectTopics" },
    handle: (_input, { service }) => ({ topics: service.unmatchedTopics() }),
  }),
] as const;
