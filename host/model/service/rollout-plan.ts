/** What a gateway finds when it holds a release against each device, before the first wave. */

export const FINDING_KINDS = ["left-out", "change", "unchecked", "transfer"] as const;

/** One sentence that is true of several devices. */
export interface PlanFinding {
  readonly kind: (typeof FINDING_KINDS)[number];
  readonly text: string;
  readonly count: number;
  /** The first few of those devices. A detail is true of one device only, such as its value. */
  readonly devices: readonly { readonly device: string; readonly detail?: string }[];
}

export interface RolloutPlan {
  /** The name and version of the app. */
  readonly firmware: string;
  readonly target: string;
  /** The devices that take the release, for each build. Only the first few are named. */
  readonly builds: readonly {
    readonly revision?: string;
    readonly count: number;
    readonly devices: readonly string[];
  }[];
  /** The number of devices that run the release already. */
  readonly running: number;
  /** The number of devices that are left out. A device can have several findings. */
  readonly leftOut: number;
  readonly findings: readonly PlanFinding[];
  /** Why the gateway would not start this rollout. */
  readonly refusal?: string;
}

export const FINDING_TITLES: Readonly<Record<PlanFinding["kind"], string>> = {
  "left-out": "Left out",
  change: "What changes",
  unchecked: "Not checked",
  transfer: "What is sent",
};

/** Returns a sentence such as "58 devices take it, 1 runs it already, and 2 are left out." */
export function planSummary(plan: RolloutPlan): string {
  const { running, leftOut } = plan;
  const taking = takersOf(plan);
  const parts = [
    taking === 0 ? "no device takes it" : taking === 1 ? "1 device takes it" : `${taking} devices take it`,
    ...(running === 0 ? [] : [`${running} ${running === 1 ? "runs" : "run"} it already`]),
    ...(leftOut === 0 ? [] : [`${leftOut} ${leftOut === 1 ? "is" : "are"} left out`]),
  ];
  return `${parts.map((part, at) => (at > 0 && at === parts.length - 1 ? `and ${part}` : part)).join(", ")}.`;
}

/** Returns whether a finding is the same for all devices that take the release, so that it need not name them again. */
export function isOfAll({ kind, count, devices }: PlanFinding, plan: RolloutPlan | undefined): boolean {
  const hasDetails = devices.some(({ detail }) => detail !== undefined);
  return plan !== undefined && kind !== "left-out" && count === takersOf(plan) && !hasDetails;
}

function takersOf({ builds }: RolloutPlan): number {
  return builds.reduce((sum, { count }) => sum + count, 0);
}
