/** What a plan knows of one device, and the notes that its checks make. */
import type { DeviceSummary } from "../../../../model/service/devices.ts";
import type { PlanFinding } from "../../../../model/service/rollout-plan.ts";
import type { KeptRelease } from "../../../../model/service/rollouts.ts";
import type { ShadowView } from "../../../../model/service/shadows.ts";

type Identity = "id" | "board" | "app" | "version";
type Known =
  "firmware" | "takesLargeTables" | "revision" | "checksSavedValues" | "programCalls" | "stopped" | "state";
type Reported = "reported" | "states" | "forms" | "totals";

/** A fleet server knows less of a device than its site does, so nearly everything is optional. */
export type Unit = Pick<DeviceSummary, Identity> & {
  readonly [Key in Known | Reported]?: DeviceSummary[Key] | undefined;
} & {
  readonly pins?: readonly { readonly pin: number; readonly mode: number }[] | undefined;
  readonly desired?: ShadowView["desired"] | undefined;
  readonly tables?: ShadowView["tables"] | undefined;
  /** The gateway's rules that set one of its values, such as "the automation night". */
  readonly rules?: readonly { readonly by: string; readonly state: string }[];
};

/** A finding about one device. Equal texts are grouped, so what differs between devices belongs into `detail`. */
export interface Note {
  readonly kind: PlanFinding["kind"];
  readonly text: string;
  readonly detail?: string | undefined;
}

export function leftOut(text: string, detail?: string): Note {
  return { kind: "left-out", text, detail };
}

export function change(text: string, detail?: string): Note {
  return { kind: "change", text, detail };
}

export function unchecked(text: string, detail?: string): Note {
  return { kind: "unchecked", text, detail };
}

export function runs(
  { app, firmware }: Pick<Unit, "app" | "firmware">,
  { name, sequence }: KeptRelease,
): boolean {
  return app === name && firmware?.sequence === sequence;
}
