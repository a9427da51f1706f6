/** A gateway's side of an update in few lines, for boards that run in their own time. */
import { ChunkSource } from "../../../host/gateway/services/updates/chunk-source.ts";
import type { PreparedUpdate } from "../../../protocols/manifest.ts";
import type { UpdateStatus } from "../../../protocols/messages.generated.ts";
import { ERRORS, PROTOCOL_MINOR, UPDATE_ACTIONS, UPDATE_STATES } from "../../../protocols/table.ts";
import { StreamRig } from "../boards/stream-rig.ts";
import type { TargetBoard } from "../boards/target.ts";
import { packedIfPossible } from "./releases.ts";

const ASK = { action: "ask", bytes: undefined } as const;

export class UpdateSender<Board extends TargetBoard> {
  readonly board: Board;
  rig: StreamRig;
  /** The bytes of the last update's chunks. */
  chunkBytes = 0;
  #requests = 0;
  readonly #sent: PreparedUpdate[] = [];

  constructor(board: Board) {
    this.board = board;
    this.rig = rigOf(board);
  }

  /** Returns true if the test has halted the board at its reset, where it may leave the last request unanswered. */
  protected isHalted(): boolean {
    return false;
  }

  /** Sends an update, and returns once the board has refused it or is about to restart. */
  async send(update: PreparedUpdate): Promise<string | undefined> {
    const { sequence, manifest } = update;
    let status = await this.#request("offer", sequence, { bytes: manifest });
    const { baseCrc = 0, appCrc } = status;
    const running = appCrc === undefined ? undefined : { baseCrc, appCrc };
    const packed = packedIfPossible(update, running, this.#sent);
    const chunks = new ChunkSource(packed);
    if (packed !== update) this.#sent.push(update);
    this.chunkBytes = 0;
    while (status.code === 0 && ["receiving", "checking", "ready"].includes(stateOf(status))) {
      if (this.isHalted()) return undefined;
      const { action, bytes } = stateOf(status) === "receiving" ? chunks.next(status) : ASK;
      this.chunkBytes += bytes?.length ?? 0;
      status = await this.#request(action, sequence, bytes && { offset: status.offset, bytes });
    }
    return errorName(status.code);
  }

  /** Returns the refusal, or what `settled` returns. */
  async update(update: PreparedUpdate): Promise<string> {
    return (await this.send(update)) ?? this.settled();
  }

  async revert(sequence: number): Promise<string> {
    return (await this.takeBack(sequence)) ?? this.settled();
  }

  /** Returns once the board has refused the revert or is about to restart. */
  async takeBack(sequence: number): Promise<string | undefined> {
    return errorName((await this.#request("revert", sequence)).code);
  }

  /** Waits for the end of a trial. Returns the app's version, and why the last release failed if it did. */
  async settled(): Promise<string> {
    await this.#request("ask", 0);
    const latest = () => this.rig.of("updateStatus").at(-1) as UpdateStatus;
    await this.until("the end of the update", () => stateOf(latest()) === "idle");
    return `${this.rig.hello?.version} ${errorName(latest().failedCode) ?? ""}`.trim();
  }

  async #request(
    action: (typeof UPDATE_ACTIONS)[number],
    sequence: number,
    more = {},
  ): Promise<UpdateStatus> {
    const request = ++this.#requests;
    const { hello } = this.rig;
    const answer = () => this.rig.of("updateStatus").find((status) => status.request === request);
    this.rig.send({ kind: "update", request, action: UPDATE_ACTIONS.indexOf(action), sequence, ...more });
    const hasWaited = () => answer() !== undefined || this.rig.hello !== hello || this.isHalted();
    await this.until(`an answer to ${action}`, hasWaited);
    if (this.isHalted()) return this.rig.of("updateStatus").at(-1) as UpdateStatus;
    // A new session drops what was on its way.
    return answer() ?? this.#request(action, sequence, more);
  }

  async until(what: string, holds: () => boolean): Promise<void> {
    if (!(await this.rig.until(10_000, holds))) throw new Error(`The test has waited in vain for ${what}.`);
  }
}

export const rigOf = (board: TargetBoard) => Object.assign(new StreamRig(board), { minor: PROTOCOL_MINOR });
const stateOf = ({ state }: UpdateStatus) => UPDATE_STATES[state] as string;
const errorName = (code: number) => Object.entries(ERRORS).find(([, { number }]) => number === code)?.[0];
