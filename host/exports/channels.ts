/**
 * `tardigrade/channels`: Go's channels and `select`, within one thread and between threads. The guide is
 * docs/library/channels.md.
 */
export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { WaitOptions } from "../concurrency/waiting.ts";
export {
  attach,
  type Case,
  type Channel,
  channel,
  type SharedChannelOptions,
  type SharedChannels,
  sharedChannels,
} from "../library/channels/channel.ts";
export { select, trySelect } from "../library/channels/select.ts";
