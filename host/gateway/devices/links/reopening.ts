/** Whether a port that failed is opened again, and what is logged of that: each thing once an outage. */
import type { ErrorCode } from "../../../../protocols/table.ts";
import type { RecoveryOutcome, Supervised, Supervisor } from "../../../model/service/recovery.ts";

export class Reopening {
  readonly #supervised: Supervised;
  readonly #port: string;
  /** What the outage began with. */
  #cause: ErrorCode | undefined;
  #told: RecoveryOutcome | undefined;
  #held: (() => void) | undefined;

  constructor(supervisor: Supervisor, { device, port }: { readonly device: string; readonly port: string }) {
    this.#port = port;
    this.#supervised = supervisor.supervise("link", device, () => {
      if (this.#held !== undefined) this.whenAllowed(this.#held);
    });
  }

  failed(code: ErrorCode): void {
    if (this.#cause === undefined) this.#cause = code;
    else this.#tell("failed", `Reopening ${this.#port} failed with ${code}; the gateway keeps trying.`);
  }

  whenAllowed(open: () => void): void {
    this.#held = this.#supervised.isEnabled() ? undefined : open;
    if (this.#held === undefined) open();
    else this.#tell("off", `${this.#port} stays closed until its automatic restarts are turned on.`);
  }

  heard(): void {
    if (this.#cause !== undefined) this.#tell("done", `${this.#port} was reopened after ${this.#cause}.`);
    this.#cause = undefined;
    this.#told = undefined;
  }

  #tell(outcome: RecoveryOutcome, message: string): void {
    if (this.#told !== outcome) this.#supervised.note(outcome, message);
    this.#told = outcome;
  }
}
