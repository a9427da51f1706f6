/** The reconciler has a part for each device with decisions, and knows what this node may do for it. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Shadow } from "../../../../protocols/messages.generated.ts";
import { RESTORED_MARK } from "../../../model/ports.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import { isMergeDue, isVersionAmbiguous } from "../../data/state/desired-replica.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { SiteTime } from "../site-time.ts";
import { Book } from "./book.ts";
import { afterRestore } from "./caution.ts";
import { DesiredStore } from "./desired-store.ts";
import { DeviceReconciler } from "./device-reconciler.ts";
import type { ReconcilerParts, Role } from "./reconciler-parts.ts";
import { type ReportedSwitches, switchesIn } from "./switch-holds.ts";

/** An election or a handover is over sooner. */
const OWNERLESS_MS = 9000;
/** The coordinator rests for five seconds, and the first tick comes after ten. */
const RESUME_MS = 9000;
/** A copy that is older than this may have lain on a disk for any time. */
const LIVE_COPY_MS = 10_000;
const CHANGES: ReadonlySet<Applied["type"]> = new Set(["outputs", "desired", "replica", "hello", "edited"]);

export class Reconciler implements ReconcilerParts {
  readonly host: GatewayHost;
  readonly time: SiteTime;
  readonly book: Book;
  readonly store: DesiredStore;
  readonly runsResumedMs: number;
  readonly powerLoss: ReconcilerParts["powerLoss"];
  readonly devices = new Map<string, DeviceReconciler>();
  readonly switches = new Map<string, ReportedSwitches>();
  /** The data folder was restored from a backup just before this start. */
  wasRestored = false;
  isLeftOver: ReconcilerParts["isLeftOver"] = () => false;
  isWaitingForInput: ReconcilerParts["isWaitingForInput"] = () => false;
  isInDoubt: ReconcilerParts["isInDoubt"] = () => false;
  minimumsOf: ReconcilerParts["minimumsOf"] = () => undefined;
  /** Since when this node has had no lease, by the monotonic clock. */
  #cutOffMs: number | undefined;

  constructor(host: GatewayHost, powerLoss: ReconcilerParts["powerLoss"]) {
    this.powerLoss = powerLoss;
    this.host = host;
    this.runsResumedMs = host.clock.monotonicMs() + RESUME_MS;
    this.time = new SiteTime(host);
    this.book = new Book(host);
    this.store = new DesiredStore(host);
  }

  /** This node has been without a lease for longer than a failover takes. */
  get isCutOff(): boolean {
    return (
      this.#cutOffMs !== undefined &&
      this.host.clock.monotonicMs() - this.#cutOffMs >= OWNERLESS_MS &&
      this.#lacksLease()
    );
  }

  roleFor(device: string): Role {
    return this.host.ownership.serves(device) ? "owner" : this.isCutOff ? "stand-in" : "none";
  }

  /** Throws DEVICE_UNKNOWN. */
  rowOf(device: string): DeviceRow {
    const row = this.host.row(device);
    if (row !== undefined) return row;
    throw new TardigradeError("DEVICE_UNKNOWN", `No device "${device}" has connected to this gateway.`, {
      context: { component: "shadows", device },
    });
  }

  /** Throws DEVICE_UNKNOWN. */
  open(device: string): DeviceReconciler {
    this.rowOf(device);
    const known = this.devices.get(device) ?? new DeviceReconciler(device, this);
    this.devices.set(device, known);
    return known;
  }

  /** Returns undefined for a device that nobody has ever set or held. */
  find(device: string): DeviceReconciler | undefined {
    const row = this.host.row(device);
    const isHeld = [...(this.switches.get(device)?.values() ?? [])].some(
      ({ heldAt }) => heldAt !== undefined,
    );
    return row !== undefined && (isHeld || row.outputs !== undefined || row.desired.version > 0)
      ? this.open(device)
      : this.devices.get(device);
  }

  /** Works like find(), for the devices that this node may send to. */
  driven(device: string): DeviceReconciler | undefined {
    const found = this.find(device);
    if (found === undefined || this.roleFor(device) !== "none") return found;
    found.lostSight();
    return undefined;
  }

  takeBoardReport(device: string, report: Shadow): void {
    const switches = switchesIn(report);
    if (switches.size > 0) this.switches.set(device, switches);
    else this.switches.delete(device);
    this.driven(device)?.takeBoardReport(report);
  }

  applied(applied: readonly Applied[], isOwn: boolean): void {
    const { copies } = this.host;
    for (const one of applied) {
      if (one.type === "reported" && one.row.model !== undefined) this.driven(one.row.id)?.takeStoredReport();
      if (!CHANGES.has(one.type) || (isOwn && one.type === "outputs")) continue;
      const device = this.find(one.row.id);
      if (one.type === "outputs" && !copies?.isCatchingUp)
        for (const [state, { decisions }] of Object.entries(one.outputs))
          for (const decision of decisions)
            if (this.time.ageOf(decision.atMs) < LIVE_COPY_MS) device?.witness(state, decision);
      device?.passSoon();
    }
  }

  /** Distrusts the decisions and values of a data folder that has just been restored. Other nodes would know better. */
  async noticeRestore(distrust: (row: DeviceRow) => void): Promise<void> {
    const { disk, projection, appender, copies, log } = this.host;
    if (!(await disk.list(".")).includes(RESTORED_MARK)) return;
    this.wasRestored = true;
    let offset = -1;
    for (const row of copies?.peers.length ? [] : projection.rows.values()) {
      const { id, outputs = {} } = row;
      distrust(row);
      for (const state of Object.keys(outputs)) this.book.change(id, state, afterRestore);
      offset = Math.max(offset, this.book.write(id) ?? log.end);
    }
    // A mark that stays only repeats this at the next start.
    appender
      .durable(offset)
      .then(() => disk.remove(RESTORED_MARK))
      .catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  passAll(): void {
    for (const id of this.host.projection.rows.keys()) this.find(id)?.passSoon();
  }

  tick(): void {
    this.#cutOffMs = this.#lacksLease() ? (this.#cutOffMs ?? this.host.clock.monotonicMs()) : undefined;
    const { isCutOff } = this;
    for (const device of this.devices.values()) {
      // A merge can become due without a record, such as when this node has caught up or hears all others again.
      const isMerging = isMergeDue(device.row) || isVersionAmbiguous(device.row);
      if (!device.isIdle || isCutOff || isMerging) device.pass();
    }
    this.book.tick();
  }

  close(): void {
    for (const device of this.devices.values()) device.close();
    this.book.flush();
  }

  /** A node that sheds its devices has given up its lease because another node can take them. */
  #lacksLease(): boolean {
    const { ownership, storing } = this.host;
    return ownership.isShared && ownership.owner("bridge") === undefined && !storing.isShedding;
  }
}
