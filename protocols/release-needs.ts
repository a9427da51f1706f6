/**
 * What a release needs of the unit that it goes to. The build finds it by running the app's setup(), the release
 * carries it under its signature, and a gateway holds it against each unit before a rollout begins.
 */
import type { FormField } from "./app-data.ts";
import type { HostEntry } from "./host-contract.ts";
import type { Value } from "./messages.generated.ts";

/** A value that the app keeps in flash. */
export interface SavedDeclaration {
  readonly name: string;
  /** A total is a number of `stored()`. A calibration is a record with the measured values of its two references. */
  readonly kind: "setting" | "total" | "calibration";
  readonly type: "boolean" | "number" | "string" | "list" | "record";
  /** Lists and records have none here. */
  readonly initial?: Value;
  readonly unit?: string;
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly string[];
  /** The columns of a list or a record. */
  readonly fields?: readonly (FormField & { readonly wasUnit?: string })[];
  /** The actual values of a calibration's two points. */
  readonly references?: readonly number[];
  /** In releases of 0.7.0 and before, the setting "dayFrom" can be saved as a field of the group "day". */
  readonly group?: string;
  /** A group of boards shares it, so it is never converted or migrated. */
  readonly isShared?: boolean;
  /** The app judges the value with a function of its own, which only the board can run. */
  readonly hasCheck?: boolean;
  /** The name under which earlier versions have saved the value. */
  readonly wasNamed?: string;
  /** The unit and the references of a value from an app that did not save them, as those of 0.6.0 and before. */
  readonly wasUnit?: string;
  readonly wasReferences?: readonly number[];
  /** The app has a function that migrates a saved value which does not fit. Only the board can run it. */
  readonly migrates?: boolean;
}

export const PIN_USES = ["input", "output", "pwm", "analog", "bus"] as const;

export interface PinUse {
  /** An analogue input has the number of its channel. */
  readonly pin: number;
  readonly use: (typeof PIN_USES)[number];
}

/** What one build of a release needs. */
export interface BuildNeeds {
  /** The hardware revision that it is for. An app without revisions has a single build, which names none. */
  readonly revision?: string;
  readonly pins: readonly PinUse[];
  readonly saved: readonly SavedDeclaration[];
  /**
   * The numbers of `stored()` that the app only reads, to take them over. Releases of 0.7.0 and before lack this, and
   * read one for each setting that is a number or a boolean.
   */
  readonly readsStored?: readonly string[];
  /** What it expects of a C program. Apps in AssemblyScript and releases of 0.7.0 and before do not say it. */
  readonly host?: readonly HostEntry[];
  /** What the app passes to `new Group()`, if it is for a group of boards. */
  readonly group?: { readonly name: string; readonly size: number };
  /**
   * The app saves units and references beside its values, converts them, and fails its trial if a value does not fit.
   * Apps in AssemblyScript do not, and neither do some in older releases. Their `saved` has less detail.
   */
  readonly checksSavedValues: boolean;
}

/** Returns the name of the setting that a record with `wasNamed` takes a field from, such as "dayFrom". */
export function formerSettingOf(wasNamed: string, field: string): string {
  return wasNamed + field.replace(/^[a-z]/, (first) => first.toUpperCase());
}
