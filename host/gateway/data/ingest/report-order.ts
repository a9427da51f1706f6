/**
 * Orders the reports of a board's states. They have no sequence number, so a broker or a radio may deliver an old one
 * again, and that would undo a newer one. But a board's timestamps rise until it restarts, which takes a new hello.
 */
import type { Shadow } from "../../../../protocols/messages.generated.ts";

export class ReportOrder {
  readonly #newest = new Map<string, bigint>();

  greeted(device: string): void {
    this.#newest.delete(device);
  }

  /** Takes a report, and returns whether a later one has come before it. */
  isOvertaken(device: string, { hlc }: Shadow): boolean {
    if (!hlc) return false;
    if (hlc < (this.#newest.get(device) ?? 0n)) return true;
    this.#newest.set(device, hlc);
    return false;
  }
}
