/**
 * `tardigrade/actors`: actors that handle one message at a time and are restarted when they fail, as in
 * Erlang. The guide is docs/library/actors.md.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export {
  type ActorConnection,
  type ConnectionOptions,
  connectActors,
} from "../library/actors/connection.ts";
export { type ActorSystem, actorSystem, type SystemOptions } from "../library/actors/system.ts";
export { type ActorThreads, actorThreads } from "../library/actors/threads.ts";
export type { Actor, Context, Parent, Ref, SpawnOptions, Supervision } from "../library/actors/types.ts";
