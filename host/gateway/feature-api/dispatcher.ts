/**
 * Carries out operations whose input has been checked. In a site, it passes an operation on a device to the
 * node that owns the device, with the caller's identity, so that any node answers for the whole site.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { dashboardOf, limitError } from "../../access/principal.ts";
import type { Clock, Random } from "../../io/seams.ts";
import { DeviceIndex, type TaggedDevices } from "../../model/device-index.ts";
import { mayHaveTwoNames, storedNameOf } from "../../model/metric-names.ts";
import type { Callable, Origin } from "../../model/operations/call.ts";
import type { GroupOutcome } from "../../model/service/groups.ts";
import type { GatewayService } from "../../model/service/service.ts";
import { requireVisible, type ScreenService, type Visible, visibleTo } from "../../model/visible.ts";
import type { OwnershipGate } from "../data/storing/ownership-gate.ts";
import { ASKED_MAX, type Neighbours, newId, WAY_MS } from "./neighbours.ts";

type Input = Readonly<Record<string, unknown>>;

export interface Caller {
  readonly by: string;
  readonly origin?: Origin;
  /** The tags to which the caller is limited. */
  readonly tags?: readonly string[] | undefined;
  /** The caller's network address, if it is known. */
  readonly from?: string | undefined;
  /** Runs before the handler, if this node carries out the operation. */
  readonly check?: () => void;
  readonly signal?: AbortSignal;
  readonly tell?: (outcome: GroupOutcome) => void;
}

/** The field `forwarded` of a request that one node passes to another. */
export interface Forwarded {
  readonly by: string;
  readonly from?: string | undefined;
  /** The node that the caller asked. */
  readonly node: string;
  /** When that node stops waiting. A change that arrives later is refused. */
  readonly untilMs: number;
}

export interface SiteParts {
  readonly ownership: Pick<OwnershipGate, "servedBy" | "state">;
  readonly neighbours: Pick<Neighbours, "exchange">;
  readonly random: Random;
}

export interface DispatcherParts {
  readonly service: GatewayService;
  readonly clock: Clock;
  /** Returns the service of a feature that the configuration has started. */
  readonly serviceOf?: (feature: string) => unknown;
  readonly site?: SiteParts;
  /** Without them, a caller that is limited to tags has no device. */
  readonly devices?: TaggedDevices;
}

export class Dispatcher {
  readonly #parts: DispatcherParts;
  /** The requests that wait for each owner. A silent owner must not hold up those for the others. */
  readonly #waiting = new Map<string, number>();

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
  }

  visibleTo(tags: Caller["tags"]): Visible {
    const { devices = new DeviceIndex(), serviceOf } = this.#parts;
    const dashboard = dashboardOf(tags);
    if (dashboard === undefined) return visibleTo(tags, devices);
    return (
      (serviceOf?.("dashboards") as ScreenService | undefined)?.visibleOn(dashboard) ??
      visibleTo(tags, devices)
    );
  }

  /** Carries out the operation on this node. Returns its output or a promise of it, or throws its error. */
  runHere(
    operation: Callable,
    input: Input,
    { by, origin, tags, check, signal, tell = () => undefined }: Caller,
  ): unknown {
    const visible = this.#admit(operation, input, tags);
    check?.();
    const { feature } = operation;
    const service = feature === undefined ? this.#parts.service : this.#parts.serviceOf?.(feature);
    if (service === undefined)
      throw new TardigradeError(
        "NOT_FOUND",
        `The feature "${feature}" is not turned on in this gateway's configuration.`,
      );
    const call = { service, clock: this.#parts.clock, by, origin, visible, signal, tell };
    return operation.handle(this.#withStoredMetric(input), call);
  }

  #withStoredMetric(input: Input): Input {
    const { device, metric } = input;
    if (typeof device !== "string" || typeof metric !== "string" || !mayHaveTwoNames(metric)) return input;
    const stored = this.#parts.service.device(device)?.metrics.map(({ name }) => name) ?? [];
    return { ...input, metric: storedNameOf(metric, stored) };
  }

  /** Works like runHere(), but on the node that owns the device, if the operation needs that. */
  run(operation: Callable, input: Input, caller: Caller): unknown {
    const { site } = this.#parts;
    const device = operation.atOwner?.device(input);
    if (site === undefined || device === undefined) return this.runHere(operation, input, caller);
    const [owner, node] = [site.ownership.servedBy(device), site.ownership.state()?.gateway];
    if (owner === undefined || node === undefined || owner === node)
      return this.runHere(operation, input, caller);
    // The owner does not learn of the caller's limit, so it is checked here.
    this.#admit(operation, input, caller.tags);
    if (caller.tags !== undefined && operation.limited !== "device")
      throw limitError("A request to another node", caller.tags);
    // Commands may wait for days if their board sleeps, so they must not use up the places of other requests.
    const isQueued =
      operation.mqtt.verb === "command" && this.#parts.service.device(device)?.asleepUntilMs !== undefined;
    const lane = isQueued ? `${owner} ${device}` : owner;
    const waiting = this.#waiting.get(lane) ?? 0;
    if (waiting >= ASKED_MAX) {
      if (operation.role === "viewer") return this.runHere(operation, input, caller);
      throw new TardigradeError(
        "QUEUE_FULL",
        `${ASKED_MAX} requests are already waiting for the node "${owner}", which owns ${device}; try again soon.`,
      );
    }
    this.#waiting.set(lane, waiting + 1);
    return this.#runAt({ site, node, owner, device }, operation, input, caller).finally(() => {
      const left = (this.#waiting.get(lane) ?? 1) - 1;
      if (left === 0) this.#waiting.delete(lane);
      else this.#waiting.set(lane, left);
    });
  }

  /** Throws FORBIDDEN or DEVICE_UNKNOWN. */
  #admit({ limited, mqtt }: Callable, { device }: Input, tags: Caller["tags"]): Visible {
    const visible = this.visibleTo(tags);
    if (tags === undefined) return visible;
    if (limited === undefined) throw limitError(`The request "${mqtt.verb}"`, tags);
    if (limited === "device" || device !== undefined) requireVisible(visible, String(device ?? ""));
    return visible;
  }

  async #runAt(
    { site, node, owner, device }: { site: SiteParts; node: string; owner: string; device: string },
    operation: Callable,
    given: Input,
    caller: Caller,
  ): Promise<unknown> {
    const { atOwner, mqtt, role } = operation;
    const { input, timeoutMs } = atOwner?.prepare?.(given, () => newId(site.random)) ?? {
      input: given,
      timeoutMs: 0,
    };
    const untilMs = this.#parts.clock.wallMs() + timeoutMs + WAY_MS;
    const forwarded: Forwarded = { by: caller.by, from: caller.from, node, untilMs };
    const response = await site.neighbours.exchange({
      verb: mqtt.verb,
      device,
      request: { ...input, forwarded },
      timeoutMs,
      isRepeatable: role === "viewer",
    });
    if (response !== undefined) return response.data;
    // What this node has stored is the best answer that is left.
    if (role === "viewer") return this.runHere(operation, given, caller);
    throw new TardigradeError(
      atOwner?.unanswered ?? "TIMED_OUT",
      `The node "${owner}", which owns ${device}, did not answer, so the request may or may not have been ` +
        "carried out. Check the device before you repeat it.",
      { context: { component: "operations", device, gateway: owner } },
    );
  }
}
