/**
 * Where brokers are linked, the node that a device is connected to stores its states together with its
 * readings, so that no rule sees one without the other. The device's owner hears the same messages, and
 * checks a moment later that they were stored. It stores them itself if they were not.
 *
 * The owner hears each message a little late. So it writes only while the states are at rest, or it could
 * undo a newer message. That also applies when it has to report a new version of the desired values.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { ProxyHost, ProxyPort } from "../links/proxy-port.ts";

/** Another node's record arrives well within this time. */
const LOOK_MS = 1000;
/** The owner waits for so many looks at most, if it has something to write and the states never rest. */
const BUSY_LOOKS_MAX = 3;

export interface CheckedDevice {
  readonly id: string;
  readonly port: Pick<ProxyPort, "reportedVersion" | "forgetReport">;
  readonly states: Readonly<Record<string, Value>>;
  storeStates(): void;
}

export class StoredStates {
  /**
   * The stored states have shown what this node heard last. From then on they are the better source, because
   * this node may miss the device's next messages in a partition.
   */
  isSettled = true;
  readonly #host: ProxyHost;
  readonly #device: CheckedDevice;
  #stopAlarm: Dispose | undefined;
  /** A state has changed since the last look, so its record may still be on its way. */
  #isBusy = false;
  #isWanted = false;
  #hasWritten = false;
  #dueLooks = 0;
  #storedMs: number | undefined;

  constructor(host: ProxyHost, device: CheckedDevice) {
    this.#host = host;
    this.#device = device;
  }

  changed(): void {
    this.isSettled = false;
    this.#hasWritten = false;
    this.#isBusy = this.#stopAlarm !== undefined;
    this.#lookLater();
  }

  /** Makes the owner write the states even if they are stored already. */
  repeat(): void {
    this.#isWanted = true;
    this.isSettled = false;
    this.#hasWritten = false;
    this.#lookLater();
  }

  /** Leaves the states to the other nodes. */
  settle(): void {
    this.isSettled = true;
    this.#isWanted = false;
    this.#dueLooks = 0;
    this.#stopAlarm?.();
    this.#stopAlarm = undefined;
    this.#device.port.forgetReport?.();
  }

  #lookLater(): void {
    this.#stopAlarm ??= this.#host.clock.alarm(LOOK_MS, () => this.#look(), { background: true });
  }

  #look(): void {
    const { id, port, states } = this.#device;
    const known = this.#host.known(id);
    const isOwner = this.#host.serves(id);
    const wasBusy = this.#isBusy;
    // The other node may have stored the states before it learned of the owner's last version.
    const isDue = isOwner && (this.#isWanted || known?.reportedVersion !== port.reportedVersion);
    this.#dueLooks = isDue || known?.reportedMs === this.#storedMs ? this.#dueLooks + 1 : 0;
    this.#storedMs = known?.reportedMs;
    this.#stopAlarm = undefined;
    this.#isBusy = false;
    if (wasBusy && this.#dueLooks < BUSY_LOOKS_MAX) return this.#lookLater();
    const isStored = Object.entries(states).every(([name, value]) => known?.reported?.[name] === value);
    if (isStored && !isDue && !wasBusy) return this.settle();
    if (isOwner && !this.#hasWritten) this.#write();
    else if (wasBusy) this.#lookLater();
  }

  #write(): void {
    this.#device.storeStates();
    this.#isWanted = false;
    this.#hasWritten = true;
    this.#dueLooks = 0;
    this.#lookLater();
  }
}
