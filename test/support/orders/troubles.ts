/** What can happen to a site's programs and its disk. Both stages use these events. */
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Dispose } from "../../../host/io/seams.ts";
import { editSettings } from "../../../host/server/settings/edit.ts";
import type { SimulatedNode } from "../../../host/simulation/tools/site/node.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { type Program, type Story, textOf } from "./orders.ts";

const FAULTS = {
  gateway: { stop: "shutdown", crash: "crash" },
  broker: { stop: "broker shutdown", crash: "broker crash" },
} as const;

/** Every story of one setting begins alike, so they share the backup that is taken before their first event. */
const backups = new Map<string, string>();

export class Troubles {
  /** What brings each program back that is down. */
  readonly down = new Map<Program, Dispose>();
  readonly #story: Story;
  readonly #site: SimulatedSite;
  readonly #load: string;
  #freeDisk: Dispose | undefined;
  #changes = 0;
  #backup = "";

  /** In a site of several nodes, faults hit the one that commands the device `load`. */
  constructor(story: Story, site: SimulatedSite, load: string) {
    this.#story = story;
    this.#site = site;
    this.#load = load;
  }

  get isDiskFull(): boolean {
    return this.#freeDisk !== undefined;
  }

  /** Nobody keeps the site from running. */
  get isGatewayUp(): boolean {
    return this.#story.nodes > 1 || !this.down.has("gateway");
  }

  /** Takes the backup, if the story needs one. */
  async prepare(): Promise<void> {
    if (!this.#story.steps.some(({ event }) => event === "restore")) return;
    const key = textOf({ ...this.#story, steps: [] });
    this.#backup = backups.get(key) ?? (await this.#backUp());
    backups.set(key, this.#backup);
  }

  end(program: keyof typeof FAULTS, how: "stop" | "crash"): void {
    const where = program === "gateway" ? { at: this.#node } : {};
    this.down.set(program, this.#site.inject(FAULTS[program][how], where));
  }

  bringBack(program: Program): void {
    this.down.get(program)?.();
    this.down.delete(program);
  }

  fillDisk(): void {
    this.#freeDisk = this.#site.inject("full disk", { at: this.#node });
  }

  makeRoom(): void {
    this.#freeDisk?.();
    this.#freeDisk = undefined;
  }

  /** The backup goes onto a new disk, and the gateway starts. */
  async restore(): Promise<void> {
    const node = this.#node;
    const release = node.down.begin();
    node.kill({ hasPower: false });
    this.makeRoom();
    this.bringBack("gateway");
    await node.restore(this.#backup);
    release();
  }

  /** A running gateway restarts inside its process for this key. */
  async changeSettings(): Promise<void> {
    const site = this.#site;
    this.#changes += 1;
    const set = { "http.requestsPerSecond": 500 + this.#changes };
    if (site.nodes.length > 1) return site.configure(set);
    const author = { who: "operator", via: "cli", timeMs: site.world.nowMs } as const;
    await site.world.clock.outside(() => editSettings(this.#node.openConfig(), { set }, author));
  }

  get #node(): SimulatedNode {
    const site = this.#site;
    const running = site.nodes.find(({ isRunning }) => isRunning);
    return site.ownerOf(this.#load) ?? running ?? (site.nodes[0] as SimulatedNode);
  }

  async #backUp(): Promise<string> {
    const folder = mkdtempSync(join(tmpdir(), "tardigrade-orders-"));
    process.setMaxListeners(process.getMaxListeners() + 1);
    process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
    const archive = join(folder, "backup.tar.gz");
    copyFileSync(await this.#node.backUp(), archive);
    return archive;
  }
}
