/** Draws faults. Those of the nodes follow each other, and overlap freely with those of the devices. */

import type { SeededRandom } from "../../../host/simulation/machine/random.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import type { FaultName, FaultOptions } from "../../../host/simulation/tools/site/types.ts";
import { Spans } from "./ledger.ts";
import type { Rig } from "./rig.ts";
import { pick, writeRules } from "./settings.ts";

export class Faults {
  readonly #rig: Rig;
  readonly #random: SeededRandom;
  /** Each fault wakes the heartbeats, which are costly with several nodes. */
  readonly #rarity: number;

  constructor(rig: Rig, random: SeededRandom) {
    this.#rig = rig;
    this.#random = random;
    this.#rarity = rig.site.nodes.length > 1 ? 3 : 1;
  }

  async hitDevices(endMs: number): Promise<void> {
    while (await this.#rest(600_000, endMs)) {
      const { hardware } = pick(this.#random, this.#rig.outputs);
      if (hardware.report !== undefined && this.#random.chance(0.5)) {
        this.#rig.site.world.note(`The reports of ${hardware.unit.id} are lost.`);
        hardware.isMuted = true;
        await this.#last();
        hardware.isMuted = false;
        hardware.report();
        continue;
      }
      const name = pick(this.#random, ["power cut", "network outage"] as const);
      // Nobody can know of a loss on the Zigbee radio, so the bridge loses its network instead.
      await this.#inject(name, {
        at: name === "power cut" ? hardware.unit : (hardware.bridge ?? hardware.unit),
      });
    }
  }

  /** Hits what lies between the gateway and its devices, and the sensors that have a network of their own. */
  async hitLinks(endMs: number): Promise<void> {
    const { site, bridge, inputs } = this.#rig;
    const units = [bridge, bridge, ...inputs.map(({ unit }) => unit).filter((unit) => !unit.hasBattery)];
    while (await this.#rest(1_200_000, endMs)) {
      if (site.broker !== undefined && this.#random.chance(0.6))
        await this.#inject(pick(this.#random, ["broker shutdown", "broker shutdown", "broker crash"]), {});
      else
        await this.#inject(pick(this.#random, ["power cut", "network outage"]), {
          at: pick(this.#random, units),
        });
    }
  }

  async hitNodes(endMs: number): Promise<void> {
    const { site } = this.#rig;
    const random = this.#random;
    const isAlone = site.nodes.length === 1;
    while (await this.#rest(900_000, endMs)) {
      const at = pick(random, site.nodes);
      await pick(random, [
        () => this.#inject(pick(random, ["power cut", "crash", "shutdown"]), { at }),
        () => this.#inject(pick(random, ["freeze", "network outage"]), { at }),
        () => this.#inject("power cut", {}),
        () => this.#inject("full disk", { at }),
        () => this.#stepClock(at),
        () => this.#damage(at),
        () => this.#pause(),
        () => this.#edit(),
        () => (isAlone ? this.#restore(at) : this.#inject("partition", { at })),
        () => this.#inject(isAlone ? "crash" : "partition", { at }),
      ])();
    }
  }

  async #rest(upToMs: number, endMs: number): Promise<boolean> {
    await this.#rig.sleep(45_000 + this.#random.below(upToMs * this.#rarity));
    return this.#rig.nowMs < endMs;
  }

  /** Lets a fault last. A floor often changes meanwhile, because that is when its report gets lost. */
  async #last(): Promise<void> {
    const rig = this.#rig;
    const forMs = 2000 + this.#random.below(pick(this.#random, [20_000, 150_000, 500_000]));
    rig.look();
    await rig.sleep(forMs / 2);
    rig.changeFloor(pick(this.#random, rig.outputs));
    await rig.sleep(forMs / 2);
  }

  #begin(name: FaultName, options: FaultOptions): () => void {
    const { site } = this.#rig;
    const end = site.inject(name, options);
    const isOfNodes = options.at === undefined || site.nodes.some((node) => node === options.at);
    if (isOfNodes) this.#record(name, true);
    return () => {
      if (isOfNodes) this.#record(name, false);
      end();
    };
  }

  #record(name: FaultName | "damaged runs", isActive: boolean): void {
    const { ledger, nowMs } = this.#rig;
    const spans = ledger.faults.get(name) ?? new Spans();
    ledger.faults.set(name, spans);
    spans.set(isActive, nowMs);
  }

  async #inject(name: FaultName, options: FaultOptions): Promise<void> {
    const end = this.#begin(name, options);
    await this.#last();
    end();
  }

  async #stepClock(at: SimulatedNode): Promise<void> {
    this.#rig.restTriggers();
    await this.#inject("wrong clock", {
      at,
      by: pick(this.#random, ["-1d", "-1h", "-2m", "10m", "1h", "1d"] as const),
    });
    this.#rig.restTriggers();
  }

  async #restore(node: SimulatedNode): Promise<void> {
    const fromMs = this.#rig.nowMs;
    const archive = await node.backUp();
    await this.#last();
    const end = this.#begin("power cut", this.#random.chance(0.5) ? { at: node } : {});
    await this.#last();
    await node.restore(archive);
    this.#rig.ledger.losses.push({ fromMs, toMs: this.#rig.nowMs });
    end();
  }

  /** Takes the database away, or flips a byte in each file of the runs. The log keeps all decisions. */
  async #damage(node: SimulatedNode): Promise<void> {
    const { site, ledger } = this.#rig;
    const { disk } = node.storage;
    const end = this.#begin("crash", { at: node });
    await this.#last();
    const names = this.#random.chance(0.5) ? await disk.list("automations") : [];
    for (const path of names.map((name) => `automations/${name}`)) {
      const written = disk.peek(path).findLastIndex((byte) => byte !== 0);
      if (written > 0) disk.corrupt(path, this.#random.below(written));
    }
    if (names.length === 0) node.storage.loseState();
    site.world.note(`The ${names.length > 0 ? "file of the runs" : "database"} of ${node.name} is damaged.`);
    ledger.losses.push({ fromMs: this.#rig.nowMs, toMs: this.#rig.nowMs });
    end();
    if (names.length > 0) await this.#deleteRuns(node);
  }

  /** A damaged file can stop all automations, with an alert. The operator then deletes it. */
  async #deleteRuns(node: SimulatedNode): Promise<void> {
    const rig = this.#rig;
    const { disk } = node.storage;
    rig.isInMaintenance = true;
    this.#record("damaged runs", true);
    await this.#last();
    this.#record("damaged runs", false);
    const end = this.#begin("crash", { at: node });
    rig.look();
    for (const name of await disk.list("automations")) await disk.remove(`automations/${name}`);
    await disk.syncFolder("automations");
    rig.ledger.losses.push({ fromMs: rig.nowMs, toMs: rig.nowMs });
    rig.isInMaintenance = false;
    end();
  }

  async #pause(): Promise<void> {
    const rig = this.#rig;
    const output = pick(this.#random, rig.outputs);
    for (const isPaused of [true, false]) {
      rig.restTriggers();
      for (const { name, role } of output.automations) {
        rig.record(output, { kind: isPaused ? "pause" : "resume", automation: role });
        await rig.site.request("automation/pause", { name, isPaused });
      }
      if (isPaused) await this.#last();
    }
  }

  /** Renames a device and some automations, and changes the waits of others. */
  async #edit(): Promise<void> {
    const rig = this.#rig;
    rig.isInMaintenance = true;
    rig.look();
    await rig.site.request("device/rename", {
      device: pick(this.#random, rig.outputs).id,
      label: `Unit ${this.#random.u32()}`,
    });
    for (const output of rig.outputs)
      for (const automation of output.automations) {
        if (this.#random.chance(0.3)) automation.waitSeconds = 30 + this.#random.below(500);
        if (!this.#random.chance(0.3)) continue;
        automation.name += "x";
        rig.record(output, { kind: "rename", automation: automation.role });
      }
    await rig.site.configure({ automations: writeRules(rig.outputs).automations });
    rig.isInMaintenance = false;
  }
}
