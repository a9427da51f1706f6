/** Schemas of the requests that HTTP and MQTT both take. MQTT adds the fields that HTTP has in the path. */
import { type Static, Type } from "typebox";
import { LIMITS } from "../../../protocols/table.ts";
import { COMMENT_CHARS_MAX, SILENCE_MS_MAX } from "../features/alerts/silences.ts";
import { RECOVERY_KINDS } from "../recovery-service.ts";
import { ROLLOUT_ACTIONS } from "../rollout-service.ts";
import { TAGS_MAX } from "../tags.ts";
import { closed, oneOf, TimeMs } from "./schema-parts.ts";

/** A tag as it is typed, with blanks around it. */
export const TAG_CHARS_MAX = 64;

const tags = (description: string) =>
  Type.Array(Type.String({ maxLength: TAG_CHARS_MAX }), { maxItems: TAGS_MAX, description });
export const DevicePatch = Type.Object(
  {
    label: Type.Optional(
      Type.String({
        maxLength: LIMITS.LABEL_BYTES_MAX,
        description: "What people call it; empty: what it calls itself",
      }),
    ),
    tags: Type.Optional(tags("All that it has from now on, such as greenhouse-2")),
    addTags: Type.Optional(tags("Beside those that it has")),
    removeTags: Type.Optional(tags("Those that it has no longer")),
    place: Type.Optional(
      Type.String({ maxLength: LIMITS.LABEL_BYTES_MAX, description: "Where it is, for people" }),
    ),
  },
  { ...closed, minProperties: 1, description: "What is absent stays as it is." },
);
export type DevicePatch = Static<typeof DevicePatch>;

const Id = Type.String({ minLength: 1, maxLength: 256 });
const Name = Type.Optional(Id);
const Comment = Type.Optional(Type.String({ maxLength: COMMENT_CHARS_MAX }));
export const SilenceKind = oneOf(["silence", "maintenance"]);
export const SilenceMatch = Type.Object(
  { alert: Name, code: Name, device: Name, tag: Name, place: Name, gateway: Name },
  { ...closed, description: "All that is given must fit; {} is the whole site" },
);
export const Acknowledgement = Type.Object({ id: Id, comment: Comment }, closed);
export const NewSilence = Type.Object(
  {
    kind: Type.Optional(SilenceKind),
    match: SilenceMatch,
    comment: Comment,
    fromMs: Type.Optional(TimeMs("Begins, now without")),
    forMs: Type.Number({ minimum: 1000, maximum: SILENCE_MS_MAX }),
  },
  closed,
);

export const RecoveryPatch = Type.Object(
  {
    kind: oneOf(RECOVERY_KINDS),
    target: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 64,
        description: "A device or a plugin; all of the kind when absent",
      }),
    ),
    enabled: Type.Union([Type.Boolean(), Type.Null()], { description: "null: the default again" }),
  },
  closed,
);

export const Decision = Type.Object(
  {
    device: Type.String(),
    standing: oneOf(["accepted", "revoked"]),
    key: Type.Optional(Type.String({ description: "Its beginning, where several boards have the name" })),
  },
  closed,
);

const Text = Type.String();
const optional = (description: string) => Type.Optional(Type.Number({ description }));
export const NewRollout = Type.Object(
  {
    release: Type.String({ description: "Its id" }),
    target: Type.String({ description: "A device, or tag:NAME" }),
    waves: Type.Optional(
      Type.Array(Type.Number(), { description: "Per cent after each; 5, 10, 50 without" }),
    ),
    watchMs: optional("After each wave; ten minutes without"),
    patienceMs: optional("For a device that is away or holds it off; an hour without"),
    failuresMax: optional("Devices that may fail; none without"),
    metric: Type.Optional(Type.Object({ name: Text, percent: Type.Number() }, closed)),
    hours: Type.Optional(Type.Object({ from: Text, to: Text, zone: Text }, closed)),
    force: Type.Optional(
      Type.Boolean({ description: "Also allows another app, a lower version or more capabilities" }),
    ),
  },
  closed,
);
export const Steer = Type.Object({ action: oneOf(ROLLOUT_ACTIONS) }, closed);
