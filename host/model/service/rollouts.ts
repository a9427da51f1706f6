/** Firmware that a site keeps, and its way onto the devices in waves. */

import type { PreparedUpdate, ReleaseInfo, RunningImage } from "../../../protocols/manifest.ts";
import type { CrashFrame } from "./crashes.ts";
import type { PlanFinding, RolloutPlan } from "./rollout-plan.ts";

export interface KeptRelease extends ReleaseInfo {
  /** The beginning of the file's SHA-256. */
  readonly id: string;
  /** An app with large tables has this. It names the boards for which the release brings no firmware. */
  readonly needsLargeTablesOn?: readonly string[];
  /** It replaces the whole firmware of a C program or of an ESP32, so the crashes of that firmware count against it. */
  readonly bringsFirmware?: boolean;
  /** The builds of a C program whose symbols it has. */
  readonly programs?: readonly { readonly buildId: string; readonly version?: string | undefined }[];
}

/** Reads release files. A gateway is given these tools, because it may not block. All reject as `prepareUpdate` does. */
export interface ReleaseTools {
  read(file: Uint8Array): Promise<KeptRelease>;
  /** `revision` chooses the build of a release that has several. With `running`, the update is packed. */
  prepare(
    file: Uint8Array,
    board: string,
    revision?: string,
    running?: RunningImage,
  ): Promise<PreparedUpdate>;
  /** The first few of what `tardi inspect` finds between two releases: "now drives pin 7". */
  changes?(files: {
    readonly before: Uint8Array;
    readonly after: Uint8Array;
    /** Without it, the builds of each revision are compared. */
    readonly revision?: string | undefined;
  }): Promise<readonly string[]>;
  inspect?(file: Uint8Array, revision?: string): Promise<ReleaseInspection>;
  /** Returns the frames in the app's own source for each of these crashes. */
  crashFrames?(crashes: {
    readonly file: Uint8Array;
    readonly board: string;
    readonly revision?: string | undefined;
    /** With this, there are no frames unless the release's app has this CRC-32. */
    readonly imageCrc?: number | undefined;
    /** With this, the crashes are faults of that build of a C program. `detail` is the pc, and the one caller is the link register. */
    readonly buildId?: string | undefined;
    readonly places: readonly CrashPlace[];
  }): Promise<readonly (readonly CrashFrame[])[]>;
}

/** What a board has said about where its app crashed (protocols/crash-note.ts). The detail of a hang is 0. */
export interface CrashPlace {
  readonly detail: number;
  readonly callers: readonly number[];
  /** The file and the line, if the app has reported them itself. */
  readonly place?: string | undefined;
  readonly callerSite?: number | undefined;
}

/** The rollouts offer this as their service, because they keep the releases. */
export interface ReleaseSources {
  releases(): Promise<readonly KeptRelease[]>;
  /** Throws NOT_FOUND. */
  file(id: string): Promise<Uint8Array>;
  framesOf(
    release: KeptRelease,
    build: {
      readonly board: string;
      readonly revision?: string | undefined;
      readonly imageCrc?: number | undefined;
      readonly buildId?: string | undefined;
    },
    places: readonly CrashPlace[],
  ): Promise<readonly (readonly CrashFrame[])[]>;
}

/** What a release may touch: of `tardi inspect`, what a page shows. */
export interface ReleaseInspection {
  /** SVG. */
  readonly picture: string;
  readonly callbacks: readonly {
    readonly name: string;
    /** "drives pin 7". */
    readonly touches: readonly string[];
    /** The most, on a Pico; absent where no bound was found. */
    readonly stackBytes?: number;
    readonly cycles?: number;
  }[];
  /** What may act on what. */
  readonly flows: readonly { readonly from: readonly string[]; readonly to: string }[];
  /** Why answers are wider than usual. */
  readonly doubts: readonly string[];
}

export interface RolloutPolicy {
  /** Per cent of the devices that have it after each wave. The first is the canary; 100 follows the last. */
  readonly waves: readonly number[];
  /** How many devices have it after each wave. This takes the place of `waves`. */
  readonly waveSizes?: readonly number[];
  /** After each wave, and compared with as long a time before it. */
  readonly watchMs: number;
  /** A device that is away or holds the update off delays its wave for so long. */
  readonly patienceMs: number;
  readonly failuresMax: number;
  /** Its mean may change by so much. */
  readonly metric?: { readonly name: string; readonly percent: number };
  /** Nothing is sent outside of them: "02:00", "05:00", "Europe/Berlin". */
  readonly hours?: { readonly from: string; readonly to: string; readonly zone: string };
}

export const DEFAULT_POLICY: RolloutPolicy = {
  waves: [5, 10, 50],
  watchMs: 600_000,
  patienceMs: 3_600_000,
  failuresMax: 0,
};

export interface RolloutRequest extends Partial<RolloutPolicy> {
  readonly release: string;
  /** A device, or `tag:NAME`. */
  readonly target: string;
  /** Allows another app, a lower version, more capabilities and other pins. */
  readonly force?: boolean;
  /** Leaves out the devices for whose sake the whole request would be refused. */
  readonly skipUnfit?: boolean;
  /** The hardware revision of the devices that do not report one. */
  readonly revision?: string;
  /** Boards restart although their apps have called `holdUpdates()`. */
  readonly ignoreHolds?: boolean;
  /** The tag keeps the release once the rollout is done, so that new and returning devices catch up. */
  readonly keep?: boolean;
}

export const ROLLOUT_STATES = ["updating", "watching", "paused", "reverting", "done", "reverted"] as const;
export const ROLLOUT_ACTIONS = ["pause", "resume", "revert", "unkeep"] as const;
export type RolloutAction = (typeof ROLLOUT_ACTIONS)[number];
/** Only `resume` and `revert` take this. */
export type SteerOptions = Pick<RolloutRequest, "ignoreHolds">;

export const DEVICE_PHASES = [
  ...["untouched", "waiting", "held", "sending", "restarting", "trial"],
  ...["updated", "failed", "reverted", "refused", "skipped"],
] as const;
export type DevicePhase = (typeof DEVICE_PHASES)[number];

export interface RolloutView {
  readonly id: number;
  /** The name and version of the app. */
  readonly firmware: string;
  readonly target: string;
  readonly by: string;
  readonly startedMs: number;
  readonly state: (typeof ROLLOUT_STATES)[number];
  readonly sinceMs: number;
  readonly watchMs: number;
  /** It has paused by itself, because no device of its wave took the release. */
  readonly isStalled?: boolean;
  /** Why it was paused or reverted, or what it waits for. */
  readonly reason?: string | undefined;
  /**
   * How the release differs from the one that most of the devices run. It is absent if this gateway does not
   * have that release.
   */
  readonly comparison?: { readonly before: string; readonly changes: readonly string[] } | undefined;
  /** The index of the current wave, where 0 is the canary. */
  readonly wave: number;
  /** How many devices of each wave are in which phase. */
  readonly waves: readonly Partial<Record<DevicePhase, number>>[];
  /** The first 20 devices of each wave. */
  readonly waveDevices?: readonly (readonly string[])[];
  /** The first 20 devices for which the present step still waits. It is absent during the time of a watch. */
  readonly waitsFor?: readonly string[];
  /** The first few devices that have a problem. That includes those which the plan has left out. */
  /** The device whose failure has taken the rollout back. */
  readonly failedDevice?: string;
  readonly problems: readonly {
    readonly device: string;
    readonly problem: string;
    readonly isLeftOut?: boolean;
  }[];
  /** Which devices the plan has left out, and why. While the tag keeps the release, it describes the present. */
  readonly leftOut?: readonly PlanFinding[];
  readonly ignoresHolds?: boolean | undefined;
  /** New and returning devices of the tag get the release, once this rollout is done. */
  readonly isKept?: boolean | undefined;
  /** This rollout brings devices up to the kept one with that number, and becomes its last wave when it ends. */
  readonly catchesUp?: number;
  /** The index of the wave that has the devices which caught up later. */
  readonly lateWave?: number;
}

export interface FirmwareView {
  /** The releases and the rollouts are both listed newest first. */
  readonly releases: readonly (KeptRelease & { readonly devices: number })[];
  readonly rollouts: readonly RolloutView[];
  /** Counts the boards that take updates and still run what was flashed by cable. */
  readonly flashed?: readonly { readonly firmware: string; readonly devices: number }[];
}

export interface RolloutService {
  firmware(): Promise<FirmwareView>;
  /** Verifies its images for the site's boards first. */
  addRelease(file: Uint8Array): Promise<KeptRelease>;
  /** Rejects with NOT_FOUND, TIMED_OUT. */
  inspectRelease(id: string): Promise<ReleaseInspection>;
  /** Says what `startRollout` would do, and changes nothing. Rejects with REQUEST_INVALID, DEVICE_UNKNOWN. */
  planRollout(request: RolloutRequest): Promise<RolloutPlan>;
  /** Asked again while it is under way, it gives the same. Rejects with REQUEST_INVALID, DEVICE_UNKNOWN. */
  startRollout(request: RolloutRequest, by: string): Promise<RolloutView>;
  steerRollout(id: number, action: RolloutAction, by: string, options?: SteerOptions): Promise<RolloutView>;
}

export function isOpen({ state }: Pick<RolloutView, "state">): boolean {
  return state !== "done" && state !== "reverted";
}

/** Returns a sentence for each thing that makes a rollout differ from an ordinary one. */
export function remarksOf(rollout: RolloutView): readonly string[] {
  const { state, target, isKept, catchesUp, ignoresHolds, waitsFor = [] } = rollout;
  const when = state === "done" ? "" : " once the rollout is done";
  return [
    ...(waitsFor.length > 0 ? [`It waits for ${waitsFor.join(", ")}.`] : []),
    ...(isKept ? [`New and returning devices of ${target} get this release${when}.`] : []),
    ...(catchesUp === undefined ? [] : [`These devices catch up with rollout ${catchesUp}.`]),
    ...(ignoresHolds && isOpen(rollout) ? ["Apps cannot postpone the restart."] : []),
  ];
}

/** A heading, which each change continues. */
export function comparisonTitle({ firmware, comparison }: RolloutView): string | undefined {
  if (comparison === undefined) return undefined;
  const { before, changes } = comparison;
  return changes.length === 0
    ? `${firmware} uses the same pins and resources as ${before}.`
    : `Compared with ${before}, ${firmware}`;
}

export function waveName(wave: number, { lateWave }: Pick<RolloutView, "lateWave"> = {}): string {
  if (wave === lateWave) return "Caught up";
  return wave === 0 ? "Canary" : `Wave ${wave + 1}`;
}
