/** The items that are merged one by one: each dashboard, and each device's label, tags and place. */
import { type Static, Type } from "typebox";
import { oneOf } from "../../../model/operations/schema-parts.ts";

export const FIELDS = ["label", "tags", "place"] as const;
export type Field = (typeof FIELDS)[number];

export const DeclaredDifference = Type.Object({
  key: Type.String({ description: 'The item, such as devices "pump" tags' }),
  id: Type.String({ description: "Id of the device or dashboard" }),
  field: Type.Optional(oneOf(FIELDS)),
  changed: oneOf(["file", "gateway", "both"]),
  file: Type.Optional(Type.Unknown({ description: "What the settings in force declare" })),
  gateway: Type.Optional(Type.Unknown({ description: "What the gateway has" })),
});
export type DeclaredDifference = Static<typeof DeclaredDifference>;

export interface DeclaredService {
  differences(): Promise<readonly DeclaredDifference[]>;
}

/** Returns a label, a place or tags as the gateway stores them, or undefined if they are empty. */
export function storedNote(value: string | readonly string[] | undefined): unknown {
  const stored = typeof value === "string" ? value.trim() : [...new Set(value)].sort();
  return stored.length === 0 ? undefined : stored;
}

/** Returns the change of a device's notes that gives a field this value. */
export function noteOf(field: Field, value: unknown): { label?: string; tags?: string[]; place?: string } {
  return { [field]: value ?? (field === "tags" ? [] : "") };
}

/** Returns the alert about edits of the file that are not in force. */
export function conflictAlert(keys: readonly string[]) {
  return {
    code: "CONFIG_CONFLICT",
    message: `These parts of the configuration file are not in force, because changes that were made on the gateway hide them: ${someOf(keys)}.`,
    advice:
      "Run `tardi config diff` to see both sides. `tardi config apply --force` keeps the file's side, and `tardi config pull --force` keeps the gateway's.",
  } as const;
}

const NAMED_MAX = 20;

export function someOf(keys: readonly string[]): string {
  const more = keys.length > NAMED_MAX ? ` and ${keys.length - NAMED_MAX} more` : "";
  return keys.slice(0, NAMED_MAX).join(", ") + more;
}
