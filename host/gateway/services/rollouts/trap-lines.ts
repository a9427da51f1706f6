/**
 * Logs the source line of a device's trap. A board reports only a location code, and the release that it ran
 * at that moment has the source map. That release may have been rolled back by the time the trap arrives, so
 * this file remembers which release each of a device's last boots ran.
 */
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { UPDATE_STATES } from "../../../../protocols/table.ts";
import type { ReleaseTools } from "../../../model/service/rollouts.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { RolloutStore } from "./rollout-store.ts";

interface Trap {
  readonly device: string;
  readonly app: string;
  readonly board: string;
  readonly boot: number;
  readonly detail: number;
  /** The ticks that it has waited for the board's status, which can arrive after it. */
  ticks: number;
}

/** Beyond these, a trap keeps only its location code, which `tardi logs --app` can read. */
const WAITING_MAX = 256;
const TICKS_MAX = 3;
const BOOTS_MAX = 4;
/** Beyond it, all texts are worked out again. */
const TEXTS_MAX = 256;

export class TrapLines {
  readonly #host: GatewayHost;
  readonly #trapText: NonNullable<ReleaseTools["trapText"]>;
  readonly #store: () => Promise<RolloutStore>;
  /** By device, the sequence number of the release that each boot ran. */
  readonly #sequences = new Map<string, Map<number, number>>();
  /** The last revision that each device has reported. It may have returned to an image without one since. */
  readonly #revisions = new Map<string, string>();
  /** An app that traps at one place again and again waits here once. */
  readonly #waiting = new Map<string, Trap>();
  readonly #texts = new Map<string, string>();
  #isBusy = false;

  constructor(
    host: GatewayHost,
    trapText: NonNullable<ReleaseTools["trapText"]>,
    store: () => Promise<RolloutStore>,
  ) {
    this.#host = host;
    this.#trapText = trapText;
    this.#store = store;
  }

  updateStatus(device: string, { state, running }: UpdateStatus): void {
    const boot = this.#host.session(device)?.helloBoot;
    // The status of a board that restarts does not say what it runs.
    if (boot === undefined || UPDATE_STATES[state] === "restarting") return;
    const boots = this.#sequences.get(device) ?? new Map<number, number>();
    this.#sequences.set(device, boots.set(boot, running));
    if (boots.size > BOOTS_MAX) boots.delete(boots.keys().next().value as number);
  }

  applied(applied: readonly Applied[]): void {
    for (const one of applied) {
      if ((one.type === "hello" || one.type === "error") && one.row.revision !== undefined)
        this.#revisions.set(one.row.id, one.row.revision);
      if (one.type !== "error" || one.error?.code !== "APP_TRAP" || this.#waiting.size >= WAITING_MAX)
        continue;
      const { id: device, app, board } = one.row;
      const { detail } = one.error.context;
      if (typeof detail === "number" && detail % 2 ** 32 !== 0)
        this.#waiting.set(`${device} ${one.boot} ${detail}`, {
          device,
          app,
          board,
          boot: one.boot,
          detail,
          ticks: 0,
        });
    }
  }

  async tick(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    for (const [key, trap] of [...this.#waiting]) {
      const sequence = this.#sequences.get(trap.device)?.get(trap.boot);
      trap.ticks += 1;
      if (sequence !== undefined || trap.ticks >= TICKS_MAX) this.#waiting.delete(key);
      // Firmware that was flashed by cable has the number 0, and no release.
      if (!sequence) continue;
      const { logger } = this.#host;
      const { device } = trap;
      await this.#textOf(trap, sequence).then(
        (text) => text !== undefined && logger.warn(text, { device }),
        (error: Error) =>
          logger.warn(`The line of the app's trap could not be found: ${error.message}`, { device }),
      );
    }
    this.#isBusy = false;
  }

  async #textOf({ device, app, board, detail }: Trap, sequence: number): Promise<string | undefined> {
    const store = await this.#store();
    const release = (await store.releases()).find((one) => one.name === app && one.sequence === sequence);
    if (release === undefined) return undefined;
    const hasRevisions = release.needs?.[0]?.revision !== undefined;
    const revision = hasRevisions ? this.#revisions.get(device) : undefined;
    const key = `${release.id} ${board} ${revision} ${detail}`;
    const text =
      this.#texts.get(key) ??
      (await this.#trapText({ file: await store.file(release.id), board, revision, detail }));
    if (this.#texts.size >= TEXTS_MAX) this.#texts.clear();
    this.#texts.set(key, text);
    return `The app ${release.name} ${release.version} trapped: ${text}.`;
  }
}
