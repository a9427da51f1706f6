/**
 * Which of the configured devices hangs at which serial port. The configuration says it, but ttyACM0 and
 * ttyACM1 change places when a machine starts, and people plug cables in as they come. A board says the
 * number of its chip, so one that is known as another port's device keeps its name and history: the two
 * devices change places, until the boards do.
 *
 *   a hello at the port of `a`, its chip known as
 *     `a`, or nobody                       it is `a`: the same board, or the one that replaced it
 *     `b`, of whom nothing is heard        it is `b`, and `a` is whatever hangs at the other port
 *     `b`, who is heard at another port    that one is asked who it is; this hello waits for the next
 *
 * If the other says the same number, it tells nothing (copies of flash chips have it so), and both stay.
 *
 * What is known of a device counts while the configuration has it at the port where it was learnt: who
 * changes ports in the configuration means it.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { StateStore } from "../../../store/state-store.ts";
import type { SerialBinding } from "./device-links.ts";

/** A board that is asked for a hello answers within that time. */
export const ANSWER_MS = 1000;
/**
 * A hello is repeated every 30 s at the least; who has not done so by then is gone, and whoever comes later
 * is asked about anew.
 */
export const ASKED_MS = 60_000;
const KEY = "gateway/serial-names";

/** What is known of a device. */
interface Known {
  readonly chipId: string;
  readonly port: string;
}

export type SerialVerdict =
  | { readonly kind: "is"; readonly device: string }
  /** `device` came to this port, and `other` has its place. */
  | { readonly kind: "moved"; readonly device: string; readonly other: string }
  /** Ask that device for a hello; this one will be repeated. */
  | { readonly kind: "ask"; readonly device: string }
  | { readonly kind: "wait" }
  /** Two boards say the same number. */
  | { readonly kind: "twin"; readonly device: string };

export class SerialNames {
  readonly #ports: ReadonlyMap<string, string>;
  /** Who is at a port, by the device that the configuration has there. */
  readonly #at: Map<string, string>;
  readonly #state: StateStore;
  #known: Map<string, Known> | undefined;
  /** When somebody was asked about a number. */
  readonly #asked = new Map<string, number>();
  readonly #twins = new Set<string>();
  readonly #chipOf: (device: string) => string;

  /**
   * `chipOf` has the chip by which a device said its newest hello: what is left to know where the state was
   * lost.
   */
  constructor(
    bindings: readonly SerialBinding[],
    { state, chipOf }: { readonly state: StateStore; readonly chipOf: (device: string) => string },
  ) {
    this.#chipOf = chipOf;
    this.#ports = new Map(bindings.map(({ device, port }) => [device, port]));
    this.#at = new Map(bindings.map(({ device }) => [device, device]));
    this.#state = state;
  }

  /** Who is at the port that the configuration gives to `bound`. */
  at(bound: string): string {
    return this.#at.get(bound) ?? bound;
  }

  /** A board with that chip says hello at the port of `bound`. */
  hear(
    bound: string,
    { chipId, nowMs, isHeard }: { chipId: string; nowMs: number; isHeard: (device: string) => boolean },
  ): SerialVerdict {
    const device = this.at(bound);
    if (chipId === "" || this.#twins.has(chipId)) return { kind: "is", device };
    const owner = this.#ownerOf(chipId);
    const askedMs = this.#asked.get(chipId);
    const isAnswerDue = askedMs !== undefined && nowMs - askedMs < ANSWER_MS;
    if (owner === undefined || owner === device) {
      this.#asked.delete(chipId);
      if (isAnswerDue) {
        this.#twins.add(chipId);
        return { kind: "twin", device };
      }
      this.#learn(device, chipId);
      return { kind: "is", device };
    }
    if (isHeard(owner)) {
      if (isAnswerDue) return { kind: "wait" };
      if (askedMs === undefined || nowMs - askedMs > ASKED_MS) {
        this.#asked.set(chipId, nowMs);
        return { kind: "ask", device: owner };
      }
    }
    // Whoever was asked may have another name now.
    this.#asked.clear();
    for (const [port, whose] of this.#at) if (whose === owner) this.#at.set(port, device);
    this.#at.set(bound, owner);
    return { kind: "moved", device: owner, other: device };
  }

  #ownerOf(chipId: string): string | undefined {
    this.#known ??= this.#load();
    for (const [device, known] of this.#known)
      if (known.chipId === chipId && known.port === this.#ports.get(device)) return device;
    return undefined;
  }

  #learn(device: string, chipId: string): void {
    const port = this.#ports.get(device) ?? "";
    this.#known ??= this.#load();
    const before = this.#known.get(device);
    if (before?.chipId === chipId && before.port === port) return;
    // Left out: what the configuration has no more, or has elsewhere.
    for (const [other, known] of this.#known)
      if (known.chipId === chipId || !this.#ports.has(other)) this.#known.delete(other);
    this.#known.set(device, { chipId, port });
    const json = JSON.stringify([...this.#known]);
    // What a full disk does not take is learnt anew at the next start.
    this.#state
      .transaction((transaction) => transaction.put(KEY, new TextEncoder().encode(json)))
      .catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  #load(): Map<string, Known> {
    try {
      return new Map(JSON.parse(new TextDecoder().decode(this.#state.get(KEY))) as [string, Known][]);
    } catch {
      // Nothing is there, or what a broken disk has made of it: no reason to keep a board from its gateway.
      return new Map(
        [...this.#ports].map(([device, port]) => [device, { chipId: this.#chipOf(device), port }]),
      );
    }
  }
}
