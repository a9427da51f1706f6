/**
 * Plays events into a rollout to three boards, while a person keeps changing their set points. The judge reads each board's
 * boot record and its own reports, and holds them against what the rollouts say.
 */
import assert from "node:assert/strict";
import { crc32 } from "node:zlib";
import { isOpen, type ReleaseTools, type RolloutView } from "../../../host/model/service/rollouts.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import { decodeMessage } from "../../../protocols/message.ts";
import { releaseOf } from "./releases.ts";
import { RELEASE_TOOLS, RolloutFleet } from "./rollout-fleet.ts";

export const IN_CM = "test/fixtures/apps/tank-in-cm/app.ts";
export const IN_MM = "test/fixtures/apps/tank-in-mm/app.ts";
export const EVENTS = ["removal", "replacement", "second rollout", "revert", "offline", "restart"] as const;
export type StoryEvent = (typeof EVENTS)[number];

const IDS = ["b0", "b1", "b2"] as const;
/** After these times, an event meets a transfer, a trial, a watch, a later wave, or a rollout that has ended. */
const PAUSES_MS = [20, 300, 1200, 2500, 5000, 9000, 20_000];
const LOOK_MS = 1000;
/** A rollout waits for ten minutes for a board that has gone in its trial, so that board returns after this time. */
const OUTAGE_MS_MAX = 40_000;
const END_MS_MAX = 300_000;
/** A new board has the old one's values within this time. */
const RESTORED_MS = 25_000;

const FILES = await Promise.all(
  [1, 2].map((sequence) => releaseOf(sequence, { boards: ["virtual"], trialMs: 60_000 }, IN_MM)),
);
const prepared = new Map<string, Promise<PreparedUpdate>>();
/** All stories share the images, and none compares two releases, because that work would be most of their cost. */
const TOOLS: ReleaseTools = {
  read: RELEASE_TOOLS.read,
  crashFrames: RELEASE_TOOLS.crashFrames,
  prepare: (...given: Parameters<typeof RELEASE_TOOLS.prepare>) => {
    const key = `${crc32(given[0])} ${JSON.stringify(given[3]?.image)} ${given[3]?.files.length}`;
    return prepared.getOrInsertComputed(key, () => RELEASE_TOOLS.prepare(...given));
  },
};

export class RolloutStory {
  readonly #fleet: RolloutFleet;
  /** What has happened so far, for the message of a failure. */
  readonly #told: string[] = [];
  /** The set point in cm that each board has last reported, and the one that the person has chosen. */
  readonly #held = new Map<string, number>();
  readonly #chosen = new Map<string, number>();
  /** What each board ran when a rollout began, by the rollout's number. That number is its release's sequence too. */
  readonly #before = new Map<number, Map<string, number>>();
  /** The time of each rollout's last judged end, and the boards that it has spoken of. */
  readonly #judged = new Map<number, { readonly sinceMs: number; readonly boards: RolloutFleet["boards"] }>();
  readonly #removed = new Set<string>();
  #offline: string | undefined;
  #isReverted = false;

  private constructor(fleet: RolloutFleet) {
    this.#fleet = fleet;
    fleet.onSent = (id, bytes) => this.#hear(id, bytes);
  }

  /** The seed chooses the waves, the pauses, and the board that each event hits. */
  static async play(events: readonly StoryEvent[], seed: number): Promise<void> {
    const story = new RolloutStory(await RolloutFleet.empty(seed, TOOLS));
    try {
      await story.#play(events);
    } catch (cause) {
      const rollouts = (await story.#rollouts()).map(({ id, state, reason, waves, waveDevices, problems }) =>
        JSON.stringify({ id, state, reason, waves, waveDevices, problems }),
      );
      throw new Error([`Seed ${seed}: ${story.#told.join(", ")}.`, ...rollouts].join("\n"), { cause });
    } finally {
      await story.#fleet.settle(story.#fleet.gateway.close());
    }
  }

  async #play(events: readonly StoryEvent[]): Promise<void> {
    const fleet = this.#fleet;
    const random = fleet.random.fork("story");
    const waves = random.chance(0.5) ? [100] : [30, 100];
    for (const id of IDS) await fleet.add(id, { app: IN_CM });
    await this.#choose();
    await this.#start(1, waves);
    for (const event of events) {
      const pauseMs = PAUSES_MS[random.below(PAUSES_MS.length)] as number;
      const id = this.#present[random.below(this.#present.length)] as string;
      await this.#pass(pauseMs);
      if (random.chance(0.5)) await this.#choose();
      this.#told.push(`after ${pauseMs} ms ${event} (${id})`);
      await this.#happen(event, id, waves);
    }
    await this.#waitForEnd();
    await this.#endOutage();
    await this.#pass(RESTORED_MS);
    await this.#waitForEnd();
    await this.#judgeEnd(events);
  }

  async #happen(event: StoryEvent, id: string, waves: readonly number[]): Promise<void> {
    const fleet = this.#fleet;
    if (event === "restart") await fleet.cutGatewayPower();
    else if (event === "replacement") await fleet.add(id, { app: IN_CM });
    else if (event === "revert") await this.#revert();
    else if (event === "second rollout") {
      await this.#waitForEnd();
      // A rollout that has paused itself still has its boards.
      if ((await this.#rollouts()).some(isOpen)) await this.#revert();
      await this.#waitForEnd();
      await this.#start(2, waves);
    } else {
      fleet.unplug(id);
      if (event === "offline") this.#offline = id;
      else {
        this.#removed.add(id);
        await fleet.settle(fleet.gateway.remove(id));
      }
    }
  }

  get #present(): readonly string[] {
    return IDS.filter((id) => !this.#removed.has(id));
  }

  async #start(sequence: number, waves: readonly number[]): Promise<void> {
    const fleet = this.#fleet;
    const { id: release } = await fleet.settle(fleet.gateway.addRelease(FILES[sequence - 1] as Uint8Array));
    this.#before.set(sequence, new Map(IDS.map((id) => [id, fleet.sequenceOf(id)])));
    await fleet.start({ release, waves, patienceMs: 15_000 });
  }

  /** Tries the first rollout, and follows the refusal that names the second. */
  async #revert(): Promise<void> {
    this.#isReverted = true;
    await this.#fleet.steer("revert", 1).catch((error: Error) => {
      assert.match(error.message, /rollout 2/);
      return this.#fleet.steer("revert", 2);
    });
  }

  /** Sets another value at each board, under the name and in the unit that the gateway shows. */
  async #choose(): Promise<void> {
    const fleet = this.#fleet;
    this.#told.push("new values");
    for (const id of this.#present) {
      const cm = 50 + 10 * this.#told.length + IDS.indexOf(id as "b0");
      const isRenamed = fleet.gateway.device(id)?.reported?.stopLevel !== undefined;
      await fleet.settle(fleet.gateway.setDesired(id, isRenamed ? { stopLevel: 10 * cm } : { stop: cm }));
      this.#chosen.set(id, cm);
    }
  }

  #hear(id: string, bytes: Uint8Array): void {
    const decoded = decodeMessage(bytes);
    if (!decoded.ok || decoded.message.kind !== "shadow") return;
    for (const { key, value } of decoded.message.entries)
      this.#held.set(id, Number(value) / (key === "stopLevel" ? 10 : 1));
  }

  async #rollouts(): Promise<readonly RolloutView[]> {
    return (await this.#fleet.settle(this.#fleet.gateway.firmware())).rollouts;
  }

  /** Judges each rollout as soon as it has ended. Returns whether one is still at work. */
  async #pass(ms: number): Promise<boolean> {
    await this.#fleet.clock.advance(ms);
    const rollouts = await this.#rollouts();
    for (const rollout of rollouts) {
      if (isOpen(rollout) || this.#judged.get(rollout.id)?.sinceMs === rollout.sinceMs) continue;
      this.#judged.set(rollout.id, { sinceMs: rollout.sinceMs, boards: new Map(this.#fleet.boards) });
      this.#judge(rollout, this.#present, true);
    }
    return rollouts.some((one) => isOpen(one) && one.state !== "paused");
  }

  async #waitForEnd(): Promise<void> {
    for (let waitedMs = 0; await this.#pass(LOOK_MS); waitedMs += LOOK_MS) {
      assert.ok(waitedMs < END_MS_MAX, "A rollout does not end.");
      if (waitedMs === OUTAGE_MS_MAX) await this.#endOutage();
    }
  }

  async #endOutage(): Promise<void> {
    if (this.#offline !== undefined && !this.#removed.has(this.#offline))
      await this.#fleet.plugIn(this.#offline);
  }

  /** A board that the rollout does not name as a problem must run what the rollout's state says. */
  #judge(rollout: RolloutView, ids: readonly string[], countsWaves: boolean): void {
    const { id: sequence, state, waves, waveDevices = [], problems } = rollout;
    const fleet = this.#fleet;
    for (const [wave, devices] of waveDevices.entries()) {
      const running = devices.filter((id) => fleet.sequenceOf(id) === sequence);
      if (countsWaves)
        assert.ok(
          (waves[wave]?.updated ?? 0) <= running.length,
          `Wave ${wave + 1} counts too many as updated.`,
        );
      for (const id of devices.filter((one) => ids.includes(one))) {
        const problem = problems.find(({ device }) => device === id)?.problem;
        const runs = fleet.sequenceOf(id);
        const allowed = state === "done" ? [sequence] : [0, this.#before.get(sequence)?.get(id)];
        if (problem === undefined)
          assert.ok(allowed.includes(runs), `${id} runs ${runs} after rollout ${sequence}.`);
        else if (/was replaced|has not received/.test(problem))
          assert.notEqual(runs, sequence, `${id} runs the release after all.`);
      }
    }
  }

  async #judgeEnd(events: readonly StoryEvent[]): Promise<void> {
    const fleet = this.#fleet;
    const rollouts = await this.#rollouts();
    // The newest comes first. Only a board that goes silent, or a person, may take a sound release back.
    const last = rollouts.toSorted((a, b) => b.sinceMs - a.sinceMs)[0] as RolloutView;
    if (!events.includes("offline") && !this.#isReverted)
      assert.deepEqual(new Set(rollouts.map(({ state }) => state)), new Set(["done"]));
    const { boards } = this.#judged.get(last.id) ?? {};
    const same = this.#present.filter((id) => boards?.get(id) === fleet.boards.get(id));
    if (!isOpen(last)) this.#judge(last, same, false);
    for (const id of this.#present) {
      assert.equal(fleet.gateway.device(id)?.version, `1.${fleet.sequenceOf(id)}.0`, `the version of ${id}`);
      assert.equal(this.#held.get(id), this.#chosen.get(id), `the set point of ${id}`);
      assert.deepEqual(
        fleet.gateway.outputs(id).flatMap(({ problem }) => problem ?? []),
        [],
        `the outputs of ${id}`,
      );
    }
    assert.deepEqual(fleet.fatal, []);
  }
}
