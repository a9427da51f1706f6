/** A real gateway in simulated time with a group of virtual boards, and releases for them. */
import { IMAGE, imageAt, RECORD } from "../../../boards/definitions/boot-record.ts";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { changes, crashFrames, inspect, prepare, read } from "../../../host/server/tasks/release-tasks.ts";
import "../../../host/gateway/services/rollouts/open-rollouts.ts";
import type { Logger } from "../../../host/io/seams.ts";
import type {
  ReleaseTools,
  RolloutAction,
  RolloutRequest,
  RolloutView,
  SteerOptions,
} from "../../../host/model/service/rollouts.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";
import type { RunningImage } from "../../../protocols/manifest.ts";
import { builtApp, systemModule } from "../boards/board-rig.ts";
import { GatewayWorld, SITE } from "../gateway/gateway-world.ts";
import { quietLogger } from "../quiet.ts";
import { APP, KEY, OTHER_KEY, releaseOf } from "./releases.ts";

/** What the app does, by its analog input. */
export const DIAL = { well: 0, holdsRestart: 0.1, holds: 0.2, traps: 0.4 };
export const FILE = await releaseOf(1, { boards: ["virtual"], trialMs: 60_000 });
export const RELEASE_TOOLS = {
  read: async (file: Uint8Array) => read(file),
  prepare: async (file: Uint8Array, board: string, revision?: string, running?: RunningImage) =>
    prepare({ file, board, revision, running }),
  changes,
  inspect,
  crashFrames,
};

interface AddedBoard {
  readonly tags?: readonly string[];
  readonly hasOtherKey?: boolean;
  /** The path of the app that is flashed on it. */
  readonly app?: string;
  /** It is the board that has had this id until now, with its chip and its saved values. */
  readonly formerId?: string;
}

export class RolloutFleet extends GatewayWorld {
  readonly boards = new Map<string, VirtualBoard>();
  /** What the gateway has logged, each behind its device. */
  readonly warnings: string[] = [];
  dial = (_id: string, _isNew: boolean) => DIAL.well;
  /** Sees each message that a board sends. */
  onSent = (_id: string, _bytes: Uint8Array): void => undefined;
  readonly #hardware = new Map<string, { readonly slots: VirtualSlots; readonly chipId: bigint }>();
  #tools: ReleaseTools = RELEASE_TOOLS;
  #life = new SkewedClock(this.clock);
  #clients = new Map<string, ReturnType<GatewayWorld["broker"]["connect"]>>();

  static async of(count: number, seed = 1): Promise<RolloutFleet> {
    const fleet = await RolloutFleet.empty(seed);
    for (let n = 0; n < count; n += 1) await fleet.#add(`b${n}`);
    await fleet.#connect();
    await fleet.clock.advance(3000);
    for (const id of fleet.boards.keys()) await fleet.settle(fleet.gateway.note(id, { tags: ["all"] }));
    await fleet.settle(fleet.gateway.addRelease(FILE));
    return fleet;
  }

  /** It has neither a board nor a release yet. */
  static async empty(seed = 1, tools: ReleaseTools = RELEASE_TOOLS): Promise<RolloutFleet> {
    const fleet = new RolloutFleet(seed);
    fleet.#tools = tools;
    const warn: Logger["warn"] = (message, fields) => fleet.warnings.push(`${fields?.device}: ${message}`);
    await fleet.open({ releases: tools, clock: fleet.#life, logger: { ...quietLogger, warn } });
    return fleet;
  }

  get versions(): string[] {
    return this.gateway.devices().map(({ version }) => version);
  }

  /** Returns the sequence number of the image that the board's boot loader starts, which is 0 for the flashed one. */
  sequenceOf(id: string): number {
    const words = Buffer.from(this.#hardware.get(id)?.slots.record ?? []);
    return words.readUInt32LE(imageAt(words.readUInt32LE(RECORD.active)) + IMAGE.sequence);
  }

  start(request: Partial<RolloutRequest> = {}): Promise<RolloutView> {
    return this.settle(
      this.gateway.startRollout(
        { release: read(FILE).id, target: "tag:all", watchMs: 2000, ...request },
        "admin",
      ),
    );
  }

  /** Adds a release of that version and sequence number, and returns its id. */
  async release(sequence: number, version: string, manifest: object = {}): Promise<string> {
    const app = await builtApp(APP);
    const options = { key: KEY, sequence, boards: ["virtual"], settleMs: 600, trialMs: 60_000 };
    const file = await makeRelease({ ...app, manifest: { ...app.manifest, ...manifest, version } }, options);
    return (await this.settle(this.gateway.addRelease(file))).id;
  }

  steer(action: RolloutAction, id = 1, options: SteerOptions = {}): Promise<RolloutView> {
    return this.settle(this.gateway.steerRollout(id, action, "admin", options));
  }

  async newest(): Promise<RolloutView> {
    return (await this.settle(this.gateway.firmware())).rollouts[0] as RolloutView;
  }

  async until(state: RolloutView["state"], wave?: number): Promise<RolloutView> {
    for (let seconds = 0; seconds < 200; seconds += 1) {
      const rollout = await this.newest();
      if (rollout.state === state && rollout.wave === (wave ?? rollout.wave)) return rollout;
      await this.clock.advance(1000);
    }
    throw new Error(`Never ${state}: ${JSON.stringify(await this.newest())}`);
  }

  unplug(id: string): void {
    this.boards.get(id)?.powerCut();
    this.#clients.get(id)?.publish(`tardi/${SITE}/${id}/availability`, "offline");
  }

  async plugIn(id: string): Promise<void> {
    const board = this.boards.get(id);
    if (board?.isPowered !== false) return;
    board.powerOn();
    await this.#connect([id]);
  }

  async cutGatewayPower(): Promise<void> {
    this.#life.end();
    this.#life = new SkewedClock(this.clock);
    for (const board of this.boards.values()) board.setLink(false);
    await this.crash("power", { releases: this.#tools, clock: this.#life });
    await this.#connect();
  }

  /** Connects a further board, or one that replaces the board with that id. */
  async add(id: string, { tags = ["all"], ...options }: AddedBoard = {}): Promise<void> {
    this.boards.get(id)?.powerCut();
    await this.#add(id, BigInt(1 + this.random.u32()), options);
    await this.#connect([id]);
    await this.clock.advance(3000);
    await this.settle(this.gateway.note(id, { tags }));
  }

  async #connect(ids: readonly string[] = [...this.boards.keys()]): Promise<void> {
    for (const id of ids) {
      const board = this.boards.get(id) as VirtualBoard;
      const client = this.broker.connect({ clientId: id });
      this.#clients.set(id, client);
      await client.subscribe(`tardi/${SITE}/${id}/down`, ({ payload }) => board.receive(payload));
      board.setLink(true);
    }
  }

  async #add(
    id: string,
    newChipId = 0n,
    { hasOtherKey, app = APP, formerId = "" }: AddedBoard = {},
  ): Promise<void> {
    const { manifest, capabilities, wasm } = await builtApp(app);
    const slots = new VirtualSlots({ key: (hasOtherKey ? OTHER_KEY : KEY).publicKey });
    const former = this.boards.get(formerId);
    const chipId = this.#hardware.get(formerId)?.chipId ?? newChipId;
    former?.powerCut();
    this.#hardware.set(id, { slots, chipId });
    const send = (bytes: Uint8Array): boolean => {
      this.onSent(id, bytes);
      this.#clients.get(id)?.publish(`tardi/${SITE}/${id}/up`, bytes, { qos: 1 });
      return true;
    };
    const board = new VirtualBoard({
      ...{ id, slots, clock: this.clock, random: () => this.random.u32(), link: { kind: "message", send } },
      ...(chipId > 0n && { chipId }),
      ...(former && { dataFlash: former.dataFlash, journal: former.journal() }),
      system: await systemModule(),
      image: { ...manifest, capabilities, app: new WebAssembly.Module(wasm) },
      analog: () => this.dial(id, slots.record[RECORD.active] === 1),
    });
    this.boards.set(id, board);
    board.powerOn();
  }
}
