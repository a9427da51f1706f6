/** An entry of the audit, and what to look for among them. */
import { changesOfEdit, deedOfEdit, type ListEdit, targetOfEdit } from "./list-edits.ts";

export interface AuditEntry {
  readonly timeMs: number;
  /** Name of a user or token, `anonymous`, or `device NAME`. */
  readonly who: string;
  /** Address they came from; absent where a broker of others tells none. */
  readonly from?: string;
  readonly via: "http" | "mqtt" | "cli" | "proxy" | "automation";
  /** Such as `command`, `shadow`, `login`. */
  readonly action: string;
  /** Device, `tag:NAME` or name it was done to. */
  readonly target: string;
  /** What was asked for, secrets left out. */
  readonly args?: unknown;
  /** `ok`, the code of the refusal, HTTP's status, or how many devices of a group failed. */
  readonly outcome: string;
  /** Code of the error that it ended with. */
  readonly code?: string;
  /** Number of further entries like it, which were not written one by one. */
  readonly more?: number;
}

export interface AuditQuery {
  readonly fromMs?: number;
  readonly toMs?: number;
  /** Parts of the texts, whatever their letter case. */
  readonly who?: string;
  readonly target?: string;
  /** Part of the action, with its arguments. */
  readonly text?: string;
  readonly via?: AuditEntry["via"];
  /** Only what did not end well. */
  readonly failed?: boolean;
  readonly limit?: number;
}

/** The entries on disk. */
export interface AuditArchive {
  /** Newest first. */
  find(query: AuditQuery): Promise<readonly AuditEntry[]>;
  /** The same, all of it, a slice at a time. */
  export(query: AuditQuery): AsyncIterable<readonly AuditEntry[]>;
}

/** Returns the target, or else the device or the tag of the rule that was changed. */
export function targetOf(entry: AuditEntry): string {
  const edit = listEditOf(entry);
  return entry.target || (edit ? targetOfEdit(edit) : "");
}

function listEditOf({ action, args }: AuditEntry): ListEdit | undefined {
  return action === "PATCH /api/config/alerts" && typeof Object(args).list === "string"
    ? (args as ListEdit)
    : undefined;
}

/** Without the address, which `from` tells. */
export function whoOf({ who }: AuditEntry): string {
  return who.startsWith("somebody at ") ? "somebody" : who;
}

/** What was done, in the same words whatever way it came: `command water`, `log in`. */
export function deedOf(entry: AuditEntry): string {
  const { action, args } = entry;
  const edit = listEditOf(entry);
  if (edit !== undefined) return deedOfEdit(edit);
  const known = DEEDS[action];
  if (known === undefined) return action;
  const { name, label } = Object(args) as { readonly name?: unknown; readonly label?: unknown };
  if (known === "device/rename" && label === undefined) return "device/note";
  return known === "command" && typeof name === "string" ? `command ${name}` : known;
}

const DEEDS: Readonly<Record<string, string>> = {
  "POST /api/session": "log in",
  "DELETE /api/session": "log out",
  "POST /api/devices/:id/commands": "command",
  "PATCH /api/devices/:id/shadow": "shadow/set",
  "POST /api/devices/:id/outputs/override": "output/override",
  "POST /api/devices/:id/outputs/release": "output/release",
  "POST /api/devices/:id/outputs/reset": "output/reset",
  "POST /api/devices/:id/confirm": "device/confirm",
  "POST /api/devices/:id/replacement": "device/replacement",
  "POST /api/tags/:tag/commands": "command",
  "PATCH /api/tags/:tag/shadow": "shadow/set",
  "PATCH /api/devices/:id": "device/rename",
  "DELETE /api/devices/:id": "device/remove",
  "PATCH /api/config": "change settings",
  "POST /api/config/rollback": "roll back settings",
  connect: "log in",
  set: "shadow/set",
};

/** The arguments as text, without what the deed has told. */
export function argumentsOf(entry: AuditEntry): string {
  const { args } = entry;
  const edit = listEditOf(entry);
  if (edit !== undefined) return changesOfEdit(edit);
  if (typeof args !== "object" || args === null) return args === undefined ? "" : String(args);
  const { name: _name, args: given, desired, ...others } = args as Readonly<Record<string, unknown>>;
  const rest = Object.keys(others).length === 0 ? [] : [others];
  return [given, desired, ...rest]
    .filter((value) => value !== undefined)
    .map((value) => JSON.stringify(value))
    .join(" ");
}
