/**
 * An actor as its parent has it: one mailbox, and one incarnation after the other. An actor that runs
 * elsewhere has its cell here all the same, which hands over one message at a time. So order, bounds and
 * supervision are the same everywhere, and a thread that dies takes one message with it, not the mailbox.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { argument, duration, isPromise, type WaitOptions } from "../../concurrency/waiting.ts";
import { type CallContext, contextOfNow, within } from "../../core/policy/context.ts";
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import { hook, type Telemetry, type Watched } from "../../core/telemetry.ts";
import { type Address, DEATH, Death, FOR_EVER, stoppedError } from "./address.ts";
import { Incarnation } from "./incarnation.ts";
import { type Envelope, Mailbox } from "./mailbox.ts";
import type { Reply, Runnable, Runtime } from "./runtime.ts";
import { beginStart, currentStarters, endStart, isAnyStarting, runFor, type Starters } from "./starters.ts";
import type { Child, Supervisor } from "./supervisor.ts";
import type { Actor, AnyHandlers, Host, Parent, Ref, SpawnOptions } from "./types.ts";

/** Messages of one actor before the next has its turn. */
const TURN_MAX = 64;

type Handle = (name: string, message: unknown) => unknown;

const OPTIONS: Kinds<SpawnOptions> = {
  name: "string",
  mailboxMax: "number",
  whenFull: "string",
  restart: "boolean",
  stopMs: "number",
  on: "object",
};

/** `home` is the cell on another thread or machine, for which the new cell runs one incarnation. */
export function spawner(runtime: Runtime, supervisor: Supervisor, home?: Ref): Parent["spawn"] {
  const spawn = (actor: Actor<unknown, unknown>, args: unknown, options: SpawnOptions = {}): unknown => {
    if (typeof actor !== "function") throw argument("An actor must be a function that returns its handlers.");
    checkOptions("actors", options, OPTIONS);
    const cell = new Cell(runtime, supervisor, { actor, args, options, home });
    supervisor.add(cell);
    return cell;
  };
  return spawn as Parent["spawn"];
}

interface Recipe {
  readonly actor: Actor<unknown, unknown>;
  readonly args: unknown;
  readonly options: SpawnOptions;
  readonly home: Ref | undefined;
}

class Cell implements Address, Child, Runnable, Watched {
  readonly kind = "actor";
  readonly name: string;
  readonly isRestarted: boolean;
  readonly [DEATH] = new Death();
  readonly stopped = this[DEATH].promise;
  readonly #runtime: Runtime;
  readonly #supervisor: Supervisor;
  readonly #recipe: Recipe;
  readonly #stopMs: number;
  readonly #mailbox: Mailbox;
  /** Each incarnation starts and ends in the context of spawn(), whoever has caused that. */
  readonly #spawnContext = contextOfNow();
  #life: Incarnation | undefined;
  /** There while the incarnation takes messages. */
  #handle: Handle | undefined;
  #failure: unknown;
  #unanswered: Reply | undefined;
  #isScheduled = false;
  #wasDue = false;
  #isStopping = false;
  /** It was told to stop before its turn to start had come, and it has messages. */
  #startsToDrain = false;
  #halted: Promise<void> | undefined;
  #onDrained: (() => void) | undefined;

  constructor(runtime: Runtime, supervisor: Supervisor, recipe: Recipe) {
    const { actor, options } = recipe;
    this.name = options.name ?? (actor.name || "actor");
    this.isRestarted = options.restart ?? true;
    this.#runtime = runtime;
    this.#supervisor = supervisor;
    this.#recipe = recipe;
    this.#stopMs = duration("stopMs", options.stopMs ?? 5000);
    this.#mailbox = new Mailbox(this.name, options);
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined && !this.#isStopping;
  }

  get state(): { readonly queued: number } {
    return { queued: this.#mailbox.count };
  }

  tell(name: string, message?: unknown): boolean {
    // Carrying the sender's context doubles the cost of such a message, so only a trace is worth it.
    const context = hook.telemetry === undefined ? undefined : contextOfNow();
    if (this.#isStopping || !this.#mailbox.offer(this.#envelope(name, message, context))) return false;
    this.#schedule();
    return true;
  }

  send(name: string, message?: unknown, options?: WaitOptions): Promise<unknown> {
    return this.#runtime.request(`The mailbox of "${this.name}" had no room`, options, (sender) => {
      if (this.#isStopping) throw stoppedError(this.name, this.#failure);
      this.#schedule();
      return this.#mailbox.offerWhenRoom(this.#envelope(name, message, contextOfNow()), sender);
    });
  }

  ask(name: string, message?: unknown, options?: WaitOptions): Promise<unknown> {
    return this.#runtime.request(`The actor "${this.name}" did not answer`, options, (reply) => {
      if (this.#isStopping) throw stoppedError(this.name, this.#failure);
      if (!this.#mailbox.offer(this.#envelope(name, message, contextOfNow(), reply)))
        throw this.#mailbox.fullError();
      this.#schedule();
      return undefined;
    });
  }

  stop(): Promise<void> {
    return this.end(undefined);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  start(starters: Starters = currentStarters()): void {
    if (this.#isStopping && !this.#startsToDrain) return;
    const { actor, args, options, home } = this.#recipe;
    const life: Incarnation = new Incarnation({
      runtime: this.#runtime,
      self: home ?? (this as unknown as Ref),
      stopMs: this.#stopMs,
      spawner: (children) => spawner(this.#runtime, children),
      onDue: () => this.#schedule(),
      onEscalation: (error) => this.#fail(life, error),
    });
    if (home === undefined) hook.telemetry?.watch(this);
    this.#life = life;
    this.#failure = undefined;
    const begin = async (): Promise<void> => {
      const { context } = life;
      const begun = options.on ? this.#startOn(options.on, life) : actor(context, args);
      // Without an await here, a synchronous actor lets its next sibling start at once.
      const result = isPromise(begun) ? await begun : begun;
      const handle = options.on ? (result as Handle) : handleOf(result, this.name);
      if (this.#life !== life || this.#failure !== undefined) return;
      this.#handle = handle;
      endStart(this);
      this.#supervisor.started(this);
    };
    beginStart(this);
    within(this.#spawnContext, () => this.#await(life, runFor([...starters, this], begin), undefined));
  }

  async halt(): Promise<void> {
    const life = this.#life;
    endStart(this);
    this.#life = undefined;
    this.#handle = undefined;
    this.#onDrained?.();
    if (life !== undefined) this.#halted = within(this.#spawnContext, () => life.end(this.#failure));
    await this.#halted;
    if (this.#unanswered?.isOver === false) this.#unanswered.reject(stoppedError(this.name, this.#failure));
  }

  async end(failure: unknown): Promise<void> {
    if (this.#isStopping) return void (await this.stopped);
    this.#isStopping = true;
    this.#failure ??= failure;
    this.#startsToDrain =
      this.#failure === undefined && this.#supervisor.isWaiting(this) && this.#mailbox.count > 0;
    if (this.#startsToDrain || (this.#failure === undefined && this.#life !== undefined)) {
      const drained = Promise.withResolvers<void>();
      this.#onDrained = drained.resolve;
      this.#schedule();
      await this.#runtime.within(this.#stopMs, drained.promise);
    }
    this.#startsToDrain = false;
    await this.halt();
    this.#mailbox.rejectAll(() => stoppedError(this.name, this.#failure));
    this.#supervisor.remove(this);
    this[DEATH].announce(this.#failure);
  }

  runTurn(): number {
    const life = this.#life as Incarnation;
    let count = 0;
    for (; count < TURN_MAX && this.#handle !== undefined && life.busy === undefined; count += 1) {
      const envelope = this.#takesDue(life) ? undefined : this.#mailbox.take();
      if (envelope === undefined && (life.due.count === 0 || this.#isStopping)) {
        this.#onDrained?.();
        break;
      }
      if (envelope?.context !== undefined || isAnyStarting())
        this.#deliverForSender(life, this.#handle, envelope);
      else this.#deliver(life, this.#handle, envelope);
    }
    this.#isScheduled = false;
    if (count === TURN_MAX) this.#schedule();
    return count;
  }

  #envelope(name: string, message: unknown, context: CallContext, reply?: Reply): Envelope {
    const starters = currentStarters();
    if (starters.length > 0) this.#supervisor.need(this, starters);
    return { name, message, reply, starters, context };
  }

  #deliverForSender(life: Incarnation, handle: Handle, envelope: Envelope | undefined): void {
    // An actor that runs elsewhere is observed at its mailbox, where the thread that has the SDK usually is.
    const telemetry = this.#recipe.home === undefined ? hook.telemetry : undefined;
    const used = telemetry === undefined ? handle : this.#observing(telemetry, handle);
    within(envelope?.context, runFor, envelope?.starters ?? [], () => this.#deliver(life, used, envelope));
  }

  #observing(telemetry: Telemetry, handle: Handle): Handle {
    telemetry.watch(this);
    return (operation, message) =>
      telemetry.observe({ part: "actor", name: this.name, operation: String(operation) }, () =>
        handle(operation, message),
      );
  }

  /** Timers and messages take turns, so that neither can starve the other. */
  #takesDue(life: Incarnation): boolean {
    this.#wasDue = life.due.count > 0 && !this.#wasDue && !this.#isStopping;
    return this.#wasDue;
  }

  /** Without an envelope, what is due. */
  #deliver(life: Incarnation, handle: Handle, envelope: Envelope | undefined): void {
    const reply = envelope?.reply;
    try {
      const result = envelope === undefined ? life.due.shift()?.() : handle(envelope.name, envelope.message);
      if (isPromise(result)) this.#await(life, result, reply);
      else reply?.resolve(result);
    } catch (error) {
      reply?.reject(error);
      this.#fail(life, error);
    }
  }

  #await(life: Incarnation, work: PromiseLike<unknown>, reply: Reply | undefined): void {
    this.#unanswered = reply;
    life.busy = Promise.resolve(work).then(
      (result) => {
        life.busy = undefined;
        reply?.resolve(result);
        this.#schedule();
      },
      (error) => {
        life.busy = undefined;
        reply?.reject(error);
        this.#fail(life, error);
      },
    );
  }

  #fail(life: Incarnation, error: unknown): void {
    if (life !== this.#life || this.#failure !== undefined) return;
    this.#failure = error ?? new Error(`"${this.name}" threw ${error}.`);
    this.#handle = undefined;
    this.#onDrained?.();
    if (this.#recipe.home === undefined) this.#runtime.report(this.#failure, this.name);
    this.#supervisor.failed(this, this.#failure);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#runtime.schedule(this);
  }

  async #startOn(host: Host, life: Incarnation): Promise<Handle> {
    const { context } = life;
    const { actor, args } = this.#recipe;
    const there = await host.start({ actor: actor.name, args, self: context.self, stopMs: this.#stopMs });
    context.onStop(() => there.stop());
    void there.stopped.then((failure) => this.#fail(life, failure ?? stoppedError(this.name)));
    return (name, message) => there.ask(name, message, FOR_EVER);
  }
}

function handleOf(handlers: unknown, actor: string): Handle {
  if (typeof handlers !== "object" || handlers === null)
    throw argument(`The actor "${actor}" returned no handlers; return an object of functions, or {}.`);
  // Methods of a class count, but not what every object inherits: a name may come from another machine.
  const own: AnyHandlers = Object.setPrototypeOf({}, null);
  for (let one = handlers; one !== null && one !== Object.prototype; one = Object.getPrototypeOf(one))
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(one)))
      if (typeof value === "function" && name !== "constructor") own[name] ??= value;
  // Messages often repeat a name, and a lookup by a string costs a tenth of a message.
  let lastName: string | undefined;
  let handler: AnyHandlers[string] | undefined;
  return (name, message) => {
    if (name !== lastName) handler = own[name];
    lastName = name;
    if (handler !== undefined) return handler.call(handlers, message);
    throw new TardigradeError(
      "NOT_FOUND",
      `The actor "${actor}" has no handler "${name}"; it has: ${Object.keys(own).join(", ")}.`,
    );
  };
}
