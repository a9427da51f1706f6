/**
 * Which devices this gateway serves. Alone it serves all; where several gateways share a site's broker, each
 * serves what its share gives it (host/cluster/ownership), and what hangs at its own ports.
 *
 * A node commands and configures only the devices that it serves: it ignores `/set` and `/get` of the others,
 * and refuses commands for them. Storing their readings needs no ownership (storing/storing.ts). A node
 * speaks for the whole site on `bridge/...` while it serves the name "bridge", which no device has.
 *
 * Letting go: what was accepted is on disk and acknowledged first, so that the next gateway is not sent it
 * again; for DRAIN_MS at most, since a gateway whose disk hangs is one that should let go.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { Ingest } from "../ingest/ingest.ts";
import type { PresenceBoard } from "../presence/presence.ts";

/** Decides. Asked for each message, so it answers at once. */
export interface DeviceShare {
  serves(device: string): boolean;
  /** The gateway that serves it or will; undefined where none is known. */
  owner(device: string): string | undefined;
  /** The other gateway that alone can reach it; absent where none has such devices. */
  holder?(device: string): string | undefined;
  state(): ShareState;
  /** Devices may have come. */
  onGained(listener: () => void): Dispose;
  /** Lets go of all. */
  close(): Promise<{
    /** No other gateway shares the site. */
    readonly isLast: boolean;
  }>;
}

export interface ShareState {
  /** This one. */
  readonly gateway: string;
  /** All that share the site. */
  readonly gateways: readonly string[];
  /** False during a handover, and while nothing is known. */
  readonly isSettled: boolean;
}

/** What a share has to know of the gateway. */
export interface ShareHost {
  /** Devices that are served now, or were. */
  readonly devices: () => Iterable<string>;
  /** Those that only this gateway can reach. */
  readonly local: () => Iterable<string>;
  /** They are served no more. Resolves when all is done for them. */
  readonly release: (devices: readonly string[]) => Promise<void>;
}

export type OpenShare = (host: ShareHost) => DeviceShare;

export interface OwnershipParts {
  readonly clock: Clock;
  readonly ingest: Pick<Ingest, "sessions" | "release" | "askHellos">;
  readonly presence: Pick<PresenceBoard, "leave">;
  readonly proxies: {
    /** What it heard of the device goes to the log now. */
    flush(device: string): void;
    /** Returns false if the device's adapter still has readings to store, and so keeps its session. */
    release(device: string): boolean;
  };
  /** Whether the device has a session here that this node opened as its owner. */
  readonly wasServed: (device: string) => boolean;
  readonly onGained: () => void;
  /** Resolves when this gateway knows what the others have stored; absent where they copy nothing. */
  readonly level?: () => Promise<void>;
  /** Another gateway serves the device: what waits for it ends with the error. */
  readonly onHandedOver: (device: string, error: TardigradeError) => void;
}

/** The name under which one gateway speaks for the site. */
const SPOKESMAN = "bridge";
export const DRAIN_MS = 2_000;
const LOOK_MS = 10;

export class OwnershipGate {
  readonly #local = new Set<string>();
  #share: DeviceShare | undefined;
  #parts: OwnershipParts | undefined;
  #openShare: OpenShare | undefined;
  /** Resolves when the share that was paused has closed. */
  #paused: Promise<unknown> | undefined;
  #isLast = true;
  /** Knows what the others have stored; until then it goes on with those that it serves. */
  #isLevel = true;
  #gains = 0;
  #gainedMs = Number.NEGATIVE_INFINITY;

  /** At a port of this machine: nobody else can serve it. */
  keepLocal(device: string): void {
    this.#local.add(device);
  }

  open(openShare: OpenShare | undefined, parts: OwnershipParts): void {
    if (openShare === undefined) return;
    this.#parts = parts;
    this.#openShare = openShare;
    this.#isLast = false;
    this.#join(openShare, parts);
  }

  /** Gives up all devices and the lease, until resume(). */
  pause(): Promise<unknown> {
    const share = this.#share;
    if (share === undefined || this.#paused !== undefined) return this.#paused ?? Promise.resolve();
    // Closing asks which devices are served, so it begins first.
    this.#paused = share.close().catch(ignoring(OUTAGES, DISK_FAILURES));
    this.#share = pausedShare(share.state().gateway);
    return this.#paused;
  }

  resume(): void {
    const [paused, openShare, parts] = [this.#paused, this.#openShare, this.#parts];
    void paused?.then(() => {
      if (this.#paused !== paused || this.#openShare === undefined) return;
      this.#paused = undefined;
      this.#join(openShare as OpenShare, parts as OwnershipParts);
    });
  }

  #join(openShare: OpenShare, parts: OwnershipParts): void {
    const share = openShare({
      devices: () => parts.ingest.sessions.keys(),
      local: () => this.#local,
      release: (devices) => this.#release(devices.filter((device) => !this.#local.has(device))),
    });
    this.#share = share;
    this.#isLevel = parts.level === undefined;
    const gained = (): void => {
      this.#isLevel = true;
      this.#gainedMs = parts.clock.monotonicMs();
      parts.ingest.askHellos((device) => this.serves(device));
      parts.onGained();
    };
    share.onGained(() => {
      if (parts.level === undefined) return gained();
      this.#isLevel = false;
      this.#gains += 1;
      const gain = this.#gains;
      // It never rejects. A later one brings what this one does.
      parts.level().then(() => (gain === this.#gains ? gained() : undefined));
    });
  }

  /** This node knows what the others have stored, so it serves all devices that it owns. */
  get isCaughtUp(): boolean {
    return this.#isLevel;
  }
  /** When this node last began to serve further devices, by the monotonic clock. */
  get gainedMs(): number {
    return this.#gainedMs;
  }
  get isShared(): boolean {
    return this.#share !== undefined;
  }
  /** Whether it speaks for the site on bridge/... */
  get isSpokesman(): boolean {
    return this.serves(SPOKESMAN);
  }
  /** Alone, or the last that closed. */
  get isLast(): boolean {
    return this.#isLast;
  }

  serves(device: string): boolean {
    if (this.#share === undefined || this.#local.has(device)) return true;
    return this.#share.serves(device) && (this.#isLevel || device === SPOKESMAN || this.#isServed(device));
  }

  #isServed(device: string): boolean {
    return this.#parts?.wasServed(device) === true;
  }

  /** Returns the node that serves the device or will, this one included; undefined without a lease. */
  owner(device: string): string | undefined {
    return this.#share?.owner(device);
  }

  /** Throws DEVICE_ELSEWHERE. */
  mustServe(device: string): void {
    if (!this.serves(device)) throw elsewhere(device, this.#otherOwner(device));
  }

  /** A node that is still catching up owns the device already, and must not send the caller to itself. */
  #otherOwner(device: string): string | undefined {
    const owner = this.owner(device);
    return owner === this.state()?.gateway ? undefined : owner;
  }

  /** The gateway that serves it, where it is another. */
  servedBy(device: string): string | undefined {
    return this.serves(device) ? undefined : this.#share?.owner(device);
  }

  /** The gateway at whose port it hangs, where several share the site. */
  hangsAt(device: string): string | undefined {
    return this.#local.has(device) ? this.#share?.state().gateway : this.#share?.holder?.(device);
  }

  state(): ShareState | undefined {
    return this.#share?.state();
  }

  async close(): Promise<void> {
    this.#openShare = undefined;
    await this.#paused;
    const closed = await this.#share?.close();
    if (closed !== undefined) this.#isLast = closed.isLast;
  }

  async #release(devices: readonly string[]): Promise<void> {
    const { clock, ingest, presence, proxies, onHandedOver } = this.#parts as OwnershipParts;
    for (const device of devices) {
      proxies.flush(device);
      presence.leave(device);
      onHandedOver(device, elsewhere(device, this.#share?.owner(device)));
    }
    const untilMs = clock.monotonicMs() + DRAIN_MS;
    const isPending = (device: string): boolean => (ingest.sessions.get(device)?.pendingCount ?? 0) > 0;
    while (devices.some(isPending) && clock.monotonicMs() < untilMs)
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
    for (const device of devices) if (proxies.release(device)) ingest.release(device);
  }
}

function pausedShare(gateway: string): DeviceShare {
  return {
    serves: () => false,
    owner: () => undefined,
    state: () => ({ gateway, gateways: [], isSettled: false }),
    onGained: () => () => undefined,
    close: async () => ({ isLast: false }),
  };
}

function elsewhere(device: string, owner: string | undefined): TardigradeError {
  const message =
    owner === undefined
      ? `No gateway owns ${device} at the moment; try again soon.`
      : `${device} is owned by gateway "${owner}"; send the request to that gateway.`;
  return new TardigradeError("DEVICE_ELSEWHERE", message, {
    context: { component: "ownership", device, ...(owner === undefined ? {} : { gateway: owner }) },
  });
}
