/**
 * The version of the protocol between a site's nodes, which each node states in its `have` frames. A node
 * exchanges records with every node from OLDEST_VERSION on, so a site is upgraded one node at a time.
 */
import { UPGRADE_STEP } from "../../../cluster/transport/codes.ts";
import type { Raised } from "../../../model/ports.ts";

export const NEWEST_VERSION = 7;
/** The version of release 0.7.0. */
export const OLDEST_VERSION = 7;

/** Returns the alert about a node whose version is below OLDEST_VERSION. */
export function refusalOf(gateway: string): Raised {
  return {
    code: "PEER_VERSION",
    message:
      `Node ${gateway} runs a version of Tardigrade before 0.7.0, so this node exchanges no readings with it. ` +
      `Each node keeps its own readings meanwhile. ${UPGRADE_STEP}`,
  };
}
