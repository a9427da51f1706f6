/** What the reconciler of each device shares with the others, and what it asks the rest of control. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { SiteTime } from "../site-time.ts";
import type { Book } from "./book.ts";
import type { DesiredStore } from "./desired-store.ts";
import type { MinimumTimes } from "./minimum-times.ts";
import type { PowerLoss } from "./power-loss.ts";
import type { ReportedSwitches } from "./switch-holds.ts";

/** A node stands in while it knows no owner of the device. It then only makes things safe. */
export type Role = "owner" | "stand-in" | "none";

export interface ReconcilerParts {
  readonly host: GatewayHost;
  readonly time: SiteTime;
  readonly book: Book;
  readonly store: DesiredStore;
  /** By this monotonic time after the start, a gateway has continued its runs. */
  readonly runsResumedMs: number;
  /** What each board has reported of its switches since its last hello. */
  readonly switches: ReadonlyMap<string, ReportedSwitches>;
  readonly powerLoss: Pick<PowerLoss, "mayHaveHit">;
  roleFor(device: string): Role;
  minimumsOf(device: string, state: string): MinimumTimes | undefined;
  /** Returns whether an interlock or a condition of the output has only values from a backup, or none. */
  isWaitingForInput(device: string, state: string): boolean;
  /** Returns whether the stored value of a state is in doubt. */
  isInDoubt(row: DeviceRow, state: string): boolean;
  /** Returns whether a desired value of an older version may be what an interrupted run has left. */
  isLeftOver(row: DeviceRow, state: string, value: Value): boolean;
}
