/** Audits the requests that may change something, and the refusals of callers who showed a credential. */
import type { ServerResponse } from "node:http";
import type { FastifyRequest } from "fastify";
import { type Audit, audited } from "../../access/audit.ts";
import type { Clock } from "../../io/seams.ts";
import { isRead } from "./callers.ts";
import type { Refusal } from "./refusal.ts";
import { isWebSocket } from "./websocket.ts";

export interface ProxyAudit {
  readonly audit: Pick<Audit, "add">;
  readonly clock: Clock;
}

export class AuditedRequest {
  /** These are filled in as they become known. */
  readonly entry: {
    who: string;
    target: string;
    readonly from: string;
    readonly via: "proxy";
    readonly action: string;
  };
  readonly #audit: ProxyAudit["audit"];
  readonly #hasCredential: boolean;
  /** Undefined for a request that only reads. */
  readonly #end: ReturnType<typeof audited> | undefined;

  constructor({ audit, clock }: ProxyAudit, request: FastifyRequest) {
    const { ip: from, method, url, headers, raw } = request;
    // A query may hold a service's secrets.
    const action = `${isWebSocket(raw) ? "WebSocket" : method} ${url.split("?", 1)[0]}`;
    this.entry = { who: `somebody at ${from}`, from, via: "proxy", action, target: "" };
    this.#audit = audit;
    this.#hasCredential = headers.authorization !== undefined;
    this.#end = isRead(request) ? undefined : audited(audit, clock, this.entry);
  }

  end({ headersSent, statusCode }: ServerResponse, refusal: Refusal | undefined): void {
    const code = refusal?.code;
    const outcome = !headersSent ? "cancelled" : statusCode < 400 ? (code ?? "ok") : String(statusCode);
    const ended = { outcome, ...(code && { code }) };
    if (this.#end !== undefined) this.#end(ended);
    else if (code === "FORBIDDEN" || (code === "UNAUTHORIZED" && this.#hasCredential))
      this.#audit.add({ ...this.entry, ...ended });
  }
}
