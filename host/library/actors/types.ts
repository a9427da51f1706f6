/** What the users of actors see. */
import type { WaitOptions } from "../../concurrency/waiting.ts";

export type Actor<Handlers, Args = undefined> = (
  context: Context,
  args: Args,
) => Handlers | Promise<Handlers>;

type Sent<Handler, Rest extends unknown[] = []> = Handler extends () => unknown
  ? [message?: Handler extends (message: infer Message) => unknown ? Message : never, ...Rest]
  : Handler extends (message: infer Message) => unknown
    ? [message: Message, ...Rest]
    : never;
type Awaiting<Handler> = Sent<Handler, [options?: WaitOptions]>;
type Reply<Handler> = Handler extends (message: never) => infer Result ? Awaited<Result> : never;
export type AnyHandlers = Record<string, (message?: unknown) => unknown>;

export interface Ref<Handlers = AnyHandlers> extends AsyncDisposable {
  readonly name: string;
  /** Resolves when the actor has stopped, with its failure if there was one. */
  readonly stopped: Promise<unknown>;
  /** Sends a message without waiting. Returns false if the message was refused. */
  tell<Name extends keyof Handlers>(name: Name, ...message: Sent<Handlers[Name]>): boolean;
  /** Sends a message, and waits if the mailbox is full. */
  send<Name extends keyof Handlers>(name: Name, ...message: Awaiting<Handlers[Name]>): Promise<void>;
  ask<Name extends keyof Handlers>(
    name: Name,
    ...message: Awaiting<Handlers[Name]>
  ): Promise<Reply<Handlers[Name]>>;
  stop(): Promise<void>;
}

export interface Supervision {
  readonly strategy?: "one-for-one" | "one-for-all" | "rest-for-one";
  /**
   * How many restarts are allowed within `withinMs` (default 3). That time defaults to 5,000 ms, and must be
   * at least 1,000.
   */
  readonly restartsMax?: number;
  readonly withinMs?: number;
  /** The pause before a restart, in milliseconds. */
  readonly delayMs?: number;
  /** Whether a child waits until the one before it has returned its handlers. The default is true. */
  readonly startInOrder?: boolean;
}

export interface SpawnOptions {
  readonly name?: string;
  /** The maximum number of waiting messages. The default is 1,024. */
  readonly mailboxMax?: number;
  readonly whenFull?: "refuse" | "drop-oldest";
  /** Set this to false to stop the actor after a failure, instead of restarting it. */
  readonly restart?: boolean;
  /** The time limit for each step of stopping. The default is 5,000 ms. */
  readonly stopMs?: number;
  /** The threads or the connection on which the actor runs. */
  readonly on?: Host;
}

type Start<Args> = undefined extends Args
  ? [args?: Args, options?: SpawnOptions]
  : [args: Args, options?: SpawnOptions];

export interface Parent {
  /** Starts a child actor: `spawn(actor, args, options)`. */
  spawn<Handlers, Args = undefined>(
    actor: Actor<Handlers, Args>,
    ...start: Start<NoInfer<Args>>
  ): Ref<Handlers>;
}

export interface Context extends Parent {
  readonly self: Ref;
  /** Aborts when the actor restarts or stops. */
  readonly signal: AbortSignal;
  supervise(supervision: Supervision): void;
  after(delayMs: number, call: () => unknown): () => void;
  every(periodMs: number, call: () => unknown): () => void;
  watch<Handlers>(ref: Ref<Handlers>, call: (failure: unknown) => unknown): () => void;
  onStop(call: () => unknown): void;
}

/** Where an actor's handlers run, if not in its parent's thread. */
export interface Host {
  /** Starts one incarnation, which is not restarted there. */
  start(request: StartRequest): Promise<Ref>;
}

export interface StartRequest {
  readonly actor: string;
  readonly args: unknown;
  readonly self: Ref;
  readonly stopMs: number;
}
