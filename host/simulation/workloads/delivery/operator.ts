/**
 * Replaces nodes and restores the site with the real commands, one job at a time. Other faults make these
 * commands fail, and the operator then repeats them.
 */
import { isTardigradeError } from "../../../../protocols/error.ts";
import { readRemoval } from "../../../config/membership-file.ts";
import type { Dispose } from "../../../io/seams.ts";
import {
  found,
  hasAllVoters,
  joinThrough,
  removeThrough,
  startWitness,
} from "../../tools/site/membership.ts";
import { SimulatedNode } from "../../tools/site/node.ts";
import type { SimulatedSite } from "../../tools/site/site.ts";
import type { Gateways } from "./gateways.ts";
import type { Run } from "./types.ts";

/** Nobody restores a site in less time. */
const RESTORE_MS = 20_000;
/** A backup must miss nothing, so it waits for a site that stays calm. */
const CALM = { forMs: 2_000, withinMs: 20_000 };
/** A removed node tries to hand over for at least 20 s, by a clock that may be fast. */
const HANDOVER_MS_MIN = 19_000;
const AGAIN_MS = 500;

export class Operator {
  /** The step that is under way. */
  job: string | undefined;
  /** The node that is being removed, and therefore refuses devices. */
  leaving: SimulatedNode | undefined;
  /** No other fault begins during a restore. */
  isRestoring = false;
  removals = 0;
  restores = 0;
  readonly #run: Run;
  readonly #gateways: Gateways;
  readonly #site: SimulatedSite;
  /** A site of two gateways has one. */
  readonly #witness: SimulatedNode | undefined;

  constructor(run: Run, gateways: Gateways) {
    this.#run = run;
    this.#gateways = gateways;
    this.#site = gateways.sites[0] as SimulatedSite;
    if (this.#site.nodes.length === 2)
      this.#witness = new SimulatedNode(this.#site, {}, { name: "witness", number: 3 });
  }

  async install(): Promise<void> {
    for (const site of this.#gateways.sites) await site.open();
    if (this.#witness) await startWitness(this.#site, this.#witness, this.#site.node);
    if (this.#run.options.copies) await this.#finish();
  }

  async loseDisk(node: SimulatedNode, awayMs: number): Promise<void> {
    if (this.job !== undefined || !this.#gateways.disks.mayLose(node)) return;
    this.#run.note(`lost-disk: ${node.name}`);
    await this.#replace(node, awayMs);
  }

  /** The disk is thrown away as soon as the node reports that the others have its readings. */
  async removeAndJoin(node: SimulatedNode, awayMs: number): Promise<void> {
    if (this.job !== undefined || node.running === undefined || !this.#gateways.disks.areJoined) return;
    this.#run.note(`remove-and-join: ${node.name}`);
    this.leaving = node;
    const uncopiedBytes = (): number | undefined => readRemoval(node.data)?.uncopiedBytes;
    const { world } = this.#run;
    const patientUntilMs = world.nowMs + HANDOVER_MS_MIN;
    const stopStarting = world.every(AGAIN_MS, () => {
      if (!uncopiedBytes()) return;
      if (world.nowMs < patientUntilMs)
        this.#run.violated(
          `${node.name} was removed, and stopped without waiting for the others to copy its log`,
        );
      // A node that could not hand over asks to be started again.
      node.start();
    });
    await this.#repeat(`the removal of ${node.name}`, node, (member) =>
      removeThrough(this.#site, node, member, { isImmediate: false }),
    );
    await this.#repeat(`the handover of ${node.name}`, node, async () => uncopiedBytes() === 0);
    stopStarting();
    this.#run.note(`remove-and-join: ${node.name} is removed`);
    this.removals += 1;
    this.leaving = undefined;
    await this.#replace(node, awayMs);
  }

  /**
   * The whole site is lost just after a backup of one node. That node is restored and runs alone for a while.
   * Then it becomes a site again, and new nodes join it.
   */
  async restore(node: SimulatedNode, cutDevices: (isCutOff: boolean) => void): Promise<void> {
    if (this.job !== undefined) return;
    const run = this.#run;
    this.job = "the restore";
    this.isRestoring = true;
    run.note("restore: the devices are switched off for a backup");
    cutDevices(true);
    if ((await run.settle(() => this.#gateways.unsettled(), CALM)) === undefined) {
      run.note(`restore: from the backup of ${node.name}`);
      this.restores += 1;
      const archive = await node.backUp();
      const releases = new Map(this.#site.nodes.map((one) => [one, this.#destroy(one, one === node)]));
      await this.#witness?.wipe();
      await run.world.pass(RESTORE_MS);
      await node.restore(archive);
      releases.get(node)?.();
      cutDevices(false);
      await run.world.pass(RESTORE_MS / 2);
      run.note(`restore: ${node.name} becomes a site again`);
      await found(this.#site, node);
      await run.world.pass(RESTORE_MS / 2);
      for (const [other, release] of releases) if (other !== node) await this.#join(other).then(release);
      if (this.#witness) await this.#join(this.#witness);
    }
    cutDevices(false);
    this.isRestoring = false;
    await this.#finish();
  }

  async #replace(node: SimulatedNode, awayMs: number): Promise<void> {
    this.job = `the replacement of ${node.name}`;
    const release = this.#destroy(node, false);
    await this.#run.world.pass(awayMs);
    await this.#join(node);
    release();
    await this.#finish();
  }

  /** Returns what lets the node start again. */
  #destroy(node: SimulatedNode, hasBackup: boolean): Dispose {
    this.#gateways.crash(node, { hasPower: false });
    if (!hasBackup) this.#gateways.disks.lose(node);
    return node.down.begin();
  }

  #join(node: SimulatedNode): Promise<void> {
    return this.#repeat(`the joining of ${node.name}`, node, async (member) => {
      // The name may still belong to the lost node, or to an attempt that has failed halfway.
      await removeThrough(this.#site, node, member);
      await node.wipe();
      await (node === this.#witness ? startWitness : joinThrough)(this.#site, node, member);
      this.#run.note(`${node.name} has joined through ${member.name}`);
    });
  }

  /** The site can lose another node only when the new ones vote. */
  async #finish(): Promise<void> {
    await this.#repeat("the choice of voters", undefined, (member) => hasAllVoters(this.#site, member));
    this.job = undefined;
  }

  /** Runs a command on the running nodes in turn, until it neither fails nor returns false. */
  async #repeat(
    job: string,
    except: SimulatedNode | undefined,
    command: (member: SimulatedNode) => Promise<unknown>,
  ): Promise<void> {
    this.job = job;
    for (let turn = 0; ; turn += 1) {
      const members = this.#site.nodes.filter((node) => node !== except && node.isRunning);
      const member = members[turn % members.length];
      try {
        if (member !== undefined && (await command(member)) !== false) return;
      } catch (error) {
        if (!isTardigradeError(error)) throw error;
        this.#run.note(`${job} fails at ${member?.name}: ${error.code}`);
      }
      await this.#run.world.pass(AGAIN_MS);
    }
  }
}
