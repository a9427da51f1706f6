/** Gives renewed certificates to all the servers behind one application. */
import type { Server } from "node:tls";
import type { FastifyInstance } from "fastify";
import { type ServerTls, takeRenewals } from "../io/tls/server-options.ts";

/**
 * Symbol of fastify's other servers: on "localhost" it has one for each of its addresses, and shows the first
 * one only.
 */
const BINDINGS = "fastify.serverBindings";

/** When the application listens. */
export function takeRenewalsOf(app: FastifyInstance, tls: ServerTls): void {
  const symbol = Object.getOwnPropertySymbols(app).find(({ description }) => description === BINDINGS);
  const others = symbol === undefined ? [] : (app as unknown as Record<symbol, readonly Server[]>)[symbol];
  for (const server of [app.server as unknown as Server, ...(others ?? [])]) takeRenewals(server, tls);
}
