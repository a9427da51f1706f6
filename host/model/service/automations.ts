/** The settings of computed values and automations, and what a gateway answers about them. */

import type { Value } from "../../../protocols/messages.generated.ts";
import type { Severity } from "../../../protocols/table.ts";
import type { WEEKDAYS } from "../../core/time-zone.ts";
import type { Accepted } from "../device-model.ts";
import type { ReadOptions } from "../long-reads.ts";
import type { VariableStep } from "../variable-values.ts";
import type { DeviceMatch } from "./alerts.ts";
import type { CommandTicket } from "./commands.ts";
import type { DecisionView } from "./outputs.ts";
import type { RulePreview } from "./rule-preview.ts";

export const DEFAULTS = {
  lateSeconds: 300,
  runsPerHour: 60,
  frequentRunsPerHour: 3600,
  everySeconds: 10,
  virtualDevice: "computed",
} as const;
export const INTEGRAL_MS = { hours: 3_600_000, minutes: 60_000, seconds: 1000 } as const;
export const STEP_KINDS = [
  "set",
  "command",
  "publish",
  "notify",
  "withdraw",
  "stop",
  "note",
  "startPeriod",
  "endPeriod",
  "waitSeconds",
  "waitUntil",
] as const;
export const TRIGGER_KINDS = ["when", "event", "change", "goes", "at", "everyMinutes", "gateway"] as const;
export const STEP_STATES = ["pending", "begun", "withdrawing", "done", "failed", "skipped"] as const;
export const OUTCOMES = ["running", "done", "failed", "skipped", "cancelled"] as const;
/** The folder in which a single gateway keeps its runs. */
export const RUNS_FOLDER = "automations";
/** The keys of the runs that have ended begin with this. */
export const RUNS_PREFIX = "automations/runs/";
/** An entry counts once for each device that it applies to. An alert names the entries beyond this limit. */
export const INSTANCES_MAX = 20_000;

export type Values = Readonly<Record<string, Value>>;
/** A number, a duration such as `5m`, or an expression. */
export type Seconds = number | string;

/** variables/config.ts describes the keys. */
export interface Variable extends DeviceMatch, Accepted {
  readonly name: string;
  readonly initial: Value;
  readonly label?: string;
  readonly unit?: string;
}

/** config.ts describes the keys of this type and the next three. */
export interface Computed extends DeviceMatch {
  readonly name: string;
  readonly formula: string;
  readonly metric?: string;
  readonly state?: string;
  readonly virtualDevice?: string;
  readonly unit?: string;
  readonly scale?: number;
  readonly offset?: number;
  readonly integrateOver?: keyof typeof INTEGRAL_MS;
  readonly everySeconds?: number;
  readonly maxAgeSeconds?: number;
}

/** The settings of one computed metric, oldest first. The first that it ever had begin at 0. */
export interface Formulas {
  readonly metric: string;
  readonly revision: number;
  readonly periods: readonly { readonly sinceMs: number; readonly entry: Computed }[];
  /** The metric is an integral that has fallen, so its input can be negative. */
  readonly hasFallen?: boolean;
}

export interface Step {
  readonly if?: string;
  readonly else?: boolean;
  readonly device?: string;
  readonly set?: Values;
  readonly command?: string;
  readonly args?: Values;
  readonly publish?: string;
  readonly payload?: unknown;
  readonly retain?: boolean;
  readonly notify?: string;
  readonly title?: string;
  readonly link?: string;
  readonly picture?: string;
  readonly key?: string;
  readonly receiver?: string;
  readonly severity?: Severity;
  readonly withdraw?: string;
  readonly stop?: string;
  readonly note?: string;
  readonly startPeriod?: string;
  readonly endPeriod?: boolean;
  readonly waitSeconds?: Seconds;
  readonly waitUntil?: string;
  readonly timeoutSeconds?: Seconds;
  readonly onTimeout?: "fail" | "continue" | "stop";
  readonly forSeconds?: number;
  readonly always?: boolean;
  readonly onFailure?: "fail" | "continue";
  /** The position of the written step, if that has a list of devices. It is no key of the settings. */
  readonly list?: number;
}

/** The settings of one trigger. */
export interface Start extends Pick<DeviceMatch, "device"> {
  readonly id?: string;
  readonly when?: string;
  readonly change?: string;
  readonly from?: Value | readonly Value[];
  readonly to?: Value | readonly Value[];
  readonly gateway?: "starts";
  readonly goes?: "offline" | "online";
  readonly forSeconds?: Seconds;
  readonly event?: string;
  readonly equals?: Value;
  readonly at?: readonly string[];
  readonly everyMinutes?: number;
  readonly days?: readonly (typeof WEEKDAYS)[number][];
}

export interface Automation extends DeviceMatch, Omit<Start, "id"> {
  readonly name: string;
  readonly triggers?: readonly Start[];
  readonly onlyIf?: string;
  readonly steps: readonly Step[];
  readonly lateSeconds?: number;
  readonly whileRunning?: "skip" | "ignore" | "restart" | "queue";
  readonly cooldownSeconds?: number;
  readonly runsPerHour?: number;
  readonly maxAgeSeconds?: number;
  readonly severity?: Severity;
}

export type TriggerSettings = Omit<Automation, "name" | "steps">;

/** A trigger or a step as the settings have it. short-forms.ts makes one for each of its devices. */
export type Written<One> = Omit<One, "device"> & { readonly device?: string | readonly string[] };

export interface WrittenTriggers extends Omit<TriggerSettings, "triggers"> {
  readonly triggers?: readonly Written<Start>[];
}

export interface WrittenAutomation extends WrittenTriggers {
  readonly name: string;
  readonly steps: readonly Written<Step>[];
}

/** conditions/config.ts describes the keys of this type and the next two. */
interface Condition extends DeviceMatch {
  readonly name: string;
  readonly state: string;
  readonly while: string;
  readonly until?: string;
  readonly value?: Value;
  readonly maxAgeSeconds?: number;
}

export interface Follower extends Condition {
  readonly otherwise?: Value;
  readonly ifUnknown?: Value;
  readonly minOnSeconds?: number;
  readonly minOffSeconds?: number;
}

export interface Interlock extends Condition {
  readonly ifUnknown?: "engage" | "release" | "hold";
}

export interface AutomationSettings<One = WrittenAutomation> {
  readonly variables?: readonly Variable[];
  readonly outputs?: readonly Follower[];
  readonly interlocks?: readonly Interlock[];
  readonly computed?: readonly Computed[];
  readonly automations?: readonly One[];
}

export interface StepView {
  /** It leaves out arguments and payloads, because viewers can read it. */
  readonly summary: string;
  readonly state: (typeof STEP_STATES)[number];
  readonly endedMs?: number | undefined;
  readonly note?: string | undefined;
}

export interface RunView {
  readonly automation: string;
  /** It is empty if the automation belongs to no device. */
  readonly device: string;
  /** It counts the runs of this automation for this device. */
  readonly number: number;
  readonly startedMs: number;
  readonly cause: string;
  /** The inputs of the trigger and of `onlyIf` at the start. Null means unknown. */
  readonly values: Readonly<Record<string, Value | null>>;
  readonly outcome: (typeof OUTCOMES)[number];
  readonly reason?: string | undefined;
  readonly steps: readonly StepView[];
}

export interface AutomationView {
  readonly name: string;
  readonly trigger: string;
  readonly steps: readonly string[];
  readonly isPaused: boolean;
  /** It is false while no node watches the trigger, as just after a start. */
  readonly isArmed: boolean;
  readonly running: number;
  readonly problem?: string | undefined;
}

/** The value to which a later step sets a state back, and the longest time until then. */
export interface End {
  readonly state: string;
  readonly value: Value;
  readonly inMs: number;
  readonly isAlways: boolean;
}

/** What the arbiter needs to know about a step `set`. */
export interface StepDecision {
  readonly id: string;
  readonly by: string;
  /** When the step became due. */
  readonly atMs: number;
  /** The time until the step is too late, and whether its values stand even then. */
  readonly leftMs: number;
  readonly lasts: "always" | "if-off" | "never";
  readonly ends?: readonly End[];
  readonly setsBack?: readonly string[];
  /** No later step could be meant to undo it, so it may apply when a higher rank ends. */
  readonly isLast?: boolean;
  /** How long the run waits for the device's answer. */
  readonly answerMs?: number;
}

export interface ActionResult {
  /** Who has set another value during the timed decision that this step ends. */
  readonly interruptedBy?: string;
  readonly overruled?: Pick<DecisionView, "by" | "rank">;
}

/** What the node that owns a device is asked to do for a step. */
export interface Action {
  readonly device: string;
  readonly kind: "set" | "withdraw" | "retime" | "prolong" | "command" | "variables";
  readonly values: Values;
  readonly command?: string | undefined;
  readonly ticket?: CommandTicket | undefined;
  readonly decision?: StepDecision | undefined;
  readonly step?: VariableStep | undefined;
}

/** A change of the rules. A rule is named as in its decisions, such as "interlock leak" or "condition heating". */
export interface RuleChange {
  /** The rules that are removed or replaced. */
  readonly ended: string[];
  /** The rules that stay, but read a variable or a computed value that is edited. */
  readonly unsure: string[];
  /** The new entries, and the new forms of the replaced ones. */
  readonly interlocks: Interlock[];
  readonly outputs: Follower[];
}

export interface AutomationService {
  list(): Promise<readonly AutomationView[]>;
  /** Returns the running runs, and then the others, the newest first. */
  runs(name: string): Promise<readonly RunView[]>;
  pause(name: string, isPaused: boolean): Promise<void>;
  preview(trigger: WrittenTriggers, options?: ReadOptions): Promise<RulePreview>;
  /** Lists the states that the rules set, and on which devices. `by` is a text such as "automation night". */
  setters(): readonly { readonly by: string; readonly state: string; readonly match: DeviceMatch }[];
  /** Says in sentences what the change would switch now. Throws REQUEST_INVALID. */
  switching(change: RuleChange): readonly string[];
  ticket(device: string): CommandTicket;
  act(action: Action, by: string): Promise<ActionResult>;
}
