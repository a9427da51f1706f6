/** A real gateway in simulated time, with one board on a serial line that runs test/fixtures/apps/crashing. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { RECORD } from "../../../boards/definitions/boot-record.ts";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import type { DataFlash } from "../../../boards/simulators/virtual/data-flash.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import type { Restart } from "../../../host/model/service/crashes.ts";
import type { ReleaseTools } from "../../../host/model/service/rollouts.ts";
import { systemModule } from "../boards/board-rig.ts";
import { PICOS } from "../boards/pico-target.ts";
import { DEVICE } from "../gateway/serial-world.ts";
import { ROOT } from "../processes.ts";
import { KEY } from "./releases.ts";
import { RELEASE_TOOLS } from "./rollout-fleet.ts";
import { UpdateWorld } from "./update-world.ts";

export const CRASHING_APP = join(ROOT, "test/fixtures/apps/crashing/app.ts");
const CHOICES = ["well", "exception", "hang", "out-of-memory", "stack-overflow", "chatter"] as const;
export type Choice = (typeof CHOICES)[number];

/** Returns the number of the app's line that ends in this comment. */
export function lineOf(comment: string): number {
  const lines = readFileSync(CRASHING_APP, "utf8").split("\n");
  return lines.findIndex((line) => line.endsWith(`// ${comment}`)) + 1;
}

export class CrashWorld extends UpdateWorld {
  /** The app reads this once, and is well again afterwards unless `repeats` is set. */
  choice: Choice = "well";
  repeats = false;
  /** Another app reads this once, in place of a choice. */
  level: number | undefined;
  /** A virtual board does this whenever it is on trial. */
  inTrial: Choice | undefined;
  #boardName = "virtual";
  #seen = 0;
  readonly #searches: Promise<unknown>[] = [];
  readonly releases: ReleaseTools = {
    ...RELEASE_TOOLS,
    crashFrames: (crashes) => {
      const search = RELEASE_TOOLS.crashFrames(crashes);
      this.#searches.push(search);
      return search;
    },
  };

  static async onPico(app: BuiltApp): Promise<CrashWorld> {
    const world = new CrashWorld();
    world.#boardName = "pico";
    const flash = flashOf(PICOS.pico, await buildNative(PICOS.pico, app, { key: KEY.publicKey }));
    await world.attach(
      "pico",
      ({ onUart }) => {
        world.pico = new PicoBoard({
          flash,
          onUart,
          analog: (channel) => (channel === 0 ? world.#read() : 0),
        });
        return world.pico;
      },
      async () => ({ releases: world.releases }),
    );
    return world;
  }

  static async onVirtual(app: BuiltApp, dataFlash?: DataFlash): Promise<CrashWorld> {
    const world = new CrashWorld();
    const { line, clock } = world;
    const slots = new VirtualSlots({ key: KEY.publicKey });
    world.board = new VirtualBoard({
      ...{ id: DEVICE, clock, random: () => world.random.u32(), turnsMax: 200_000 },
      system: await systemModule(),
      image: { ...app.manifest, capabilities: app.capabilities, app: new WebAssembly.Module(app.watched) },
      slots,
      ...(dataFlash && { dataFlash }),
      link: { kind: "stream", send: (bytes) => line.send(bytes) },
      analog: () => world.#read(slots.record[RECORD.trial] === 0 ? undefined : world.inTrial),
    });
    line.onData((bytes) => world.board.receive(bytes));
    await world.open({ ...world.serialOptions(), releases: world.releases });
    world.board.setLink(true);
    world.board.powerOn();
    await world.until(() => world.firmware !== undefined);
    return world;
  }

  /** Gives the gateway a release, and returns its file. */
  async addRelease(app: BuiltApp, version: string, sequence: number): Promise<Uint8Array> {
    const options = { key: KEY, sequence, boards: [this.#boardName], settleMs: 600, trialMs: 60_000 };
    const file = await makeRelease({ ...app, manifest: { ...app.manifest, version } }, options);
    await this.settle(this.gateway.addRelease(file));
    return file;
  }

  async install(app: BuiltApp, version: string, sequence: number): Promise<string> {
    return this.update(await prepareUpdate(await this.addRelease(app, version, sequence), this.#boardName));
  }

  /** Lets the gateway finish, and returns the records since the last call, oldest first. */
  async news(): Promise<readonly Restart[]> {
    await this.clock.advance(15_000);
    // The compiler takes real time.
    await Promise.all(this.#searches);
    await this.clock.advance(1);
    const all = this.gateway.restarts({ device: DEVICE }).toReversed();
    const news = all.slice(this.#seen);
    this.#seen = all.length;
    return news;
  }

  #read(choice = this.choice): number {
    const { level } = this;
    this.level = undefined;
    if (!this.repeats) this.choice = "well";
    return level ?? CHOICES.indexOf(choice) / 10;
  }
}
