/** A virtual board with the shipped firmware and a user's app. It runs the MQTT client of real boards. */
import { IMAGE, imageAt, RECORD } from "../../../../../boards/definitions/boot-record.ts";
import type { Part } from "../../../../../boards/parts/circuit.ts";
import { Relay } from "../../../../../boards/parts/relay.ts";
import {
  type BoardLink,
  VirtualBoard,
  type VirtualBoardOptions,
} from "../../../../../boards/simulators/virtual/board.ts";
import { MqttClient, type MqttClientOptions } from "../../../../../boards/simulators/virtual/mqtt-client.ts";
import type { RadioTiming } from "../../../../../boards/simulators/virtual/radio.ts";
import { VirtualSlots } from "../../../../../boards/simulators/virtual/slots.ts";
import { appFileOf, type BuiltApp } from "../../../../../boards/toolchain/build.ts";
import { virtualTrapText } from "../../../../../boards/toolchain/debug/trap-text.ts";
import type { Release } from "../../../../../boards/toolchain/release/file.ts";
import { signingKey } from "../../../../../boards/toolchain/release/keys.ts";
import { resignRelease } from "../../../../../boards/toolchain/release/resign.ts";
import { revisionPath, revisionPaths } from "../../../../../boards/toolchain/revisions.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { checkOptions } from "../../../../../protocols/options.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import type { ByteStream, Dispose } from "../../../../io/seams.ts";
import type { RolloutPolicy } from "../../../../model/service/rollouts.ts";
import type { SeededRandom } from "../../../machine/random.ts";
import type { SimulatedLine } from "../../../machine/serial.ts";
import { pathOf } from "../../firmware/path-of.ts";
import { powerProfile } from "../../firmware/power-profile.ts";
import { buildUnderTest } from "../../firmware/test-builds.ts";
import {
  builtOfRelease,
  isReleaseFile,
  readReleaseFile,
  releaseOfSource,
  wiredAppOf,
} from "../../firmware/test-release.ts";
import { virtualModules } from "../../firmware/virtual-target.ts";
import { assemble, type Parts, type Wiring } from "../../firmware/wiring.ts";
import { manifestBeside, powerBeside, wiringBeside } from "../../firmware/wiring-file.ts";
import type { BoardOptions, SiteBoard } from "../device-types.ts";
import { LOGIN, MQTT_PORT } from "../settings.ts";
import type { Surroundings } from "../surroundings.ts";
import type { Site } from "../types.ts";
import { DEVICE_OPTIONS, Device, type Radio } from "./device.ts";

/** The start of an Ed25519 key in PKCS #8 (RFC 8410). The secret follows, and comes from the seed. */
const KEY_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");

export interface App extends Pick<VirtualBoardOptions, "system" | "image"> {
  readonly path: string;
  /** The revision of the hardware. An app from before the revisions had names runs on it too. */
  readonly revision: string | undefined;
  readonly built: BuiltApp;
  readonly wiring: Wiring;
  readonly timing: RadioTiming;
  /** The board is at this serial line, and does not use MQTT. */
  readonly line?: SimulatedLine | undefined;
}

/** What the boards of a group have in common (group.ts). */
interface GroupSeat {
  readonly key: ReturnType<typeof signingKey>;
  readonly boards: readonly Pick<Board<unknown>, "releases">[];
  /** Sets a new board's number, and connects it to the line. */
  seat(board: VirtualBoard, parts: Parts): void;
}

export interface SeatedOptions<Wired> extends BoardOptions<Wired> {
  readonly group?: GroupSeat;
}

interface Replacement {
  readonly revision?: string;
  readonly app?: string | URL;
}

export function drawSigningKey(random: SeededRandom): ReturnType<typeof signingKey> {
  const key = Buffer.concat([KEY_PREFIX, random.bytes(32)]).toString("base64");
  return signingKey(`-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`);
}

export async function loadApp(file: string | URL, chosen?: string): Promise<App> {
  const path = pathOf(file);
  const manifest = isReleaseFile(path) ? undefined : manifestBeside(path);
  const revision = chosen ?? manifest?.revision;
  const built = isReleaseFile(path)
    ? builtOfRelease(readReleaseFile(path), "virtual", revision)
    : await buildUnderTest({
        path: manifest?.revisions ? revisionPath(path, revision) : path,
        board: "virtual",
      });
  const wiring = wiringBeside(wiredAppOf(path), revision);
  const modules = await virtualModules(built);
  const { timing } = powerProfile(modules.image, powerBeside(wiredAppOf(path), revision));
  return { path, revision, built, wiring, timing, ...modules };
}

export class Board<Wired> extends Device implements SiteBoard<Wired> {
  virtual!: VirtualBoard;
  parts!: Wired;
  readonly traps: string[] = [];
  /** Sees each message that the board gives to its MQTT client. */
  onSent: (bytes: Uint8Array) => void = () => undefined;
  /** Is asked at each write to flash, and may cut the power there. */
  onFlashWrite: NonNullable<VirtualBoardOptions["onFlashWrite"]> = () => undefined;
  readonly #operator: Pick<Site, "gateway" | "request">;
  #app: App;
  readonly #options: SeatedOptions<Wired>;
  readonly #key: ReturnType<typeof signingKey>;
  #client: MqttClient | undefined;
  /** It is undefined without power. */
  #network: Radio | undefined;
  #watches: Dispose[] = [];
  /** The releases that were sent to it, by their sequence numbers. They explain traps. */
  readonly releases = new Map<number, Release>();

  constructor(
    site: Surroundings & Pick<Site, "gateway" | "request">,
    id: string,
    app: App,
    options: SeatedOptions<Wired>,
  ) {
    checkOptions("simulation", options, {
      ...DEVICE_OPTIONS,
      analog: "function",
      wire: "function",
      revision: "string",
      allowTraps: "boolean",
      group: "any",
    });
    super(site, id, app.line ? { ...options, nodes: site.nodes.slice(0, 1) } : options);
    this.#operator = site;
    this.#app = app;
    this.#options = options;
    this.#key = options.group?.key ?? drawSigningKey(this.random);
    app.line?.onData((bytes) => this.virtual.receive(bytes));
    app.line?.onReady(() => this.virtual.linkReady());
    this.#assemble();
  }

  unplug(which: Part | string): Dispose {
    const parts = new Map(Object.entries(this.parts as Record<string, Part>));
    const part = typeof which === "string" ? parts.get(which) : which;
    if (part === undefined) {
      const names = [...parts.keys()].join(", ") || "none";
      throw new TardigradeError("ARGUMENT", `There is no part "${which}"; ${this.id} has ${names}.`);
    }
    this.site.world.note(`${this.site.name}/${this.id} loses its ${part.title}.`);
    return this.virtual.circuit.unplug(part);
  }

  /** Publishes one of its earlier messages again, as a broker does that has missed an acknowledgement. */
  repeat(bytes: Uint8Array): void {
    this.#client?.send(bytes);
  }

  replace(): void;
  replace(options: Replacement): Promise<void>;
  replace(options?: Replacement): void | Promise<void> {
    return options === undefined ? this.#swap() : this.#replaceWith(options);
  }

  async #replaceWith(options: Replacement): Promise<void> {
    checkOptions("simulation", options, { revision: "string", app: "any" });
    const { app = this.#app.path, revision = this.#app.revision } = options;
    const loaded = await this.site.world.clock.outside(() => loadApp(app, revision));
    this.#app = { ...loaded, line: this.#app.line };
    this.#swap();
  }

  #swap(): void {
    const restorePower = this.unpowered.begin();
    this.site.world.note(`${this.site.name}/${this.id} is replaced.`);
    this.#assemble();
    restorePower();
    this.site.wake();
  }

  update(version: string | URL, app?: string | URL, hours?: RolloutPolicy["hours"]): Promise<void> {
    return this.rollOut(this.id, version, app, hours);
  }

  /** The target is this board, or the tag of its group. */
  async rollOut(
    target: string,
    version: string | URL,
    app?: string | URL,
    hours?: RolloutPolicy["hours"],
  ): Promise<void> {
    const { clock } = this.site.world;
    const file = await clock.outside(async () => {
      const release = await this.#releaseOf(pathOf(version), app);
      const sequence = ++this.site.world.releaseSequence;
      for (const { releases } of this.#options.group?.boards ?? [this]) releases.set(sequence, release);
      return resignRelease(release, this.#key, sequence);
    });
    const release = await clock.finish(this.#operator.gateway.addRelease(file), "the upload of a release");
    // An app from before the revisions had names reports none, so the operator names it.
    const revision = release.needs?.find((build) => build.revision === this.#app.revision)?.revision;
    await this.#operator.request("rollout/start", { release: release.id, target, hours, revision });
  }

  async #releaseOf(versionOrFile: string, app: string | URL = wiredAppOf(this.#app.path)): Promise<Release> {
    const file = [versionOrFile, pathOf(app)].find(isReleaseFile);
    if (file === undefined) {
      const options = { board: "virtual", isOptimized: true, version: versionOrFile } as const;
      return releaseOfSource(revisionPaths(appFileOf(pathOf(app))), options);
    }
    const release = readReleaseFile(file);
    if (file === versionOrFile || release.version === versionOrFile) return release;
    throw new TardigradeError(
      "ARGUMENT",
      `${file} has the version ${release.version}, not ${versionOrFile}. Name only the file.`,
    );
  }

  #trapped(error: Error, { record }: VirtualSlots): void {
    const words = Buffer.from(record);
    const release = this.releases.get(
      words.readUInt32LE(imageAt(words.readUInt32LE(RECORD.active)) + IMAGE.sequence),
    );
    const revisions = release?.needs?.map(({ revision }) => revision) ?? [];
    // A board without a revision runs the build that the gateway has chosen for it.
    const chosen = () =>
      revisions.length > 1 ? this.#operator.gateway.device(this.id)?.revision : undefined;
    const revision = this.#app.revision ?? chosen() ?? revisions[0];
    const text = virtualTrapText(
      release ? builtOfRelease(release, "virtual", revision) : this.#app.built,
      error,
    );
    this.traps.push(text);
    const { world } = this.site;
    const message = `The app of ${this.id} trapped: ${text}`;
    if (this.#options.allowTraps) world.note(message);
    else world.clock.fail(message);
  }

  /** A board whose radio is off does not try to connect. */
  override get isReconnecting(): boolean {
    return this.virtual.radio?.allowsLink !== false && super.isReconnecting;
  }

  protected powerOn(radio: Radio): void {
    this.#network = radio;
    this.virtual.powerOn();
    // Nothing tells a UART whether anybody listens.
    if (this.#app.line !== undefined) this.#setLink(true);
  }

  #connect(radio: Radio): void {
    const client: MqttClient = new MqttClient({
      ...LOGIN,
      brokers: this.brokers.map(({ address }) => `mqtt://${address}:${MQTT_PORT}`).join(),
      site: this.site.name,
      device: this.id,
      will: this.hasBattery ? "none" : "retained",
      clock: radio.clock,
      random: this.random.u32,
      openStream: ({ host }, wake) => polled(radio.dial(host), wake),
      onStatus: (cause) => client === this.#client && this.#setLink(cause === undefined),
      onWarning: (code) => this.virtual.linkFailed(code),
      onMessage: (bytes) => this.virtual.receive(bytes),
      onTopic: (topic, payload) => this.virtual.receiveTopic(topic, payload),
      onRoom: () => this.virtual.linkReady(),
    });
    this.#client = client;
  }

  #disconnect(): void {
    const client = this.#client;
    this.#client = undefined;
    this.isLinked = false;
    if (this.#network !== undefined) void client?.close();
  }

  protected override powerOff(): void {
    this.#network = undefined;
    this.virtual.powerCut();
    this.#setLink(false);
  }

  protected override networkChanged(isOffline: boolean): void {
    this.#app.line?.[isOffline ? "unplug" : "plug"]();
  }

  #setLink(isUp: boolean): void {
    this.isLinked = isUp;
    this.virtual.setLink(isUp);
    if (this.#client !== undefined) this.virtual.setBroker(isUp);
  }

  #assemble(): void {
    const { world, name } = this.site;
    const { system, image, wiring, timing, line } = this.#app;
    const connection = { open: () => this.#connect(this.#network as Radio), close: () => this.#disconnect() };
    const { analog = () => 0, wire } = this.#options;
    const { circuit, parts } = assemble(wiring);
    const slots = new VirtualSlots({ key: this.#key.publicKey });
    this.parts = parts as Wired;
    this.virtual = new VirtualBoard({
      id: this.id,
      system,
      image,
      circuit,
      analog,
      clock: world.clock,
      random: this.random.u32,
      chipId: BigInt(1 + this.random.u32()),
      slots,
      link: this.#link(),
      radio: line ? undefined : { ...timing, connection },
      onFlashWrite: () => this.onFlashWrite(),
      onTrap: (error) => this.#trapped(error as Error, slots),
    });
    for (const stop of this.#watches) stop();
    this.#watches = Object.entries(parts).flatMap(([label, part]) => {
      const note = (isOn: boolean): void =>
        world.note(`${name}/${this.id}: ${label} goes ${isOn ? "on" : "off"}.`);
      return part instanceof Relay ? world.watch(() => part.isOn, note) : [];
    });
    this.#options.group?.seat(this.virtual, parts);
    wire?.(this.parts);
  }

  #link(): BoardLink {
    const { line } = this.#app;
    if (line !== undefined) return { kind: "stream", send: (bytes) => line.send(bytes) };
    return {
      kind: "message",
      send: (bytes) => {
        this.onSent(bytes);
        return this.#client?.send(bytes) === 0;
      },
      sendTopic: (...request) => this.#client?.sendTopic(...request) ?? -ERRORS.LINK_DOWN.number,
    };
  }
}

/** Firmware polls its connection, and has no callbacks. */
function polled(
  connecting: Promise<ByteStream>,
  wake: () => void,
): ReturnType<MqttClientOptions["openStream"]> {
  let stream: ByteStream | undefined;
  let unread = Buffer.alloc(0);
  let isClosed = false;
  const closed = (): void => {
    isClosed = true;
    wake();
  };
  connecting.then((connection) => {
    stream = connection;
    stream.onClose(closed);
    stream.onData((bytes) => {
      unread = Buffer.concat([unread, bytes]);
      wake();
    });
    wake();
  }, closed);
  return {
    read: (into) => {
      const count = unread.copy(into);
      unread = unread.subarray(count);
      return count === 0 && isClosed ? "MQTT_CLOSED" : count;
    },
    write: (bytes) => (isClosed ? "MQTT_CLOSED" : stream?.write(bytes) ? bytes.length : 0),
    close: () =>
      void connecting.then(
        (connection) => connection.close(),
        () => undefined,
      ),
  };
}
