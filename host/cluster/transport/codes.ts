/** The codes with which one node refuses another, by the number that travels. */
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";

const REFUSALS = [
  ...(["CLUSTER_FOREIGN", "NODE_FOREIGN", "NODE_REPLACED"] as const),
  ...(["PEER_VERSION", "PEER_HELLO", "PEER_LIMIT"] as const),
];
const BY_NUMBER = new Map<number, ErrorCode>(REFUSALS.map((code) => [ERRORS[code].number, code]));

/** Undefined for what no node of this version refuses with. */
export function codeOfNumber(number: number): ErrorCode | undefined {
  return BY_NUMBER.get(number);
}

/** The remedy for a node that is refused because it is too old. */
export const UPGRADE_STEP =
  "Take the whole site to 0.7.0 first, or stop all of its nodes and upgrade them together.";
