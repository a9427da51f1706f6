/**
 * State that handles one message at a time and starts afresh when it fails, as in Erlang. An actor is a
 * function that returns an object of handlers. Its timers and watches take turns with them. `ask` and `send`
 * give up after five seconds unless given `timeoutMs`; a question that timed out is still handled.
 *
 * ## Supervision
 *
 * When a handler throws, its parent restarts that child (the default), all children, or that one and the
 * younger ones. References and mailboxes stay; the failed message is not repeated. Beyond `restartsMax` the
 * parent fails, and a system stops. `stop` works off the mailbox, stops the children, youngest first, then
 * calls `onStop`. A handler must not await its own stop.
 *
 * ## Elsewhere
 *
 * With `on`, the same function runs on a thread or another machine. Its mailbox stays with the parent, so a
 * message costs a round trip and a crash loses only that one. Messages are cloned and may hold references. A
 * `tell` from afar does not learn of a full mailbox; `send` does.
 *
 * `connectActors` trusts its peer and does not reconnect: give it a TLS socket with client certificates,
 * opened by a parent that restarts.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export {
  type ActorConnection,
  type ConnectionOptions,
  connectActors,
} from "../concurrency/actors/connection.ts";
export { type ActorSystem, actorSystem, type SystemOptions } from "../concurrency/actors/system.ts";
export { type ActorThreads, actorThreads } from "../concurrency/actors/threads.ts";
export type { Actor, Context, Parent, Ref, SpawnOptions, Supervision } from "../concurrency/actors/types.ts";
