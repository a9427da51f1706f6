/**
 * The gateway's proxied devices: what its sources (Firmata, plain MQTT) get of it, and one ProxyDevice for
 * each device.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import { checkDeviceId } from "../../../../protocols/topic.ts";
import type { Disk, Dispose } from "../../../io/seams.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import type { Ownership, PresenceSink, VirtualPort } from "../../../model/ports.ts";
import type { InspectedMessage, UnmatchedTopic } from "../../../model/service/raw-messages.ts";
import { nextAdapterBoot } from "../../data/ingest/adapter-boots.ts";
import type { Ingest } from "../../data/ingest/ingest.ts";
import type { LogAppender } from "../../data/ingest/log-appender.ts";
import type { Projection } from "../../data/state/projection.ts";
import type { Storing } from "../../data/storing/storing.ts";
import { Descriptions } from "./descriptions.ts";
import type { DeviceLinks } from "./device-links.ts";
import { ProxyDevice } from "./proxy-device.ts";
import type {
  KnownDevice,
  Observation,
  ProxyHandlers,
  ProxyHost,
  ProxySource,
  Write,
  WriteOutcome,
} from "./proxy-port.ts";
import { Receipts } from "./receipts.ts";
import { UnstoredReadings } from "./unstored-readings.ts";

/** At the gateway's end the log gets so long for what its devices said last. */
const END_MS = 2000;
const LOOK_MS = 5;
/** A sender of states is told to try again if their adapter has no welcome by then. */
const WELCOME_MS = 30_000;
const TOO_FAST =
  "Readings arrived faster than the disk could store them, and the sender does not wait for " +
  "acknowledgements. Check the disk, or publish with QoS 1.";

/** The parts of a device's row that adapters need. */
interface StoredDevice {
  readonly id: string;
  readonly app: string;
  readonly version: string;
  readonly label?: string;
  readonly model?: DeviceModel;
  readonly isRemoved?: boolean;
  readonly helloBoot: number;
  readonly numbers: readonly { readonly boot: number }[];
  readonly boots: readonly { readonly boot: number }[];
  readonly values: NonNullable<KnownDevice["values"]>;
  readonly reported: { readonly version: number; readonly entries: NonNullable<KnownDevice["reported"]> };
}

type Passed = "site" | "broker" | "clock" | "random" | "monitor" | "supervisor" | "meter" | "logger";

export interface ProxiesOptions extends Pick<ProxyHost, Passed | "discards" | "history" | "time"> {
  readonly disk: Disk;
  readonly links: DeviceLinks;
  readonly ingest: Ingest;
  readonly presence: PresenceSink;
  readonly ownership: Ownership;
  readonly storing: Storing;
  /** This node's part of every boot number that it gives (ingest/adapter-boots.ts). */
  readonly slot: () => number;
  /** Returns the limit. It grows with a site, because all devices may connect to one of its nodes. */
  readonly devicesMax: () => number;
  /** What is known of the device. */
  readonly row: (device: string) => StoredDevice | undefined;
  /** Returns when the device's reported states were stored. */
  readonly reportedMs: (device: string) => number | undefined;
  readonly rows: ReadonlyMap<string, StoredDevice>;
  readonly projection: Pick<Projection, "state" | "receipts" | "onDescriptionCopied">;
  readonly appender: Pick<LogAppender, "append" | "accepts" | "durable" | "lastOwnOffset" | "log" | "syncs">;
  readonly isReadAtOnce: (device: string) => boolean;
  readonly onMeasured: (device: string, metric: string, value: number, timeMs: number) => void;
  readonly onHeardWhole?: () => void;
  readonly onCutOff: (device: string, unansweredMs?: number) => void;
  readonly onObserved: (device: string, observation: Observation) => void;
  readonly onError: (error: unknown) => void;
}

interface Adapter {
  readonly device: ProxyDevice;
  readonly handlers: ProxyHandlers;
  /** This node owned the device when the adapter last greeted; otherwise the adapter only stores readings. */
  isOwned: boolean;
}

export class Proxies {
  readonly #options: ProxiesOptions;
  /** The names of all metrics when the first long name was wanted. */
  #formerNames: ReadonlySet<string> | undefined;
  #sources: readonly ProxySource[] = [];
  readonly #devices = new Map<string, Adapter>();
  readonly #receipts: Receipts;
  readonly #descriptions: Descriptions;
  #unstored: UnstoredReadings | undefined;
  #stopWatching: Dispose | undefined;

  constructor(options: ProxiesOptions) {
    this.#options = options;
    this.#receipts = new Receipts(options);
    this.#descriptions = new Descriptions(options);
  }

  async listen(sources: readonly ProxySource[]): Promise<void> {
    this.#sources = sources;
    this.#receipts.open();
    if (sources.length > 0) await this.#watchUnstored().catch(this.#options.onError);
    for (const source of sources) await source.listen?.(this.#host());
  }

  async open(): Promise<void> {
    for (const source of this.#sources) await source.open(this.#host());
  }

  /** Adds a device that a feature speaks for. */
  addVirtual(id: string, onReleased: () => void): VirtualPort {
    const onCommand = () => Promise.reject(new TardigradeError("COMMAND_UNKNOWN", `${id} has no commands.`));
    const port = this.#host().device(id, { onCommand, onReleased });
    port.hasLastWill();
    return port;
  }

  /** Some reading is not on the disk yet. */
  get isBehind(): boolean {
    return [...this.#devices.values()].some(({ device }) => device.isBehind);
  }

  inspect(id: string): readonly InspectedMessage[] {
    return this.#sources.flatMap((source) => source.inspect?.(id) ?? []);
  }

  ask(id: string, states: readonly string[]): void {
    for (const source of this.#sources) source.ask?.(id, states);
  }

  unmatched(): readonly UnmatchedTopic[] {
    return this.#sources.flatMap((source) => source.unmatched?.() ?? []);
  }

  write(id: string, write: Write): Promise<WriteOutcome> | undefined {
    return this.#devices.get(id)?.device.write(write);
  }

  isOwned(id: string): boolean {
    return this.#devices.get(id)?.isOwned === true;
  }

  /** Adapters of devices that this node owns now greet again, which makes it send what is desired of them. */
  gained(): void {
    for (const [id, adapter] of this.#devices) {
      if (adapter.isOwned || !this.#options.ownership.serves(id)) continue;
      adapter.isOwned = true;
      adapter.device.send({ kind: "helloRequest", code: 0 });
    }
  }

  /** Disconnects the senders that wait for this node's disk, so that they send to another node. */
  shed(): void {
    const error = new TardigradeError("DISK_FULL", "This node's disk is full.");
    for (const { device } of this.#devices.values()) device.refuseWaiting(error);
  }

  async close(): Promise<void> {
    for (const source of this.#sources) {
      try {
        await source.close();
      } catch (error) {
        this.#options.onError(error);
      }
    }
    this.#descriptions.close();
    await this.#stored();
    await this.#receipts.close();
    const unstored = this.#unstored;
    this.#unstored = undefined;
    this.#stopWatching?.();
    await unstored?.close().catch(this.#options.onError);
  }

  async #watchUnstored(): Promise<void> {
    const { appender, storing } = this.#options;
    this.#unstored = new UnstoredReadings({
      ...this.#options,
      isFull: () => storing.isFull,
      count: () =>
        [...this.#devices]
          .map(([id, { device }]) => [id, device.unstoredCount] as const)
          .filter(([, count]) => count > 0),
    });
    this.#stopWatching = appender.log.onState(() => this.#unstored?.look());
    await this.#unstored.open();
  }

  /** What the devices have said is on the disk, or the disk has had its time. */
  async #stored(): Promise<void> {
    const { clock } = this.#options;
    const endMs = clock.monotonicMs() + END_MS;
    for (const { device } of this.#devices.values()) device.flush();
    while (this.isBehind && clock.monotonicMs() < endMs)
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
  }

  /** Reports of states have no acknowledgement, so this waits for the end of the log. Throws QUEUE_FULL. */
  async #statesStored(id: string): Promise<void> {
    const { appender, clock, ingest } = this.#options;
    const endMs = clock.monotonicMs() + WELCOME_MS;
    let wasWelcome = false;
    while (appender.accepts && (wasWelcome || clock.monotonicMs() < endMs)) {
      const session = ingest.sessions.get(id);
      const isWelcome = session !== undefined && (!session.open || session.greeting === undefined);
      await appender.durable(appender.lastOwnOffset);
      // An adapter with a new description reports only in the turn after its welcome.
      if (wasWelcome && isWelcome) return;
      wasWelcome = isWelcome;
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
    }
    throw new TardigradeError("QUEUE_FULL", "The gateway cannot write its log fast enough. Try again soon.");
  }

  /** What it heard of the device goes to the log now. */
  flush(id: string): void {
    this.#devices.get(id)?.device.flush();
  }

  /** Another node owns the device from now on. Returns false if its adapter stays, to store what it holds. */
  release(id: string): boolean {
    const proxied = this.#devices.get(id);
    if (proxied === undefined) return true;
    proxied.isOwned = false;
    if (proxied.device.isBehind) return false;
    this.#devices.delete(id);
    this.#options.links.remove(id);
    proxied.handlers.onReleased?.();
    return true;
  }

  /** Every node of a site hears that a device is gone, and its owner records that. */
  #remove(id: string): void {
    const { row, ownership, appender } = this.#options;
    const isListed = row(id)?.isRemoved !== true && (row(id) !== undefined || this.#devices.has(id));
    if (!isListed || !ownership.serves(id)) return;
    this.flush(id);
    appender.append({ type: "edit", edit: { isRemoved: true } }, { device: id });
  }

  /** Throws DEVICE_LIMIT. */
  #mustHaveRoom(id: string): void {
    const { ingest, ownership, devicesMax } = this.#options;
    // Boards count as well where the gateway runs alone.
    const isNew = !ownership.isShared && !ingest.sessions.has(id);
    const count = Math.max(this.#devices.size, isNew ? ingest.sessions.size : 0);
    if (count >= devicesMax())
      throw new TardigradeError(
        "DEVICE_LIMIT",
        `The gateway has reached its limit of ${count} devices. Raise limits.devices to accept more.`,
        { context: { component: "proxy", device: id } },
      );
  }

  #nextBoot(id: string): number {
    const { row, ingest, slot, clock, random } = this.#options;
    const { helloBoot = 0, boots = [], numbers = [] } = row(id) ?? {};
    const known = [...boots, ...numbers].map(({ boot }) => boot);
    const highest = Math.max(helloBoot, ingest.sessions.get(id)?.helloBoot ?? 0, ...known);
    return nextAdapterBoot(highest, { slot: slot(), wallMs: clock.wallMs(), random });
  }

  /** A name that any device has stays in use, because rules and cards for a tag need the same name on each. */
  #needsHashedName(name: string, isAlias = false): boolean {
    const { rows } = this.#options;
    if (isAlias) return false;
    this.#formerNames ??= new Set([...rows.values()].flatMap(({ values }) => Object.keys(values)));
    return this.#formerNames.has(name);
  }

  #host(): ProxyHost {
    const { site, broker, clock, random, monitor, meter, logger, links, ingest, presence, ownership } =
      this.#options;
    const { storing, discards, history, time } = this.#options;
    const guarded = <Result>(call: () => Result): Result | undefined => {
      try {
        return call();
      } catch (error) {
        return void this.#options.onError(error);
      }
    };
    const reachable = (id: string, isUp: boolean, unansweredMs?: number): void => {
      if (!isUp) this.#options.onCutOff(id, unansweredMs);
      if (storing.attends(id)) presence.bridged(id, isUp);
    };
    // After a start on a full disk, a load that has returned must count as online to get its decision.
    const isKnownUnwelcomed = (id: string): boolean =>
      storing.isFull && this.#options.rows.has(id) && !this.#options.row(id)?.isRemoved;
    return {
      storing,
      discards,
      receipts: this.#receipts,
      descriptions: this.#descriptions,
      history,
      time,
      beforeSharedSync: (work) => this.#options.appender.syncs.before(work),
      isReadAtOnce: this.#options.isReadAtOnce,
      statesStored: (id) => this.#statesStored(id),
      ...{ site, broker, clock, random, monitor, meter, logger },
      supervisor: this.#options.supervisor,
      serves: (id) => ownership.serves(id),
      known: (id) => {
        const row = this.#options.row(id);
        if (row === undefined) return undefined;
        const { label = "", values, model, isRemoved = false, reported } = row;
        return {
          app: row.app,
          version: row.version,
          label,
          metrics: Object.keys(values),
          model,
          isRemoved,
          values,
          reported: reported.entries,
          reportedVersion: reported.version,
          reportedMs: this.#options.reportedMs(id),
        };
      },
      knownOf: (app) => [...this.#options.rows.values()].filter((row) => row.app === app).map(({ id }) => id),
      needsHashedName: (name, isAlias) => this.#needsHashedName(name, isAlias),
      wasGone: (id) => {
        if (this.#options.rows.has(id) && storing.attends(id)) presence.wasGone(id);
      },
      reachable,
      remove: (id) => guarded(() => this.#remove(id)),
      device: (id, handlers, { silenceMs, isFree = false, isLocal = false } = {}) => {
        checkDeviceId(id);
        this.#mustHaveRoom(id);
        const device = new ProxyDevice({
          ...{ device: id, handlers, clock, random, meter },
          boot: this.#nextBoot(id),
          ownersVersion: () => (ownership.serves(id) ? undefined : this.#options.row(id)?.reported.version),
          onDropped: () =>
            discards.add({ sender: { device: id }, count: 1, unit: "reading", reason: TOO_FAST }),
          receive: (payload) => guarded(() => ingest.receive(id, payload)),
          store: (message, notes) => {
            const isTaken = guarded(() => ingest.adapterMessage(id, message, notes)) === true;
            if (!isTaken) this.#unstored?.look();
            return isTaken;
          },
          greet: (hello, model) => guarded(() => ingest.adapterHello(id, hello, model)),
          report: (report) => guarded(() => ingest.adapterReport(id, report)),
          measured: (metric, value, timeMs) => this.#options.onMeasured(id, metric, value, timeMs),
          heardWhole: () => this.#options.onHeardWhole?.(),
          observed: (observation) => this.#options.onObserved(id, observation),
          heard: () => {
            const isKnown = ingest.sessions.get(id)?.open || isKnownUnwelcomed(id);
            if (isKnown && storing.attends(id)) presence.heard(id);
          },
          isKnownUnwelcomed: () => isKnownUnwelcomed(id),
          offline: () => {
            if (storing.attends(id)) presence.wasGone(id);
          },
          bridged: (isUp) => reachable(id, isUp),
          isGone: () => presence.isGone(id),
          hasLastWill: () => presence.setSilence(id, Number.POSITIVE_INFINITY),
        });
        links.add(device);
        if (isLocal) ownership.keepLocal(id);
        this.#devices.set(id, { device, handlers, isOwned: ownership.serves(id) });
        if (silenceMs !== undefined) presence.setSilence(id, silenceMs);
        if (isFree) presence.setFree(id);
        return device;
      },
    };
  }
}
