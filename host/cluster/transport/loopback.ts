/** Where nodes and their clients do not prove who they are, they are served on this machine alone. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Network } from "../../io/seams.ts";

const LOOPBACK = /^(?:localhost|127(?:\.[0-9]{1,3}){3}|::1)$/;

export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}

/** Throws PEER_LOOPBACK. */
export function mustBeSafe({ isProven = false }: Network, host: string): void {
  if (isProven || isLoopback(host)) return;
  throw new TardigradeError(
    "PEER_LOOPBACK",
    `Nodes without authentication cannot listen on ${host}. Use 127.0.0.1 or ::1, or join the nodes with \`tardi cluster invite\`.`,
    { context: { component: "transport", operation: "listen", host } },
  );
}
