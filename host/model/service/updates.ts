/** Bringing one device to a release, and back. */
import type { ImageCrcs, PreparedUpdate } from "../../../protocols/manifest.ts";
import type { ErrorCode } from "../../../protocols/table.ts";

/** What a board that takes updates last said of itself. */
export interface DeviceFirmware {
  /** Of the release that it runs; 0: as it was flashed. */
  readonly sequence: number;
  readonly isOnTrial: boolean;
  /** The first 16 digits of the key that it trusts. */
  readonly keyId: string;
  /** The CRCs of the image that it runs. A base of 0.7.0 does not say them, and takes only whole images. */
  readonly image?: ImageCrcs;
  /** The release that it can go back to. */
  readonly previous?: number;
  /**
   * The board has confirmed this later release and left it again, so it refuses all that were signed before. Boards of
   * 0.6.0 and before do not say it.
   */
  readonly floor?: number;
  /** How often its loader has repaired a damaged image. Absent if it never has. */
  readonly repairs?: number;
  /** The release that it left, and why; until it takes the next. */
  readonly reverted?: { readonly sequence: number; readonly code: string };
}

export interface UpdateProgress {
  /** `waiting`: the board is away, has not answered yet, or has another release on trial. */
  readonly phase: "waiting" | "sending" | "held" | "restarting" | "trial";
  /** How much of the image the chunks have covered. Fewer bytes have travelled if they were packed. */
  readonly sentBytes: number;
  readonly totalBytes: number;
}

export type UpdateOutcome =
  | { readonly outcome: "confirmed" }
  | { readonly outcome: "refused" | "reverted"; readonly code: ErrorCode; readonly message: string };

export interface UpdateOptions {
  readonly onProgress?: (progress: UpdateProgress) => void;
  /** Ends the sending. A board that has the whole image goes on by itself. */
  readonly signal?: AbortSignal;
  /** The app's hold does not count. */
  readonly force?: boolean;
}

/**
 * All state is the board's: a repeated call, at whichever gateway serves it, goes on or gives the outcome.
 * Calls wait for as long as the board is away or holds off. They reject with DEVICE_UNKNOWN,
 * DEVICE_ELSEWHERE, the signal's reason, or UPDATE_BUSY when a later call or the gateway's end stops them.
 */
export interface UpdateService {
  /** A release that the board has left is sent again only with `retry`. */
  updateDevice(
    device: string,
    update: PreparedUpdate,
    options?: UpdateOptions & { readonly retry?: boolean },
  ): Promise<UpdateOutcome>;
  /** `reverted` once the board neither runs nor gets that release, also if it never did. */
  revertDevice(device: string, sequence: number, options?: UpdateOptions): Promise<UpdateOutcome>;
}
