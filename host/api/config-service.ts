/** What the routes of the settings take, give and ask. */
import { type Static, Type } from "typebox";

const KEYS_MAX = 100;
export const closed = { additionalProperties: false } as const;
const oneOf = <const T extends string>(values: readonly T[], description: string) =>
  Type.Unsafe<T>({ type: "string", enum: [...values], description });
export const Key = Type.String({
  minLength: 1,
  maxLength: 200,
  description: "Key of the setting, such as mqtt.port",
});

export const IsConfirmed = Type.Optional(
  Type.Boolean({
    description:
      "Make the change although it switches outputs, or is a rollback that removes entries; without this, the refusal lists them in context.question",
  }),
);

const IsLive = Type.Optional(
  Type.Boolean({ description: "Whether a change of this applies without a restart" }),
);
const Setting = Type.Object(
  {
    key: Key,
    value: Type.Unknown({ description: "Value of the setting, with secrets masked" }),
    from: oneOf(["default", "environment", "file", "site", "set"], "Where the value comes from"),
    isLive: IsLive,
  },
  { title: "Setting" },
);
export const Settings = Type.Object({
  version: Type.Integer({ description: "The active version; 0 means tardigrade.yaml without changes" }),
  settings: Type.Array(Setting),
  differences: Type.Optional(
    Type.Array(
      Type.Object({
        key: Type.String({ description: 'A setting, or an entry such as alerts.rules "warm"' }),
        changed: oneOf(["file", "gateway", "both"], "Where it was changed"),
        file: Type.Optional(Type.Unknown({ description: "What the file says" })),
        gateway: Type.Optional(Type.Unknown({ description: "What is in force" })),
      }),
      { description: "How the settings differ from tardigrade.yaml, unless a key was asked for" },
    ),
  ),
});

const Change = Type.Object(
  {
    key: Key,
    before: Type.Optional(Type.Unknown({ description: "Previous value, absent if there was none" })),
    after: Type.Optional(Type.Unknown({ description: "New value, absent if it was removed" })),
  },
  { title: "SettingChange" },
);
const Version = Type.Object(
  {
    number: Type.Integer(),
    timeMs: Type.Number({ description: "When it was made, ms since 1970" }),
    who: Type.String(),
    via: oneOf(["cli", "http"], "Interface through which the change was made"),
    state: oneOf(
      ["waiting", "trial", "confirmed", "taken back", "replaced"],
      "State of the version; a version is kept only once it is confirmed",
    ),
    changes: Type.Array(Change),
    isLive: IsLive,
    backTo: Type.Optional(Type.Integer({ description: "For a rollback, the version that it restored" })),
    siteVersion: Type.Optional(
      Type.Integer({ description: "Version of the site-wide settings, if this version includes any" }),
    ),
    reason: Type.Optional(
      Type.Object({ code: Type.Optional(Type.String()), message: Type.String() }, { title: "SettingReason" }),
    ),
  },
  { title: "SettingsVersion" },
);
export const Versions = Type.Object({
  version: Type.Integer({ description: "The active version" }),
  versions: Type.Array(Version, { description: "Versions of the settings, newest first" }),
});

export const Edit = Type.Object(
  {
    set: Type.Optional(
      Type.Unsafe<Record<string, unknown>>({
        type: "object",
        maxProperties: KEYS_MAX,
        description:
          "New values by key, such as mqtt.port; null removes a value that the configuration file sets",
      }),
    ),
    unset: Type.Optional(
      Type.Array(Key, {
        maxItems: KEYS_MAX,
        description: "Keys to reset to their values in the configuration file",
      }),
    ),
    isConfirmed: IsConfirmed,
  },
  closed,
);
export const Back = Type.Object(
  {
    version: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: Number.MAX_SAFE_INTEGER,
        description: "Version to roll back to (default: the previous one)",
      }),
    ),
    isConfirmed: IsConfirmed,
  },
  closed,
);
export const Edited = Type.Object({
  version: Type.Integer({ description: "The new version, or the active one if nothing changed" }),
  applied: oneOf(
    ["already", "live", "restart"],
    "How the change is applied, such as by a restart; the list of versions shows the outcome",
  ),
  warnings: Type.Optional(Type.Array(Type.String())),
});

/** What the routes ask; secrets are masked in all that it gives. */
export interface ConfigService {
  settings(key?: string): Static<typeof Settings>;
  versions(): Static<typeof Versions>;
  edit(change: Static<typeof Edit>, who: string): Promise<Static<typeof Edited>>;
  rollBack(back: Static<typeof Back>, who: string): Promise<Static<typeof Edited>>;
}
