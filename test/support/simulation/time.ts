/** Virtual time that stands still while a node loads a module or writes one of its small, real files. */
import { setImmediate } from "node:timers/promises";
import { SimulatedClock } from "../../../host/world/clock.ts";

const STORY_MS_MAX = 600_000;

const usesRealFiles = (): boolean => process.getActiveResourcesInfo().some((kind) => kind.includes("Req"));

export class SiteTime extends SimulatedClock {
  constructor() {
    super({ isPure: true });
  }

  override async settle(): Promise<void> {
    await super.settle();
    while (usesRealFiles()) await setImmediate();
  }

  /** Lets time pass until the promise is settled. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => {
      isSettled = true;
    });
    await this.runUntil(() => isSettled, { limitMs: STORY_MS_MAX });
    return work;
  }
}
