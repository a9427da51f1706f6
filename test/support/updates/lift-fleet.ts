/**
 * Six lift stations at a real gateway, in simulated time. `pico` is emulated, and was flashed with 0.6.0. The virtual boards
 * `old-5` and `old-6` have today's base, and the app of 0.5.0 and 0.6.0. The others are of today, and have the revision
 * with which their id begins.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { VirtualBoard, type VirtualBoardOptions } from "../../../boards/simulators/virtual/board.ts";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { buildForTest } from "../../../boards/toolchain/test-build.ts";
import type { RolloutRequest, RolloutView } from "../../../host/model/service/rollouts.ts";
import { virtualModules } from "../../../host/simulation/tools/firmware/virtual-target.ts";
import { builtApp, systemModule } from "../boards/board-rig.ts";
import { scratchFolder } from "../command-line.ts";
import { SITE } from "../gateway/gateway-world.ts";
import { DEVICE } from "../gateway/serial-world.ts";
import { ROOT } from "../processes.ts";
import { KEY } from "./releases.ts";
import { RELEASE_TOOLS } from "./rollout-fleet.ts";
import { UpdateWorld } from "./update-world.ts";

export const PICO = DEVICE;
export const STATIONS = ["a-1", "b-1", "b-2", PICO, "old-5", "old-6"];
const SOURCE = join(ROOT, "test/fixtures/apps/lift");
const FULL_CM = 400;
/** What `"pins", "adc", "telemetry", "shadow", "storage"` gave in both versions. */
const OLD_CAPABILITIES = 4201;
/** The next version has millimetres and a new setting. It also crashes when the second pump starts. */
const CHANGES = [
  ['120, { min: 20, max: 300, unit: "cm" }', '1200, { min: 200, max: 3000, unit: "mm", wasUnit: "cm" }'],
  ['40, { min: 10, max: 200, unit: "cm" }', '400, { min: 100, max: 2000, unit: "mm", wasUnit: "cm" }'],
  ['"level", "cm"', '"level", "mm"'],
  ["* 400", "* 4000"],
  ["  every(", '  const high = setting("high", 3500, { unit: "mm" });\n  every('],
  ["second.write(now > 350", 'if (now > high.value) throw new Error("no pump 2");\n    second.write(false'],
] as const;

const NEXT_SOURCE = nextSource();

const released = (name: string): Buffer => readFileSync(join(ROOT, "test/firmware/released", name));

export class LiftFleet extends UpdateWorld {
  readonly boards = new Map<string, VirtualBoard>();
  /** The water in each pit, in centimetres. */
  readonly levels: Record<string, number> = {};

  static async start(): Promise<LiftFleet> {
    const fleet = new LiftFleet();
    const flash = gunzipSync(released("lift-pico-0.6.0.bin.gz"));
    await fleet.attach(
      "pico",
      ({ onUart }) => {
        fleet.pico = new PicoBoard({ flash, onUart, analog: () => fleet.#probe(PICO) });
        return fleet.pico;
      },
      async () => ({ releases: RELEASE_TOOLS }),
    );
    for (const minor of [5, 6]) {
      const app = new WebAssembly.Module(gunzipSync(released(`lift-0.${minor}.0.wasm.gz`)));
      await fleet.#add(`old-${minor}`, {
        system: await systemModule(),
        image: { app, name: "lift", version: "1.0.0", capabilities: OLD_CAPABILITIES },
      });
    }
    for (const id of ["a-1", "b-1", "b-2"]) await fleet.flash(id, id.slice(0, 1));
    await fleet.clock.advance(3000);
    for (const id of STATIONS) await fleet.settle(fleet.gateway.note(id, { tags: ["lift"] }));
    return fleet;
  }

  /** Connects a new board with today's build of the first version. It replaces any board with that id. */
  async flash(id: string, revision: string): Promise<void> {
    this.boards.get(id)?.powerCut();
    await this.#add(id, await virtualModules(await buildForTest(join(SOURCE, `rev-${revision}.ts`))));
  }

  /** Signs the next version for both revisions, and returns the id of that one release. */
  async release(version: string, sequence: number): Promise<string> {
    const apps = [];
    for (const revision of ["a", "b"]) {
      const app = await builtApp(join(NEXT_SOURCE, `rev-${revision}.ts`));
      apps.push({ ...app, manifest: { ...app.manifest, version } });
    }
    const options = { key: KEY, sequence, boards: ["virtual", "pico"], settleMs: 1500, trialMs: 60_000 };
    return (await this.settle(this.gateway.addRelease(await makeRelease(apps, options)))).id;
  }

  async roll(request: Omit<RolloutRequest, "target">): Promise<number> {
    return (await this.settle(this.gateway.startRollout({ target: "tag:lift", ...request }, "admin"))).id;
  }

  async rollout(id: number, state?: RolloutView["state"]): Promise<RolloutView> {
    for (let seconds = 0; ; seconds += 1) {
      const { rollouts } = await this.settle(this.gateway.firmware());
      const rollout = rollouts.find((one) => one.id === id) as RolloutView;
      if (rollout.state === (state ?? rollout.state)) return rollout;
      if (seconds > 300) throw new Error(`Never ${state}: ${JSON.stringify(rollout)}`);
      await this.clock.advance(1000);
    }
  }

  each<Seen>(see: (id: string) => Seen): Seen[] {
    return STATIONS.map(see);
  }

  /** Returns what the board itself has reported. */
  setting(id: string, name: string): unknown {
    return this.gateway.shadow(id).reported[name];
  }

  reading(id: string, name: string): number | undefined {
    return this.gateway.device(id)?.metrics.find((metric) => metric.name === name)?.value as number;
  }

  #probe(id: string): number {
    return (this.levels[id] ?? 0) / FULL_CM;
  }

  async #add(id: string, modules: Pick<VirtualBoardOptions, "system" | "image">): Promise<void> {
    const client = this.broker.connect({ clientId: id });
    const send = (bytes: Uint8Array): boolean => {
      client.publish(`tardi/${SITE}/${id}/up`, bytes, { qos: 1 });
      return true;
    };
    const board = new VirtualBoard({
      ...{ id, ...modules, clock: this.clock, random: () => this.random.u32() },
      chipId: BigInt(1 + this.random.u32()),
      slots: new VirtualSlots({ key: KEY.publicKey }),
      link: { kind: "message", send },
      analog: () => this.#probe(id),
    });
    await client.subscribe(`tardi/${SITE}/${id}/down`, ({ payload }) => board.receive(payload));
    this.boards.set(id, board);
    board.setLink(true);
    board.powerOn();
  }
}

function nextSource(): string {
  const folder = scratchFolder();
  cpSync(SOURCE, folder, { recursive: true });
  const file = join(folder, "station.ts");
  const text = CHANGES.reduce((source, [from, to]) => source.replace(from, to), readFileSync(file, "utf8"));
  writeFileSync(file, text);
  return folder;
}
