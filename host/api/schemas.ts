/**
 * Schemas of the answers that only HTTP has. Those with a title have a type of that name in generated
 * clients.
 */

import { type Static, Type } from "typebox";
import { CATEGORIES, RECOVERIES } from "../../protocols/table.ts";
import { ROLES } from "../access/access-file.ts";
import { Count, oneOf, Severity, TimeMs } from "../model/operations/schema-parts.ts";
import { Copies } from "../model/schemas/health.ts";

const NodeStatus = Type.Object({
  node: Type.Object(
    {
      id: Count,
      role: Type.String(),
      leader: Type.Integer({ description: "Id of the leader, or 0 if none is known" }),
    },
    { description: "This machine's member of the replicated store" },
  ),
  gateway: Type.Optional(
    Type.Object(
      {
        serves: Type.Integer({ minimum: 0, description: "Number of devices that it owns" }),
        forwards: Type.Boolean(),
        copies: Copies,
        oneCopySinceMs: Type.Optional(
          TimeMs("Time since which new readings have been stored on this node's disk only"),
        ),
      },
      { description: "Absent while the node's gateway is starting" },
    ),
  ),
});
export const SiteNodes = Type.Object(
  {
    site: Type.String(),
    leader: Type.Union([Type.String(), Type.Null()], {
      description: "The leader, or null if there is no majority",
    }),
    boxes: Type.Array(
      Type.Object({
        gateway: Type.String(),
        node: Count,
        address: Type.String(),
        fingerprint: Type.String({ description: "Fingerprint of the node's certificate" }),
        isWitness: Type.Optional(
          Type.Boolean({ description: "True for a witness, which votes but runs no gateway" }),
        ),
        status: Type.Optional(NodeStatus),
      }),
      { description: "The site's nodes; a node without `status` did not respond" },
    ),
  },
  { title: "SiteBoxes" },
);

export const Session = Type.Object({
  name: Type.String(),
  role: oneOf(ROLES),
  authentication: Type.Boolean({ description: "False if authentication is off" }),
  tags: Type.Optional(
    Type.Array(Type.String(), { description: "The log-in has only the devices with one of these tags" }),
  ),
});

export type Session = Static<typeof Session>;

export const Failure = Type.Object(
  {
    error: Type.Object({
      code: Type.String({ description: "Error code, such as DEVICE_UNKNOWN; later versions may add codes" }),
      number: Type.Integer({ description: "Numeric form of the error code" }),
      severity: Severity,
      category: oneOf(CATEGORIES),
      recovery: oneOf(RECOVERIES),
      message: Type.String({ description: "Human-readable description of what happened and what to do" }),
      context: Type.Record(Type.String(), Type.Union([Type.String(), Type.Number(), Type.Boolean()])),
      cause: Type.Optional(
        Type.Object(
          { code: Type.Optional(Type.String()), message: Type.String() },
          {
            description:
              "The underlying error, either in the same format or as an external error with a name",
          },
        ),
      ),
    }),
  },
  { title: "Failure" },
);
