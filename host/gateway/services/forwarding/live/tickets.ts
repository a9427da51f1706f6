/**
 * Makes sure that a change from the upstream broker runs neither late nor twice. A broker can hold a request
 * for days, retain it, or deliver it again to another node. So the first copy of a request only gets a
 * ticket, and the caller, if it is still waiting, sends the request again with that ticket. A ticket works
 * once, briefly, and only at the forwarder that issued it. This needs no stored state and no common clock.
 */
import { TICKET_MS } from "../../../../../protocols/uplink.ts";
import type { Clock, Random } from "../../../../io/seams.ts";
import { newId } from "../../../feature-api/neighbours.ts";

/** Beyond this number the oldest is forgotten, which can only cause a refusal. */
const TICKETS_MAX = 1024;

export class Tickets {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #issued = new Map<string, { readonly verb: string; readonly untilMs: number; isUsed: boolean }>();

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  issue(verb: string): string {
    const ticket = newId(this.#random);
    const [oldest = ""] = this.#issued.keys();
    if (this.#issued.size >= TICKETS_MAX) this.#issued.delete(oldest);
    this.#issued.set(ticket, { verb, untilMs: this.#clock.monotonicMs() + TICKET_MS, isUsed: false });
    return ticket;
  }

  /** Only "valid" allows the request to run. */
  use(ticket: unknown, verb: string): "valid" | "used" | "expired" | "unknown" {
    const issued = typeof ticket === "string" ? this.#issued.get(ticket) : undefined;
    if (issued?.verb !== verb) return "unknown";
    if (issued.isUsed) return "used";
    if (this.#clock.monotonicMs() > issued.untilMs) return "expired";
    issued.isUsed = true;
    return "valid";
  }
}
