/** Carries out the requests that come down the uplink, with the role that the site has given it. */
import { requestError, TardigradeError } from "../../../../../protocols/error.ts";
import { TICKET_MS } from "../../../../../protocols/uplink.ts";
import { type Audit, audited, auditOf } from "../../../../access/audit.ts";
import { reported } from "../../../../model/group-report.ts";
import type { ListedOperation, OperationTable } from "../../../../model/operations/operation.ts";
import { codeOf, reportError } from "../../../../model/ports.ts";
import type { GroupRun } from "../../../../model/service/groups.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { REQUESTS_MAX } from "../../bridge/bridge.ts";
import { checkedRequest, findOperation, parse, type Request } from "../../bridge/requests.ts";
import { auditEntryOf, errorResponse, okResponse, outcomeOf, type Response } from "../../bridge/responses.ts";
import { Tickets } from "./tickets.ts";

/** A part of a file changes nothing until `release/add` takes it, and may come twice. */
const UPLOAD = "release/part";
const CALLER_CHARS_MAX = 64;

export interface RequestOptions {
  readonly table: OperationTable;
  readonly role: "viewer" | "operator";
  /** The upstream broker, without credentials. */
  readonly target: string;
  readonly audit: Pick<Audit, "add"> | undefined;
}

type Respond = (response: Response) => void;

export class UplinkRequests {
  readonly #host: GatewayHost;
  readonly #options: RequestOptions;
  readonly #tickets: Tickets;
  #running = 0;

  constructor(host: GatewayHost, options: RequestOptions) {
    this.#host = host;
    this.#options = options;
    this.#tickets = new Tickets(host);
  }

  /** Never rejects. */
  async handle(verb: string, payload: Uint8Array, respond: Respond): Promise<void> {
    let [request, by]: [Request, string] = [{}, "uplink"];
    let ended: ReturnType<typeof audited> | undefined;
    this.#running += 1;
    try {
      const { ticket, caller, generation, ...given } = parse(payload);
      request = given;
      // A broker does not say who has published a message.
      if (typeof caller === "string") by = `uplink for ${caller.slice(0, CALLER_CHARS_MAX)} (unverified)`;
      const { operation, input } = checkedRequest(this.#options.table, verb, request);
      const { transaction } = request;
      this.#mustAllow(operation, request);
      if (operation.role !== "viewer" && verb !== UPLOAD) {
        if (ticket === undefined) return respond(this.#ticketResponse(verb, transaction));
        // The first copy gets the response.
        if (!this.#isFirstUse(ticket, verb)) return;
        if (generation !== undefined) await this.#takeGeneration(generation);
      }
      ended = this.#audited(verb, request, by);
      // Only a desired state sets one device for a job.
      const isJob = generation !== undefined;
      const yields = isJob && verb === "shadow/set" && !operation.isForGroup && { yieldToAutomations: true };
      const output = await this.#run(operation, { ...input, ...yields }, by, (data) =>
        respond({ status: "progress", transaction, data }),
      );
      ended({ outcome: outcomeOf(operation, output) });
      respond(okResponse(operation, transaction, output));
    } catch (error) {
      if (codeOf(error) === "INTERNAL") reportError(this.#host.monitor, "forwarder", error);
      (ended ?? this.#audited(verb, request, by))({ outcome: codeOf(error) });
      respond(errorResponse(request.transaction, error));
    } finally {
      this.#running -= 1;
    }
  }

  #mustAllow({ role, isStep, mqtt: { verb } }: ListedOperation, request: Request): void {
    if (role === "admin")
      throw new TardigradeError(
        "FORBIDDEN",
        `The request "${verb}" needs an admin at the site's own broker.`,
      );
    if ("forwarded" in request || (isStep && verb !== UPLOAD))
      throw new TardigradeError("FORBIDDEN", "Only the nodes of the site may send this request.");
    if (role !== "viewer" && this.#options.role === "viewer")
      throw new TardigradeError(
        "FORBIDDEN",
        `The request "${verb}" needs the role operator, but the site "${this.#host.site}" gives its uplink the ` +
          "role viewer. An admin of the site can set forward.requests to operator.",
      );
    if (this.#running > REQUESTS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `The site is already handling ${REQUESTS_MAX} requests; try again soon.`,
      );
  }

  /** It is an error, so that a client that knows nothing of tickets does not report success. */
  #ticketResponse(verb: string, transaction: unknown): Response {
    const message = `Nothing was done yet. To confirm the request, send it again within ${TICKET_MS / 1000} s, with the field "ticket" of this response.`;
    return {
      ...errorResponse(transaction, requestError(message)),
      ticket: this.#tickets.issue(verb),
      generation: this.#host.queries.fleetGeneration(),
    };
  }

  /** A node that has stalled meanwhile may have lost the uplink to one that has taken later changes. */
  async #takeGeneration(generation: unknown): Promise<void> {
    const { clock, queries } = this.#host;
    const untilMs = clock.monotonicMs() + TICKET_MS;
    await queries.takeFleetGeneration(generation);
    if (clock.monotonicMs() > untilMs)
      throw new TardigradeError("TIMED_OUT", "The site was too slow to begin the request. Send it again.");
  }

  #isFirstUse(ticket: unknown, verb: string): boolean {
    const state = this.#tickets.use(ticket, verb);
    if (state === "expired")
      throw new TardigradeError(
        "TIMED_OUT",
        `The request took more than ${TICKET_MS / 1000} s to reach the site, and was not carried out. Send it again.`,
      );
    if (state === "unknown")
      throw new TardigradeError(
        "COMMAND_OUTCOME_UNKNOWN",
        "The request was not carried out now, because this node did not issue its ticket. A node that has " +
          "failed since may have carried it out, so check before you repeat it.",
      );
    return state === "valid";
  }

  #run(operation: ListedOperation, input: Request, by: string, onProgress: (data: unknown) => void): unknown {
    const { operations, clock } = this.#host;
    if (!operation.isForGroup)
      return operations.run(operation, input, { by, origin: "uplink", from: this.#options.target });
    return reported(
      clock,
      (tell) => operations.runHere(operation, input, { by, origin: "uplink", tell }) as GroupRun,
      onProgress,
    );
  }

  #audited(verb: string, request: Request, sender: string): ReturnType<typeof audited> {
    const { audit, target: address } = this.#options;
    const caller = { sender, address };
    if (verb === UPLOAD)
      return (end) => void (end.outcome !== "ok" && audit?.add({ ...auditOf(caller, verb, ""), ...end }));
    if (findOperation(this.#options.table, verb, request)?.role === "viewer")
      return (end) => audit?.add({ ...auditOf(caller, `read ${verb}`, ""), ...end });
    return audited(audit, this.#host.clock, auditEntryOf(caller, verb, request));
  }
}
