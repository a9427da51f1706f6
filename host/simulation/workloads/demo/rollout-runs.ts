/**
 * `tardi start --rollout`: all boards get a new version, and then one with a bug is tried. The node that leads
 * is killed in each wave. What the boards run afterwards is asked of each.
 */

import { cp, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { buildApp } from "../../../../boards/toolchain/build.ts";
import type { SigningKey } from "../../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../../boards/toolchain/release/make.ts";
import { ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";
import { followRollout, uploadRelease } from "../../../client/rollout-client.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { RolloutView } from "../../../model/service/rollouts.ts";
import { note } from "../../../terminal/output.ts";
import { rolloutProgress, rolloutText } from "../../../terminal/rollout-text.ts";
import { askEach } from "./ask-each.ts";

const TAG = "greenhouses";
const [GOOD, FAULTY] = ["2.0.0", "2.1.0"];
/** Every tenth board is set so, and the faulty version crashes on that value. */
const DRY = { tag: "cacti", desired: { pumpOnPercent: 0 } };
const SETUP = /export function setup\(\).*\{/;
const BUG = 'every(SAMPLE_MS, () => { if (pumpOnPercent.value === 0) throw new Error("no threshold"); });';
const SETTLE_MS = 3000;
const WATCH_MS = 5000;

export interface Releases {
  readonly good: Uint8Array;
  readonly faulty: Uint8Array;
}

export interface RolloutCount {
  readonly rollouts: RolloutView[];
  /**
   * The good version is on every board, and the faulty one stopped in the first wave that could show its bug.
   */
  isRight: boolean;
}

export async function makeReleases(
  app: string,
  { key, folder }: { key: SigningKey; folder: string },
): Promise<Releases> {
  const release = async (path: string, version: string, sequence: number): Promise<Uint8Array> => {
    const built = await buildApp({ path, board: "pico" });
    return makeRelease(
      { ...built, manifest: { ...built.manifest, version } },
      { key, sequence, settleMs: SETTLE_MS },
    );
  };
  const faulty = join(folder, "greenhouse/app.ts");
  await cp(dirname(app), dirname(faulty), { recursive: true });
  await writeFile(faulty, withBug(await readFile(app, "utf8")));
  return { good: await release(app, GOOD, 1), faulty: await release(faulty, FAULTY, 2) };
}

/** Returns the greenhouse's source with the bug in it. */
export function withBug(source: string): string {
  return source.replace(SETUP, (head) => head + BUG);
}

interface Site {
  readonly bridge: BridgeClient;
  readonly devices: readonly string[];
  /** By its name, where there are several. */
  kill(gateway: string | undefined): Promise<void>;
}

export class RolloutRuns {
  readonly count: RolloutCount = { rollouts: [], isRight: false };
  readonly #site: Site;
  isOver = false;

  constructor(site: Site) {
    this.#site = site;
  }

  async run({ good, faulty }: Releases): Promise<void> {
    const { bridge, devices } = this.#site;
    const dry = devices.filter((_, at) => at % 10 === Math.min(9, devices.length - 1));
    await this.#tag(dry);
    const ids = [(await uploadRelease(bridge, good)).id, (await uploadRelease(bridge, faulty)).id];
    for (const id of ids) if (!this.isOver) await this.#rollOut(id);
    const [first, second] = this.count.rollouts;
    const runsGood = ({ version, state, stopped, firmware }: DeviceSummary) =>
      version === GOOD && firmware?.sequence === 1 && state === "online" && !stopped;
    this.count.isRight =
      first?.state === "done" &&
      second?.state === "reverted" &&
      // That is the canary, unless it is too small to hold one board of each kind.
      second.wave === second.waveDevices?.findIndex((wave) => wave.some((id) => dry.includes(id))) &&
      (await askEach(bridge, devices, { verb: "device", holds: runsGood }));
    this.isOver = true;
  }

  async #tag(dry: readonly string[]): Promise<void> {
    const { bridge, devices } = this.#site;
    const isReady =
      (await askEach(bridge, devices, { verb: "device/note", body: { addTags: [TAG] } })) &&
      (await askEach(bridge, dry, { verb: "device/note", body: { addTags: [DRY.tag] } })) &&
      (await askEach(bridge, dry, { verb: "shadow/set", body: { desired: DRY.desired } }));
    if (!isReady)
      throw new TardigradeError("TIMED_OUT", "Not all boards connected in time; try fewer with --virtual.");
    // What the first wave is compared with.
    await sleep(WATCH_MS);
  }

  async #rollOut(release: string): Promise<void> {
    const { bridge, kill } = this.#site;
    const request = { release, target: `tag:${TAG}`, watchMs: WATCH_MS };
    let rollout = await bridge.request("rollout/start", request, { timeoutMs: 30_000 });
    const show = rolloutProgress();
    let killedIn = -1;
    for await (rollout of followRollout(bridge, rollout.id)) {
      show(rollout);
      if (this.isOver || rollout.state === "paused") break;
      const { untouched, waiting, ...begun } = rollout.waves[rollout.wave] ?? {};
      if (killedIn === rollout.wave || Object.keys(begun).length === 0) continue;
      const leader = await bridge.request("info").catch(ignoring(OUTAGES));
      if (leader === undefined) continue;
      killedIn = rollout.wave;
      await kill(leader.shared?.gateway);
    }
    note(rolloutText(rollout));
    this.count.rollouts.push(rollout);
  }
}
