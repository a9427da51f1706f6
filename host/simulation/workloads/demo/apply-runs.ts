/**
 * `tardi start --apply N`: changes a setting of all virtual boards as one transaction, again and again while
 * gateways are killed, and looks after each at what the boards themselves report.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { TardigradeError } from "../../../../protocols/error.ts";
import { askUntilDecided } from "../../../client/apply-client.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";
import type { Verb } from "../../../gateway/assembly/operation-table.ts";
import type { ShadowView } from "../../../model/service/shadows.ts";
import { askEach } from "./ask-each.ts";

const TAG = "greenhouses";
const SETTING = "fanOnC";

export interface ApplyCount {
  committed: number;
  aborted: number;
  /** Runs after which the boards did not all come to have what the outcome says. */
  half: number;
}

export class ApplyRuns {
  readonly count: ApplyCount = { committed: 0, aborted: 0, half: 0 };
  readonly #bridge: BridgeClient;
  readonly #devices: readonly string[];
  isOver = false;

  constructor(bridge: BridgeClient, devices: readonly string[]) {
    this.#bridge = bridge;
    this.#devices = devices;
  }

  async tag(): Promise<void> {
    const isTagged = await this.#all("device/note", { addTags: [TAG] }, () => true);
    if (!isTagged || !(await this.#all("shadow/get", {}, ({ reported }) => SETTING in reported)))
      throw new TardigradeError(
        "ARGUMENT",
        `--apply changes the setting ${SETTING}, but not all boards report that setting.`,
      );
    // For the tags to be copied to the node that speaks for the site.
    await sleep(1000);
  }

  async run(runs: number): Promise<void> {
    let inForce: number | undefined;
    for (let run = 1; run <= runs && !this.isOver; run += 1) {
      const value = 30 + run / 16;
      const { state } = await askUntilDecided(this.#bridge, TAG, {
        desired: { [SETTING]: value },
        id: crypto.randomUUID(),
      });
      if (state === "committed") inForce = value;
      const isRight = (now: unknown): boolean => (inForce === undefined ? now !== value : now === inForce);
      const isWhole = await this.#all(
        "shadow/get",
        {},
        ({ desired, reported }) => isRight(desired[SETTING]) && isRight(reported[SETTING]),
      );
      this.count[isWhole ? state : "half"] += 1;
    }
    this.isOver = true;
  }

  #all(verb: Verb, body: object, holds: (answer: ShadowView) => boolean): Promise<boolean> {
    return askEach(this.#bridge, this.#devices, { verb, body, holds });
  }
}
