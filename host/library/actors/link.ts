/**
 * Actors across a wire that keeps order: a thread's port or a socket. Both ends are alike. Each call gets one
 * answer; references within values cross as numbers, and the end that has the actor tells of its death. When
 * the wire breaks, all calls fail, all references to the other end die, and what it started here stops.
 */
import { messageOf, TardigradeError } from "../../../protocols/error.ts";
import { packThrown, type Thrown, unpackThrown } from "../../concurrency/thrown.ts";
import { argument, type WaitOptions } from "../../concurrency/waiting.ts";
import { noContext, within } from "../../core/policy/context.ts";
import type { Carrier } from "../../core/telemetry.ts";
import { continueTrace, currentTrace } from "../../core/trace-carrier.ts";
import { portableClock } from "../../io/portable.ts";
import { type Address, ASK_MS, DEATH, Death, FOR_EVER, isAddress, stoppedError } from "./address.ts";
import { spawner } from "./cell.ts";
import { type Reply, Runtime } from "./runtime.ts";
import { currentStarters, runFor, type Starters } from "./starters.ts";
import { substitute } from "./substitute.ts";
import { Supervisor } from "./supervisor.ts";
import type { Actor, Host, Ref, StartRequest } from "./types.ts";

/** Messages that the other end has not answered; more are refused. */
const CALLS_MAX = 65_536;

type Call =
  | { readonly kind: "start" }
  | { readonly kind: "lookup"; readonly name: string }
  | { readonly kind: "stop"; readonly to: number }
  | {
      readonly kind: "tell" | "send" | "ask";
      readonly to: number;
      readonly name: string;
      readonly timeoutMs: number;
    };

/** Stands for a reference. It is told from data by being in `marks` too: a clone keeps what is identical. */
interface Mark {
  readonly id: number;
  readonly name: string;
  readonly isYours: boolean;
}

type Head = (Call | { readonly kind: "answer" | "death" }) & {
  readonly id: number;
  readonly thrown?: Thrown;
  readonly trace?: Carrier;
};
export type Frame = Head & { readonly value: unknown; readonly marks: readonly Mark[] };

export interface LinkOptions {
  /** Throws for what cannot travel. */
  post(frame: Frame): void;
  /** Actors that the other end may start, and references that it may look up. */
  readonly offered: object;
}

export class Link implements Host {
  readonly #options: LinkOptions;
  readonly #runtime = new Runtime(portableClock());
  /** They are not restarted here, so nothing escalates. */
  readonly #guests = new Supervisor(this.#runtime, () => undefined);
  readonly #calls = new Map<number, Reply | undefined>();
  /** The unanswered calls that starts wait for. Any call from the other end may be a part of their work. */
  readonly #awaited = new Map<number, Starters>();
  readonly #exported = new Map<number, { readonly address: Address; readonly unwatch: () => void }>();
  readonly #imported = new Map<number, Address>();
  readonly #marks = new Map<Address, Mark>();
  #lastId = 0;
  #broken: TardigradeError | undefined;

  constructor(options: LinkOptions) {
    this.#options = options;
    // Their own parents, at the other end, keep them in order.
    this.#guests.configure({ startInOrder: false });
  }

  start(request: StartRequest): Promise<Ref> {
    return this.#call({ kind: "start" }, request, FOR_EVER) as Promise<Ref>;
  }

  lookup(name: string): Promise<unknown> {
    return this.#call({ kind: "lookup", name }, undefined, undefined);
  }

  /** Throws for what is no frame. */
  receive(frame: Frame): void {
    if (this.#broken !== undefined) return;
    const { id, thrown, marks } = frame;
    const addresses = new Map<unknown, Address>(marks.map((mark) => [mark, this.#addressOf(mark)]));
    const value = marks.length === 0 ? frame.value : substitute(frame.value, (part) => addresses.get(part));
    const error = thrown && unpackThrown(thrown);
    if (frame.kind === "answer") {
      const reply = this.#calls.get(id);
      this.#calls.delete(id);
      this.#awaited.delete(id);
      if (thrown === undefined) reply?.resolve(value);
      else reply?.reject(error);
    } else if (frame.kind === "death") {
      const address = this.#imported.get(id);
      this.#imported.delete(id);
      if (address !== undefined) this.#marks.delete(address);
      address?.[DEATH].announce(error);
    } else {
      const starters = this.#awaited.size === 0 ? [] : [...new Set([...this.#awaited.values()].flat())];
      // The port or socket has the context of whoever has opened it.
      within(noContext(), runFor, starters, () =>
        continueTrace(frame.trace, () => void this.#answer(frame as Call & Head, value)),
      );
    }
  }

  async break(cause: unknown): Promise<void> {
    const message = `The actor's thread or connection has ended: ${messageOf(cause)}`;
    this.#broken ??= new TardigradeError("SHARED_PEER_GONE", message, { cause });
    for (const reply of this.#calls.values()) reply?.reject(this.#broken);
    for (const { unwatch } of this.#exported.values()) unwatch();
    for (const address of this.#imported.values()) address[DEATH].announce(this.#broken);
    for (const table of [this.#calls, this.#awaited, this.#exported, this.#imported, this.#marks])
      table.clear();
    await this.#guests.stop(this.#broken);
  }

  async #answer(call: Call & Head, value: unknown): Promise<void> {
    try {
      this.#post({ kind: "answer", id: call.id }, await this.#serve(call, value));
    } catch (error) {
      this.#postFailure({ kind: "answer", id: call.id }, error);
    }
  }

  #serve(call: Call, value: unknown): unknown {
    if (call.kind === "start") return this.#startGuest(value as StartRequest);
    if (call.kind === "lookup") {
      const found = Object.entries(this.#options.offered).find(([name]) => name === call.name)?.[1];
      if (isAddress(found)) return found;
      throw new TardigradeError(
        "NOT_FOUND",
        `The other end offers no reference "${call.name}"; add it to its \`offer\`.`,
      );
    }
    const address = this.#exported.get(call.to)?.address;
    if (call.kind === "stop") return address?.stop();
    if (address === undefined) throw stoppedError("at the other end");
    if (call.kind === "tell") return address.tell(call.name, value);
    return address[call.kind === "send" ? "send" : "ask"](call.name, value, { timeoutMs: call.timeoutMs });
  }

  #startGuest({ actor: name, args, self, stopMs }: StartRequest): unknown {
    const actor = Object.values(this.#options.offered).find(
      (one) => typeof one === "function" && one.name === name,
    );
    if (actor === undefined)
      throw new TardigradeError(
        "NOT_FOUND",
        `The other end has no actor function "${name}"; export or offer it there.`,
      );
    const options = { name: self.name, restart: false, stopMs };
    return spawner(this.#runtime, this.#guests, self)(actor as Actor<unknown, unknown>, args, options);
  }

  #call(call: Call, value: unknown, options: WaitOptions | undefined): Promise<unknown> {
    return this.#runtime.request("The other end did not answer", options, (reply) => {
      if (this.#broken !== undefined) throw this.#broken;
      if (this.#begin(call, value, reply)) return undefined;
      throw new TardigradeError(
        "QUEUE_FULL",
        `${CALLS_MAX} messages to the other thread or machine are unanswered, which is the limit; await some before you send more.`,
      );
    });
  }

  #begin(call: Call, value: unknown, reply: Reply | undefined): boolean {
    if (this.#calls.size >= CALLS_MAX && call.kind !== "stop") return false;
    const id = ++this.#lastId;
    const trace = currentTrace();
    this.#post(trace === undefined ? { ...call, id } : { ...call, id, trace }, value);
    this.#calls.set(id, reply);
    const starters = currentStarters();
    if (starters.length > 0 && reply !== undefined) this.#awaited.set(id, starters);
    return true;
  }

  #post(head: Head, given: unknown): void {
    if (this.#broken !== undefined) return;
    const marks = new Set<Mark>();
    try {
      const value = substitute(given, (part) => {
        const mark = isAddress(part) ? this.#markOf(part) : undefined;
        if (mark !== undefined) marks.add(mark);
        return mark;
      });
      this.#options.post({ ...head, value, marks: [...marks] });
    } catch (cause) {
      throw argument(`This cannot travel to another thread or machine: ${messageOf(cause)}`);
    }
  }

  #postFailure(head: Head, error: unknown): void {
    try {
      this.#post({ ...head, thrown: packThrown(error) }, undefined);
    } catch (unfit) {
      this.#post({ ...head, thrown: packThrown(unfit) }, undefined);
    }
  }

  #markOf(address: Address): Mark {
    const known = this.#marks.get(address);
    if (known !== undefined) return known;
    const id = ++this.#lastId;
    const unwatch = address[DEATH].watch((failure) => {
      this.#exported.delete(id);
      this.#marks.delete(address);
      this.#postFailure({ kind: "death", id }, failure);
    });
    const mark = { id, name: address.name, isYours: false };
    this.#exported.set(id, { address, unwatch });
    this.#marks.set(address, mark);
    return mark;
  }

  #addressOf({ id, name, isYours }: Mark): Address {
    const known = isYours ? this.#exported.get(id)?.address : this.#imported.get(id);
    if (known !== undefined) return known;
    const address = this.#proxy(id, name);
    // One of ours that died while its mark was on the way back.
    if (isYours) address[DEATH].announce(undefined);
    else {
      this.#imported.set(id, address);
      this.#marks.set(address, { id, name, isYours: true });
    }
    return address;
  }

  #proxy(to: number, actor: string): Address {
    const death = new Death();
    const awaited = (kind: "send" | "ask") => (name: string, message?: unknown, options?: WaitOptions) =>
      death.hasCome
        ? Promise.reject(this.#broken ?? stoppedError(actor, death.failure))
        : this.#call({ kind, to, name, timeoutMs: options?.timeoutMs ?? ASK_MS }, message, options);
    const stop = async (): Promise<void> => {
      if (!death.hasCome) this.#begin({ kind: "stop", to }, undefined, undefined);
      await death.promise;
    };
    return {
      name: actor,
      stopped: death.promise,
      [DEATH]: death,
      tell: (name, message) =>
        !death.hasCome && this.#begin({ kind: "tell", to, name, timeoutMs: 0 }, message, undefined),
      send: awaited("send"),
      ask: awaited("ask"),
      stop,
      [Symbol.asyncDispose]: stop,
    };
  }
}
