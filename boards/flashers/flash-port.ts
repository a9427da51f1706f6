/** What the flashers of serial boot loaders have in common. */
import { TardigradeError } from "../../protocols/error.ts";

export interface FlashPort {
  readonly path: string;
  write(bytes: Uint8Array): unknown;
  onData(listener: (bytes: Uint8Array) => void): () => void;
  /** Boards wire these to their reset. Does nothing where the port has no such lines, and rejects for any other failure. */
  setLines(lines: { readonly dtr: boolean; readonly rts: boolean }): Promise<void>;
  setBaudRate(baudRate: number): Promise<void>;
}

export type FlashProgress = (
  step: "erasing" | "writing" | "verifying" | "trying again",
  share: number,
) => void;

export function flashFailed(message: string, cause?: unknown): TardigradeError {
  return new TardigradeError("FLASH_FAILED", message, { cause, context: { component: "flash" } });
}

export const hex = (value: number): string => `0x${value.toString(16)}`;
