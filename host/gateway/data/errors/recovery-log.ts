/** What was done to recover, and the switches of this gateway's links and plugins. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock, Logger, Meter } from "../../../io/seams.ts";
import type {
  RecoveryAction,
  RecoveryChange,
  RecoveryKind,
  RecoverySwitch,
  Supervised,
  Supervisor,
} from "../../../model/service/recovery.ts";
import type { StateStore } from "../../../store/state-store.ts";
import { SavedLists } from "../state/saved-lists.ts";

/** Beyond it the oldest goes; the process's log has them all. */
export const ACTIONS_MAX = 200;
/** The same within this time is counted, so that one loose cable does not push out all else. */
const REPEAT_MS = 3_600_000;

interface Parts {
  readonly state: StateStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Meter;
}

export class RecoveryLog implements Supervisor {
  readonly #parts: Parts;
  readonly #actions: SavedLists<RecoveryAction>;
  readonly #switches: SavedLists<RecoverySwitch>;
  readonly #supervised: { kind: RecoveryKind; target: string; onEnabled: (() => void) | undefined }[] = [];
  #isSaving = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#actions = new SavedLists(parts.state, "recovery/");
    this.#switches = new SavedLists(parts.state, "recovery/switches/");
  }

  get actions(): readonly RecoveryAction[] {
    return this.#actions.get("actions");
  }

  /** The one for all, then the exceptions. */
  switches(kind: RecoveryKind): readonly RecoverySwitch[] {
    const set = this.#switches.get(kind);
    const general = set.find(({ target }) => target === undefined) ?? { kind, enabled: true };
    return [general, ...set.filter((one) => one !== general)];
  }

  supervise(kind: "link" | "plugin", target: string, onEnabled?: () => void): Supervised {
    this.#supervised.push({ kind, target, onEnabled });
    return {
      isEnabled: () => this.#isEnabled(kind, target),
      note: (outcome, message) => this.note({ kind, target, outcome, message }),
    };
  }

  /** A new entry is saved at once; a repeat, and the rest of a burst, with the next save(). */
  note(action: Omit<RecoveryAction, "timeMs" | "lastMs" | "count">): void {
    const { clock, logger, meter } = this.#parts;
    const { kind, target, outcome, message } = action;
    const nowMs = clock.wallMs();
    const before = this.actions;
    const same = before.find(
      (one) =>
        one.by === undefined &&
        one.target === target &&
        one.message === message &&
        nowMs - one.timeMs < REPEAT_MS,
    );
    const entry = { timeMs: same?.timeMs ?? nowMs, ...action, count: (same?.count ?? 0) + 1, lastMs: nowMs };
    this.#actions.set("actions", [entry, ...before.filter((one) => one !== same)].slice(0, ACTIONS_MAX));
    meter.count("tardigrade_recovery_actions_total", { kind, outcome });
    if (same !== undefined) return;
    logger.info("recovery", { kind, target, outcome, detail: message });
    if (!this.#isSaving) void this.save();
  }

  /** Rejects with NOT_FOUND or a disk error, and then nothing has changed. */
  async switch({ enabled, ...change }: RecoveryChange): Promise<void> {
    const { kind, target } = change;
    const all = this.#supervised.filter((one) => one.kind === kind);
    const meant = all.filter((one) => target === undefined || one.target === target);
    const before = this.#switches.get(kind);
    const others = before.filter((one) => one.target !== target);
    if (target !== undefined && meant.length === 0 && others.length === before.length) {
      const known = all.map((one) => one.target).join(", ") || "none";
      throw new TardigradeError(
        "NOT_FOUND",
        `This gateway has no ${kind} "${target.slice(0, 40)}"; it has ${known}.`,
      );
    }
    const timeMs = this.#parts.clock.wallMs();
    this.#switches.set(kind, enabled === null ? others : [...others, { ...change, enabled, timeMs }]);
    try {
      await this.#switches.save();
    } catch (error) {
      this.#switches.set(kind, before);
      throw error;
    }
    for (const one of meant) if (enabled !== false && this.#isEnabled(kind, one.target)) one.onEnabled?.();
  }

  /** Never rejects. */
  async save(): Promise<void> {
    this.#isSaving = true;
    await this.#actions.trySave();
    await this.#switches.trySave();
    this.#isSaving = false;
  }

  #isEnabled(kind: RecoveryKind, target: string): boolean {
    return this.switches(kind).findLast((one) => (one.target ?? target) === target)?.enabled ?? true;
  }
}
