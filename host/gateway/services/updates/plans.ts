/** What to ask of a board next, given its answer to the last request. Pure; sender.ts has the clock. */
import { crc32 } from "../../../../protocols/crc.ts";
import { errorCodeOf } from "../../../../protocols/error.ts";
import type { PreparedUpdate } from "../../../../protocols/manifest.ts";
import type { UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode, type UPDATE_ACTIONS, UPDATE_STATES } from "../../../../protocols/table.ts";
import type { UpdateOutcome, UpdateProgress } from "../../../model/service/updates.ts";
import { ChunkSource } from "./chunk-source.ts";

export interface Request {
  readonly action: (typeof UPDATE_ACTIONS)[number];
  readonly offset?: number;
  readonly bytes?: Uint8Array;
}

/** Without a request, the board is asked again when it has news or some time has passed. */
export type Step =
  | UpdateOutcome
  | { readonly phase?: UpdateProgress["phase"]; readonly sentBytes?: number; readonly request?: Request };

export interface Plan {
  readonly sequence: number;
  readonly totalBytes: number;
  /** `minor` is the version of the protocol that the board's base speaks. */
  next(status: UpdateStatus, answered: Request, minor: number): Step;
}

/** Times that a board may check the whole image without getting to a trial; then its flash is to blame. */
const WRONG_DIGESTS_MAX = 2;
const RESTARTS_MAX = 3;
const STALLS_MAX = 3;

const BASE_TOO_OLD: UpdateOutcome = {
  outcome: "refused",
  code: "UPDATE_ABI",
  message:
    "The app needs a base of Tardigrade 0.7.0 or later, and the board's is older. For an ESP32, make the release with --firmware. Otherwise build the board's firmware again, and flash it once.",
};

export function ended(outcome: "refused" | "reverted", code: ErrorCode): UpdateOutcome {
  return {
    outcome,
    code,
    message:
      code === "APP_TRAP"
        ? "The new app had a runtime error (a trap) during its trial period."
        : ERRORS[code].help,
  };
}

export class InstallPlan implements Plan {
  readonly sequence: number;
  readonly totalBytes: number;
  readonly #update: PreparedUpdate;
  /** A failure that the board tells of is that of an earlier try. */
  #isRetrying: boolean;
  #isAccepted = false;
  readonly #chunks: ChunkSource;
  #sentBytes = 0;
  #wrongDigests = 0;
  #restarts = 0;
  #stalls = 0;

  constructor(update: PreparedUpdate, { retry = false }: { readonly retry?: boolean } = {}) {
    this.sequence = update.sequence;
    this.totalBytes = update.image.length;
    this.#update = update;
    this.#chunks = new ChunkSource(update);
    this.#isRetrying = retry;
  }

  next(status: UpdateStatus, answered: Request, minor: number): Step {
    if (minor < (this.#update.baseMinorMin ?? 0)) return BASE_TOO_OLD;
    const state = UPDATE_STATES[status.state];
    if (state === "restarting") {
      if (this.#isAccepted) this.#restarts += 1;
      this.#isAccepted = false;
      return { phase: "restarting" };
    }
    const failure = failureOf(status, this.sequence);
    if (failure === undefined) this.#isRetrying = false;
    else if (!this.#isRetrying || status.running === this.sequence) return failure;
    if (status.running === this.sequence && status.manifestCrc === crc32(this.#update.manifest))
      return state === "trial" ? { phase: "trial", sentBytes: this.totalBytes } : { outcome: "confirmed" };
    if (state === "trial") return { phase: "waiting" };
    if (answered.action === "offer") {
      const refusal = refusalOf(status);
      if (refusal !== undefined) return refusal;
      if (status.target !== this.sequence) return ended("refused", "UPDATE_MANIFEST");
      this.#isAccepted = true;
    }
    return this.#isAccepted && status.target === this.sequence
      ? this.#send(status, answered)
      : this.#offer(status);
  }

  #offer(status: UpdateStatus): Step {
    if (this.#isAccepted && status.code === ERRORS.UPDATE_DIGEST.number) this.#wrongDigests += 1;
    if (this.#wrongDigests > 0) this.#chunks.stopPacking();
    this.#chunks.beginAnew();
    this.#sentBytes = 0;
    this.#isAccepted = false;
    if (this.#wrongDigests === WRONG_DIGESTS_MAX) return ended("refused", "UPDATE_DIGEST");
    if (this.#restarts === RESTARTS_MAX) return ended("refused", "UPDATE_DAMAGED");
    return { request: { action: "offer", bytes: this.#update.manifest } };
  }

  #send(status: UpdateStatus, answered: Request): Step {
    const { state, code, offset } = status;
    const sentBytes = Math.min(offset, this.totalBytes);
    if (code === ERRORS.UPDATE_HELD.number) return { phase: "held", sentBytes };
    // The board may still be copying what the last chunk has told it to.
    if (UPDATE_STATES[state] !== "receiving")
      return { phase: "sending", sentBytes: Math.max(sentBytes, this.#sentBytes) };
    // A hold that has just ended explains one chunk that is not taken; a wrong length explains more.
    this.#stalls = answered.offset === offset ? this.#stalls + 1 : 0;
    if (this.#stalls === STALLS_MAX) return ended("refused", "UPDATE_SIZE");
    const { end, ...chunk } = this.#chunks.next(status);
    this.#sentBytes = end;
    return { phase: "sending", sentBytes: end, request: { ...chunk, offset } };
  }
}

export function revertPlan(sequence: number): Plan {
  const next = (status: UpdateStatus, answered: Request): Step => {
    if (UPDATE_STATES[status.state] === "restarting") return { phase: "restarting" };
    if (status.running !== sequence && (status.target === 0 || status.target !== sequence))
      return failureOf(status, sequence) ?? ended("reverted", "UPDATE_TAKEN_BACK");
    if (answered.action !== "revert") return { request: { action: "revert" } };
    return refusalOf(status) ?? { phase: "waiting" };
  };
  return { sequence, totalBytes: 0, next };
}

const codeOf = (number: number): ErrorCode => errorCodeOf(number) ?? "ERROR_UNKNOWN";

function refusalOf({ code }: UpdateStatus): Step | undefined {
  if (code === 0) return undefined;
  return code === ERRORS.UPDATE_HELD.number ? { phase: "held" } : ended("refused", codeOf(code));
}

/** A board whose image before was damaged still runs the one that failed. */
function failureOf(
  { failed, failedCode, running }: UpdateStatus,
  sequence: number,
): UpdateOutcome | undefined {
  if (failedCode === 0 || failed !== sequence) return undefined;
  return running === sequence
    ? ended("refused", "UPDATE_NO_WAY_BACK")
    : ended("reverted", codeOf(failedCode));
}
