/** Schemas of the requests that HTTP and MQTT both take. MQTT adds the fields that HTTP has in the path. */
import { type Static, Type } from "typebox";
import { LIMITS } from "../../../protocols/table.ts";
import { COMMENT_CHARS_MAX, SILENCE_MS_MAX } from "../features/alerts/silences.ts";
import { RECOVERY_KINDS } from "../features/recovery/types.ts";
import { ROLLOUT_ACTIONS } from "../features/rollouts/types.ts";
import { closed, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { TAGS_MAX } from "../tags.ts";

/** A tag as it is typed, with blanks around it. */
export const TAG_CHARS_MAX = 64;

const tags = (description: string) =>
  Type.Array(Type.String({ maxLength: TAG_CHARS_MAX }), { maxItems: TAGS_MAX, description });
export const DevicePatch = Type.Object(
  {
    label: Type.Optional(
      Type.String({
        maxLength: LIMITS.LABEL_BYTES_MAX,
        description: "Display name of the device; if empty, the device's own name is used",
      }),
    ),
    tags: Type.Optional(tags("Replaces all tags of the device, such as greenhouse-2")),
    addTags: Type.Optional(tags("Tags to add")),
    removeTags: Type.Optional(tags("Tags to remove")),
    place: Type.Optional(
      Type.String({ maxLength: LIMITS.LABEL_BYTES_MAX, description: "Where the device is installed" }),
    ),
  },
  { ...closed, minProperties: 1, description: "Fields that are absent are not changed." },
);
export type DevicePatch = Static<typeof DevicePatch>;

const Id = Type.String({ minLength: 1, maxLength: 256 });
const Name = Type.Optional(Id);
const Comment = Type.Optional(Type.String({ maxLength: COMMENT_CHARS_MAX }));
export const SilenceKind = oneOf(["silence", "maintenance"]);
export const SilenceMatch = Type.Object(
  { alert: Name, code: Name, device: Name, tag: Name, place: Name, gateway: Name },
  { ...closed, description: "An alert must match all given fields; {} matches the whole site" },
);
export const Acknowledgement = Type.Object({ id: Id, comment: Comment }, closed);
export const NewSilence = Type.Object(
  {
    kind: Type.Optional(SilenceKind),
    match: SilenceMatch,
    comment: Comment,
    fromMs: Type.Optional(TimeMs("When the silence starts (default: now)")),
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
        description: "A device or a plugin (default: all of this kind)",
      }),
    ),
    enabled: Type.Union([Type.Boolean(), Type.Null()], {
      description: "Whether automatic restarts are on; null restores the default",
    }),
  },
  closed,
);

export const Decision = Type.Object(
  {
    device: Type.String(),
    standing: oneOf(["accepted", "revoked"]),
    key: Type.Optional(
      Type.String({
        description: "First digits of the board's key, needed if several boards have the same device id",
      }),
    ),
  },
  closed,
);

const Text = Type.String();
const optional = (description: string) => Type.Optional(Type.Number({ description }));
export const NewRollout = Type.Object(
  {
    release: Type.String({ description: "Id of the release" }),
    target: Type.String({ description: "A device, or tag:NAME" }),
    waves: Type.Optional(
      Type.Array(Type.Number(), {
        description:
          "Cumulative percentage of devices updated by the end of each wave (default: 5, 10, 50); a last wave updates the rest",
      }),
    ),
    watchMs: optional("How long to monitor each wave (default: ten minutes)"),
    patienceMs: optional(
      "How long to wait for a device that is offline or postpones the update (default: an hour)",
    ),
    failuresMax: optional("Number of devices that may fail before the rollout is rolled back (default: 0)"),
    metric: Type.Optional(Type.Object({ name: Text, percent: Type.Number() }, closed)),
    hours: Type.Optional(Type.Object({ from: Text, to: Text, zone: Text }, closed)),
    force: Type.Optional(
      Type.Boolean({ description: "Also allows another app, a lower version or more capabilities" }),
    ),
  },
  closed,
);
export const Steer = Type.Object({ action: oneOf(ROLLOUT_ACTIONS) }, closed);
