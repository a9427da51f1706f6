/** One tank of the brewery: the brewer's routine, and the judges of its target, alarms and records. */
import type { addCellar } from "../../../docs/examples/brewery/simulation.mts";
import { displayText } from "../../../host/exports/testing.ts";
import { BatchProgress, PROFILE } from "./batch-progress.ts";
import type { Site } from "./site.ts";
import { DAY, HOUR, MINUTE } from "./time.ts";

export type Cellar = Awaited<ReturnType<typeof addCellar>>;
type Tank = Awaited<ReturnType<Cellar["addTank"]>>;
type Note = { text?: string; fromMs: number; toMs?: number };
type Color = keyof Cellar["hydrometers"];

/** The yeast of every third batch gives up at this gravity. */
const STUCK_GRAVITY = 1.044;
/** A tank gets this long to return to its target after it could not cool. */
const RECOVERY_MS = 2 * HOUR;

export class Fermenter {
  readonly tank: Tank;
  hydrometer!: Cellar["hydrometers"][Color];
  /** It is undefined while the tank is empty. */
  progress: BatchProgress | undefined;
  hasProbe = true;
  /** The brewer does not empty the tank while events are using it. */
  events = 0;
  readonly #site: Site;
  readonly #cellar: Cellar;
  /** The batch's gravity in each minute of the last day. */
  #gravities: number[] = [];
  #target = Number.NaN;

  constructor(site: Site, cellar: Cellar, tank: Tank) {
    this.#site = site;
    this.#cellar = cellar;
    this.tank = tank;
    this.#watchProfile();
    this.#watchTemperature();
    this.#watchYeast();
  }

  /** Brews one batch after another, each with the hydrometer that has lain on the shelf for longest. */
  async work(shelf: Color[], firstNumber: number): Promise<never> {
    const { life, simulated } = this.#site;
    const { board, brew, set, beer } = this.tank;
    for (let number = firstNumber; ; number += 1) {
      const color = shelf.shift() as Color;
      const name = `Batch ${number}`;
      this.hydrometer = this.#cellar.hydrometers[color];
      await this.#awaitCalm();
      await brew(name, PROFILE, color);
      const fromMs = life.nowMs;
      life.log(`${board.id} starts ${name} with the ${color} hydrometer.`);
      this.progress = new BatchProgress();
      while (!this.progress.isDone) {
        await life.pass(10 * MINUTE);
        if (number % 3 === 0 && !life.isCalm && beer.gravity < STUCK_GRAVITY)
          beer.finalGravity = beer.gravity;
      }
      await this.#awaitCalm();
      this.progress = undefined;
      await set({ mode: "empty" });
      const toMs = life.nowMs;
      await life.pass(2000);
      // No fact explains these two cuts, so any alert about them is false.
      const cuts = [board, this.hydrometer.device].map((at) => simulated.inject("power cut", { at }));
      await life.pass(life.minutes(90, 300));
      for (const end of cuts) end();
      await life.pass(20 * MINUTE);
      await this.#awaitCalm();
      await this.hydrometer.put("Shelf");
      shelf.push(color);
      await this.#checkPeriod(name, fromMs, toMs);
    }
  }

  #wasDisturbed(others: readonly string[] = []): boolean {
    const { life, name } = this.#site;
    return life.ledger.wasDisturbed(name, [this.tank.board.id, ...others], life.nowMs);
  }

  async #awaitCalm(): Promise<void> {
    while (this.events > 0 || this.#wasDisturbed()) await this.#site.life.pass(MINUTE);
  }

  async #checkPeriod(name: string, fromMs: number, toMs: number): Promise<void> {
    const { life, simulated } = this.#site;
    const device = this.tank.board.id;
    const { notes } = await simulated.request<{ notes: Note[] }>("notes", { device });
    const periods = notes.filter(({ text }) => text === name);
    life.ledger.expect(`the number of periods of ${name} in ${device}`, periods.length, 1);
    life.ledger.expect(`the start of ${name}`, periods[0]?.fromMs, fromMs - MINUTE, fromMs + MINUTE);
    life.ledger.expect(`the end of ${name}`, periods[0]?.toMs, toMs - MINUTE, toMs + MINUTE);
  }

  /** The target is read from the tank's own display. */
  #watchProfile(): void {
    const { life } = this.#site;
    const { board, beer } = this.tank;
    let upMinutes = 0;
    let failed: BatchProgress | undefined;
    life.every(MINUTE, () => {
      const { progress } = this;
      const { hasPower } = board;
      if (!hasPower && upMinutes > 0) progress?.restart();
      upMinutes = hasPower && progress ? upMinutes + 1 : 0;
      if (progress === undefined) this.#target = Number.NaN;
      progress?.passMinute(beer.gravity, {
        hasPower,
        isWatched: !this.#wasDisturbed([this.hydrometer.device.id]),
      });
      if (progress === undefined || upMinutes % 5 !== 2) return;
      this.#target = Number(/Target (\S+)/.exec(displayText(board.parts.display).join("\n"))?.[1]);
      const [least, most] = progress.targets();
      if ((this.#target >= least && this.#target <= most) || failed === progress) return;
      failed = progress;
      life.ledger.fail(
        `Lost place: ${board.id} has the target ${this.#target}, and not ${least} to ${most}.`,
      );
    });
  }

  /** The rule's limit is 1.5 K for 30 minutes, on rounded readings that are five minutes apart. */
  #watchTemperature(): void {
    const { life, name } = this.#site;
    const { board } = this.tank;
    const about = { site: name, device: board.id, lagMs: 5 * MINUTE };
    const mayAlert = life.tracker({
      ...about,
      what: "has been 1.3 K off for 25 minutes",
      allows: ["off target"],
    });
    const mustAlert = life.tracker({
      ...about,
      what: "has been 1.7 K off for 30 minutes",
      duty: { codes: ["off target"], lastedMs: 30 * MINUTE, withinMs: 7 * MINUTE, to: ["site"] },
    });
    const minutes = { near: 0, far: 0 };
    let hinderedMs = 0;
    life.every(MINUTE, () => {
      const off = Math.abs(board.parts.probe.celsius - this.#target);
      const isMeasured = this.hasProbe && board.hasPower;
      minutes.near = off > 1.3 ? minutes.near + 1 : 0;
      minutes.far = off > 1.7 && isMeasured ? minutes.far + 1 : 0;
      mayAlert(minutes.near >= 25);
      mustAlert(minutes.far >= 30);
      if (!isMeasured || this.#cellar.chiller.celsius > 0 || this.#wasDisturbed(["chiller"]))
        hinderedMs = life.nowMs;
      if (minutes.far % 60 === 1 && life.nowMs - hinderedMs > RECOVERY_MS)
        life.ledger.fail(`Off profile: ${board.id} is ${off} K from its target, although it can cool.`);
    });
  }

  #watchYeast(): void {
    const { life, name } = this.#site;
    const { board, beer } = this.tank;
    const about = { site: name, device: board.id };
    const codes = ["stuck fermentation"];
    const mayAlert = life.tracker({ ...about, what: "has hardly fermented for a day", allows: codes });
    const duty = { codes, withinMs: 80 * MINUTE, to: ["site"] } as const;
    const mustAlert = life.tracker({ ...about, what: "is stuck", duty });
    life.every(MINUTE, () => {
      if (this.progress === undefined) this.#gravities = [];
      else this.#gravities.push(beer.gravity);
      const before = this.#gravities.length > DAY / MINUTE ? this.#gravities.shift() : undefined;
      const fall = (before ?? Number.NaN) - beer.gravity;
      mayAlert(fall < 0.0022);
      mustAlert(fall < 0.0018 && this.hydrometer.device.hasPower);
    });
  }
}
