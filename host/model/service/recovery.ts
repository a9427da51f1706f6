/** What a gateway repairs by itself, and the operator's say in it. */

export const RECOVERY_KINDS = ["app", "link", "plugin", "takeover"] as const;
export type RecoveryKind = (typeof RECOVERY_KINDS)[number];
/** limited: not tried, since it was too often. off: not tried, as the switch says. */
export const RECOVERY_OUTCOMES = ["done", "failed", "limited", "off", "switched"] as const;
export type RecoveryOutcome = (typeof RECOVERY_OUTCOMES)[number];

export interface RecoveryAction {
  readonly timeMs: number;
  readonly kind: RecoveryKind;
  /** A device, plugin or node; empty for all. */
  readonly target: string;
  readonly outcome: RecoveryOutcome;
  readonly message: string;
  /** The same within an hour is one entry. */
  readonly count: number;
  readonly lastMs: number;
  /** Absent where the gateway did it. */
  readonly by?: string;
}

export interface RecoverySwitch {
  readonly kind: RecoveryKind;
  /** Absent: all of the kind that have no switch of their own. */
  readonly target?: string;
  readonly enabled: boolean;
  readonly by?: string;
  readonly timeMs?: number;
}

export interface RecoveryChange extends Pick<RecoverySwitch, "kind" | "target"> {
  /** Whether automatic restarts are on. null restores the default. */
  readonly enabled: boolean | null;
  readonly by: string;
}

export interface RecoveryView {
  /** This gateway's last 200 recovery actions, newest first. */
  readonly actions: readonly RecoveryAction[];
  readonly switches: readonly RecoverySwitch[];
}

export interface RecoveryService {
  recovery(): RecoveryView;
  /** Resolves when durable. Rejects with REQUEST_INVALID, NOT_FOUND, DEVICE_UNKNOWN. */
  switchRecovery(change: RecoveryChange): Promise<RecoveryView>;
}

/** What a link or a plugin asks before it starts again, and where it tells how that went. */
export interface Supervised {
  isEnabled(): boolean;
  note(outcome: RecoveryOutcome, message: string): void;
}

export interface Supervisor {
  /** `onEnabled` is called whenever somebody switches it on. */
  supervise(kind: "link" | "plugin", target: string, onEnabled?: () => void): Supervised;
}
