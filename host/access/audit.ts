/**
 * Who did what, from where, with which arguments, and how it ended: one entry for each thing that changes
 * something or was refused. Refusals of one kind are written once an hour with their number, so that a flood
 * of wrong log-ins fills no disk.
 */
import type { AuditEntry } from "../io/audit/entry.ts";
import type { Clock, Dispose } from "../io/seams.ts";

export type { AuditEntry } from "../io/audit/entry.ts";

export const AUDIT_KEPT = 200;
const TEXT_CHARS_MAX = 120;
const ARGS_CHARS_MAX = 2000;
export const WINDOW_MS = 3_600_000;
/** Different refusals told one by one in a window; all further ones are counted together. */
export const REFUSALS_MAX = 50;

/** What somebody got for trying, not for what a device or the gateway then did. */
const REFUSALS: ReadonlySet<string> = new Set([
  "UNAUTHORIZED",
  "FORBIDDEN",
  "RATE_LIMITED",
  "TOPIC_FOREIGN",
  "TOPIC_INVALID",
  "DEVICE_ID_INVALID",
  "REQUEST_INVALID",
  "REQUEST_UNKNOWN",
  "PAYLOAD_OVERSIZE",
  "NOT_FOUND",
  "DEVICE_UNKNOWN",
]);

export interface AuditOptions {
  readonly clock: Clock;
  readonly write: (entry: AuditEntry) => void;
  /** Takes secrets out of arguments. */
  readonly clean?: (args: Readonly<Record<string, unknown>>) => unknown;
}

interface Refusal {
  readonly entry: AuditEntry;
  more: number;
}

export class Audit {
  readonly #options: AuditOptions;
  readonly #last: AuditEntry[] = [];
  readonly #refusals = new Map<string, Refusal>();
  #stopWindow: Dispose | undefined;

  constructor(options: AuditOptions) {
    this.#options = options;
  }

  add(entry: Omit<AuditEntry, "timeMs">): void {
    const full = this.#bounded(entry);
    // A script that connects each minute, or polls through the uplink, is logged once an hour too.
    const isRepeated =
      entry.action === "connect" ||
      entry.action.startsWith("read ") ||
      REFUSALS.has(entry.code ?? entry.outcome);
    if (!isRepeated) return this.#notify(full);
    const { timeMs: _time, args: _args, ...kind } = full;
    const key = this.#refusals.size < REFUSALS_MAX ? JSON.stringify(kind) : "";
    const known = this.#refusals.get(JSON.stringify(kind)) ?? this.#refusals.get(key);
    if (known !== undefined) {
      known.more += 1;
      return;
    }
    const others = { ...full, who: "others", from: "", action: "refused", target: "" };
    this.#refusals.set(key, { entry: key === "" ? others : full, more: key === "" ? 1 : 0 });
    if (key !== "") this.#notify(full);
    this.#stopWindow ??= this.#options.clock.alarm(WINDOW_MS, () => this.flush(), { background: true });
  }

  /** Writes what was counted; at the end, too. */
  flush(): void {
    this.#stopWindow?.();
    this.#stopWindow = undefined;
    const refusals = [...this.#refusals.values()];
    this.#refusals.clear();
    const timeMs = this.#options.clock.wallMs();
    for (const { entry, more } of refusals) if (more > 0) this.#notify({ ...entry, timeMs, more });
  }

  /** Newest first. */
  last(): readonly AuditEntry[] {
    return this.#last;
  }

  #bounded(entry: Omit<AuditEntry, "timeMs">): AuditEntry {
    const { who, from, via, action, target, args, outcome, code, more } = entry;
    return {
      timeMs: this.#options.clock.wallMs(),
      who: cut(who),
      ...(from === undefined ? {} : { from: cut(from) }),
      via,
      action: cut(action),
      target: cut(target),
      ...(args === undefined ? {} : { args: this.#boundedArgs(args) }),
      outcome,
      ...(code === undefined ? {} : { code }),
      ...(more === undefined ? {} : { more }),
    };
  }

  #boundedArgs(args: unknown): unknown {
    const { clean = (value: unknown) => value } = this.#options;
    const cleaned = typeof args === "object" && args !== null ? clean({ ...args }) : args;
    const text = JSON.stringify(cleaned) ?? "";
    return text.length <= ARGS_CHARS_MAX ? cleaned : `${text.slice(0, ARGS_CHARS_MAX)}…`;
  }

  #notify(entry: AuditEntry): void {
    this.#last.unshift(entry);
    if (this.#last.length > AUDIT_KEPT) this.#last.pop();
    this.#options.write(entry);
  }
}

/**
 * What takes longer is written when it is asked for, too: a power cut in between must not hide who did it.
 */
const PENDING_MS = 1000;

/** Gives what to call when it is known how it ended. */
export function audited(
  audit: Pick<Audit, "add"> | undefined,
  clock: Clock,
  entry: Omit<AuditEntry, "timeMs" | "outcome">,
): (ended: Pick<AuditEntry, "outcome" | "code">) => void {
  const asked = (): void => audit?.add({ ...entry, outcome: "asked" });
  const stop = clock.alarm(PENDING_MS, asked, { background: true });
  return (ended) => {
    stop();
    audit?.add({ ...entry, ...ended });
  };
}

/** An entry for something that came over MQTT. */
export function auditOf(
  { sender, address }: { readonly sender?: string; readonly address?: string },
  action: string,
  target: string,
): Omit<AuditEntry, "timeMs" | "outcome"> {
  const from = address === undefined ? {} : { from: address };
  return { who: sender ?? "somebody", ...from, via: "mqtt", action, target };
}

function cut(text: string): string {
  return text.slice(0, TEXT_CHARS_MAX);
}
