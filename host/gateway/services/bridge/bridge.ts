/**
 * The gateway's own topics: `bridge/request/<verb>` answered on `bridge/response/<verb>` with the same
 * `transaction`, and the retained `bridge/state`, `info`, `devices`, `health`. Whoever can speak MQTT can ask
 * what HTTP answers.
 */

import { messageOf, TardigradeError } from "../../../../protocols/error.ts";
import { bridgeTopic } from "../../../../protocols/topic.ts";
import { audited } from "../../../access/audit.ts";
import { limitError, NODES_ONLY, recipientOf } from "../../../access/principal.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { heartbeatDue } from "../../../io/heartbeat-clock.ts";
import type { Delivery, Dispose } from "../../../io/seams.ts";
import { reported } from "../../../model/group-report.ts";
import { type ListedOperation, type OperationTable, verbsOf } from "../../../model/operations/operation.ts";
import { codeOf } from "../../../model/ports.ts";
import type { GroupRun } from "../../../model/service/groups.ts";
import type { OwnershipGate } from "../../data/storing/ownership-gate.ts";
import type { Caller, Forwarded } from "../../feature-api/dispatcher.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { StateTopics } from "../devices/state-topics.ts";
import { checkedRequest, findOperation, forwardedBy, parse, type Request } from "./requests.ts";
import {
  auditEntryOf,
  errorResponse,
  okResponse,
  outcomeOf,
  type Response,
  VERB_PATTERN,
} from "./responses.ts";

/** Requests being answered; commands may take long. */
export const REQUESTS_MAX = 64;
/** Commands for boards that sleep are counted apart, because they may wait for days. */
const QUEUED_MAX = 4096;

/**
 * Least time between two publishes of the list of devices: a fleet that greets at once must not publish it
 * once for each. A long list waits longer, so that a fleet which keeps restarting costs at most 500 entries a second.
 */
const DEVICE_LIST_MS = { least: 1000, perDevice: 2 };

export const bridge: Feature<
  never,
  { readonly table: OperationTable; readonly refusesAdminRequests?: boolean }
> = async (host) => {
  const { clock, ownership } = host;
  const open = new Bridge(host);
  const list = new StateTopics({
    clock,
    intervalMs: () => Math.max(DEVICE_LIST_MS.least, DEVICE_LIST_MS.perDevice * host.projection.rows.size),
    publish: () => open.devices(),
  });
  const isDue = heartbeatDue(clock);
  const stopWatching = ownership.isShared ? await open.watchState() : () => undefined;
  return {
    name: "bridge",
    request: (delivery) => open.request(delivery),
    applied: (applied) => {
      if (applied.some(({ type }) => type === "hello" || type === "edited")) list.changed("");
    },
    presence: () => list.changed(""),
    presenceElsewhere: () => list.changed(""),
    brokerUp: () => open.announce(),
    ownershipGained: () => open.announce(),
    dueMs: ON_EVENTS,
    tick: () => {
      if (isDue()) open.health();
    },
    close: stopWatching,
    closed: () => {
      list.close();
      open.offline();
    },
  };
};

type BridgeParts = Pick<
  GatewayHost,
  "site" | "clock" | "broker" | "queries" | "operations" | "monitor" | "audit"
> & {
  readonly table: OperationTable;
  readonly refusesAdminRequests?: boolean;
  readonly ownership: Pick<OwnershipGate, "isShared" | "isSpokesman" | "isLast" | "serves">;
};

export class Bridge {
  readonly #parts: BridgeParts;
  readonly #running = { usual: 0, queued: 0 };
  /** The list of devices as this node has last published it. */
  #listed: string | undefined;

  constructor(parts: BridgeParts) {
    this.#parts = parts;
  }

  /** A publish on bridge/request/<verb>. Never throws. */
  request(delivery: Delivery): void {
    const { topic, payload, sender, address, tags } = delivery;
    // No other node gets the request of a log-in that is limited to tags.
    if (tags === undefined && !this.#isAsked(payload)) return;
    const verb = topic.slice(bridgeTopic(this.#parts.site, "request/").length);
    if (!VERB_PATTERN.test(verb)) {
      const message = `"${verb.slice(0, 40)}" is not a known request. The requests are: ${verbsOf(this.#parts.table).join(", ")}.`;
      this.#parts.monitor.report("REQUEST_UNKNOWN", { component: "bridge", message });
      return;
    }
    // The embedded broker names the sender of every message that does not come from a node.
    const respond = (response: Response): void =>
      this.#parts.broker.publish(
        bridgeTopic(this.#parts.site, `response/${verb}`),
        JSON.stringify(response),
        {
          qos: 1,
          to: sender === undefined ? NODES_ONLY : recipientOf(sender, tags),
        },
      );
    let transaction: unknown;
    let ended: (outcome: string) => void = () => undefined;
    const failed = (error: unknown): void => {
      ended(codeOf(error));
      this.#report(error);
      respond(errorResponse(transaction, error));
    };
    try {
      const request = parse(payload);
      transaction = request.transaction;
      const { device } = request;
      const sleeper = verb === "command" && typeof device === "string" && this.#parts.queries.device(device);
      const kind = sleeper && sleeper.asleepUntilMs !== undefined ? "queued" : "usual";
      const most = kind === "queued" ? QUEUED_MAX : REQUESTS_MAX;
      if (this.#running[kind] >= most) {
        throw new TardigradeError(
          "QUEUE_FULL",
          `The gateway is already handling ${most} requests; try again soon.`,
        );
      }
      // The audit must also have a client's attempt to pose as a node, so it begins before that can throw.
      let forwarded: Forwarded | undefined;
      try {
        forwarded = forwardedBy(request, delivery);
      } finally {
        ended = this.#audited(verb, request, delivery, forwarded);
      }
      // The dispatcher would refuse it too, but only after the caller has got all fields right.
      const row = findOperation(this.#parts.table, verb, request);
      if (tags && row && !row.limited) throw limitError(`The request "${verb}"`, tags);
      const { operation, input: given } = checkedRequest(this.#parts.table, verb, request);
      const input = forwarded === undefined ? given : this.#beforeDeadline(operation, given, forwarded);
      const succeeded = (output: unknown): void => {
        ended(outcomeOf(operation, output));
        respond(okResponse(operation, transaction, output));
      };
      const caller = { by: forwarded?.by ?? sender ?? "anonymous", from: address, tags };
      const output = this.#run(operation, input, caller, (data) =>
        respond({ status: "progress", transaction, data }),
      );
      if (!(output instanceof Promise)) return succeeded(output);
      this.#running[kind] += 1;
      output.then(succeeded, failed).finally(() => {
        this.#running[kind] -= 1;
      });
    } catch (error) {
      failed(error);
    }
  }

  #run(
    operation: ListedOperation,
    input: Request,
    caller: Caller,
    onProgress: (data: unknown) => void,
  ): unknown {
    if (operation.role === "admin" && this.#parts.refusesAdminRequests)
      throw new TardigradeError(
        "FORBIDDEN",
        `The request "${operation.mqtt.verb}" needs the role admin, and an external broker does not say who sent it. ` +
          "Generate the broker's access list with `tardi device acl`, and then set mqtt.adminRequests to true.",
      );
    const { operations } = this.#parts;
    if (!operation.isForGroup)
      return caller.tags === undefined
        ? operations.runHere(operation, input, caller)
        : operations.run(operation, input, caller);
    return reported(
      this.#parts.clock,
      (tell) => operations.runHere(operation, input, { ...caller, tell }) as GroupRun,
      onProgress,
    );
  }

  /** A broker can hold a request through a partition. By then its caller has been told that it failed. */
  #beforeDeadline({ role, atOwner }: ListedOperation, input: Request, { node, untilMs }: Forwarded): Request {
    const lateMs = this.#parts.clock.wallMs() - untilMs;
    if (role === "viewer") return input;
    if (lateMs < 0) return atOwner?.within?.(input, -lateMs) ?? input;
    throw new TardigradeError(
      "TIMED_OUT",
      `The request from the node "${node}" arrived ${Math.ceil(lateMs / 1000)} s after its deadline, and was not ` +
        "carried out. If that happens every time, set the clocks of both nodes.",
    );
  }

  /** Requests for a device go to the gateway that serves it, others to the one that speaks for the site. */
  #isAsked(payload: Uint8Array): boolean {
    if (!this.#parts.ownership.isShared) return true;
    try {
      const { device } = parse(payload);
      if (typeof device === "string") return this.#parts.ownership.serves(device);
    } catch {
      // What cannot be read is answered by one.
    }
    return this.#parts.ownership.isSpokesman;
  }

  announce(): void {
    this.#retain("state", "online");
    this.#retain("info", JSON.stringify(this.#parts.queries.info()));
    this.#listed = undefined;
    this.devices();
    this.health();
  }

  devices(): void {
    const devices = this.#parts.queries
      .devices({ withoutMetrics: true })
      .map(({ id, state, board, app, version }) => ({ id, state, board, app, version }));
    const listed = JSON.stringify(devices);
    if (listed !== this.#listed) this.#retain("devices", listed);
    this.#listed = this.#parts.ownership.isSpokesman ? listed : undefined;
  }

  /**
   * Every gateway's connection has a last will that says that the site is offline, and one may have just
   * ended: who speaks for the site says that it is not.
   */
  watchState(): Promise<Dispose> {
    return this.#parts.broker.subscribe(bridgeStateTopic(this.#parts.site), ({ payload }) => {
      if (new TextDecoder().decode(payload.subarray(0, 16)) !== "online") this.#retain("state", "online");
    });
  }

  health(): void {
    this.#retain("health", JSON.stringify(this.#parts.queries.health()));
  }

  /** The last gateway of a site says it, whoever spoke for the site. */
  offline(): void {
    if (this.#parts.ownership.isLast) this.#publish("state", "offline");
  }

  #retain(path: string, payload: string): void {
    if (this.#parts.ownership.isSpokesman) this.#publish(path, payload);
  }

  #publish(path: string, payload: string): void {
    this.#parts.broker.publish(bridgeTopic(this.#parts.site, path), payload, { retain: true, qos: 1 });
  }

  /** Writes it down as soon as it is known how it ended. */
  #audited(
    verb: string,
    request: Request,
    delivery: Delivery,
    forwarded: Forwarded | undefined,
  ): (outcome: string) => void {
    const { role, isStep } = findOperation(this.#parts.table, verb, request) ?? {};
    if (role === "viewer" || isStep) return () => undefined;
    const caller =
      forwarded === undefined
        ? delivery
        : { sender: forwarded.by, address: `${forwarded.from ?? "unknown"} through ${forwarded.node}` };
    const end = audited(this.#parts.audit, this.#parts.clock, auditEntryOf(caller, verb, request));
    return (outcome) => end({ outcome });
  }

  #report(error: unknown): void {
    const code = codeOf(error);
    const message = messageOf(error);
    // What the device or the shadow answered is no fault of the bridge and is counted where it happened.
    if (
      code.startsWith("REQUEST") ||
      code === "INTERNAL" ||
      code === "QUEUE_FULL" ||
      code === "PAYLOAD_OVERSIZE"
    ) {
      this.#parts.monitor.report(code, { component: "bridge", message });
    }
  }
}

/** Where the bridge says whether it is there; the last will of an external broker's client. */
export function bridgeStateTopic(site: string): string {
  return bridgeTopic(site, "state");
}
