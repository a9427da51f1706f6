/**
 * `tardigrade/gossip`: group membership and small shared facts without a majority, by SWIM with Lifeguard.
 * The guide is docs/library/gossip.md.
 */

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { Fact, Gossip, GroupMember, MemberOptions } from "../library/gossip/gossip.ts";
export type { GroupView } from "../library/gossip/look.ts";
export { askGossip, openGossip, type SocketOptions } from "../library/gossip/open-gossip.ts";
