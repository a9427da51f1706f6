/**
 * One command, or one change of what is desired, for all devices that have a tag. Each of them has its own
 * outcome, whatever became of the others: it is asked as if somebody had asked it alone, here or at the
 * gateway of the site that serves it.
 */

import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import type { Clock, Random } from "../../../io/seams.ts";
import { reportError } from "../../../model/ports.ts";
import type { CommandRequest, CommandView } from "../../../model/service/commands.ts";
import type { GroupOutcome, GroupRun, GroupService } from "../../../model/service/groups.ts";
import type { GatewayService } from "../../../model/service/service.ts";
import type { DesiredOptions, ShadowView } from "../../../model/service/shadows.ts";
import { tagOf } from "../../../model/tags.ts";
import { EVERYTHING, requireVisible, type Visible, visibleIds } from "../../../model/visible.ts";
import { timeoutOf } from "../../control/commands/timeouts.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { Neighbours, newId, type Question } from "../../feature-api/neighbours.ts";

/** Devices of a group that are asked at once, here and elsewhere; the others wait for one's outcome. */
export const PARALLEL_MAX = 256;
/** Groups that are asked at once. */
export const GROUPS_MAX = 16;

/** To who asks for one that nobody has. */
const TAGS_TOLD = 10;

/** The parts of a device's response that its outcome shows. */
type Done = Pick<CommandView, "result"> & Pick<ShadowView, "overruled">;

/** What is done at each device. */
interface Deed extends Pick<Question, "verb" | "request" | "timeoutMs"> {
  readonly here: (device: string) => Promise<Done>;
}

export const groups: Feature<keyof GroupService> = (host) => {
  const open = new Groups(host);
  return {
    name: "groups",
    answers: {
      commandGroup: (tag, request, tell, visible) => open.run(tag, open.command(request), tell, visible),
      setDesiredGroup: (tag, patch, tell, options = {}, visible) =>
        open.run(tag, open.change(patch, options), tell, visible),
    },
    close: () => open.close(),
  };
};

type Host = Pick<GatewayHost, "site" | "broker" | "projection" | "ownership" | "presence" | "monitor"> & {
  readonly clock: Clock;
  readonly random: Random;
  readonly queries: Pick<GatewayService, "command" | "setDesired">;
};

class Groups {
  readonly #host: Host;
  readonly #neighbours: Neighbours;
  #running = 0;

  constructor(host: Host) {
    this.#host = host;
    this.#neighbours = new Neighbours(host);
  }

  command(request: CommandRequest): Deed {
    const { queries, random } = this.#host;
    const timeoutMs = timeoutOf(request);
    // A broker may deliver a request twice.
    const { idempotencyKey = newId(random) } = request;
    return {
      ...{ verb: "command", timeoutMs, request: { ...request, timeoutMs, idempotencyKey } },
      here: (device) => queries.command(device, request),
    };
  }

  change(desired: Parameters<GatewayService["setDesired"]>[1], options: DesiredOptions): Deed {
    return {
      verb: "shadow/set",
      timeoutMs: 0,
      request: { desired, enforce: options.enforce },
      here: (device) => this.#host.queries.setDesired(device, desired, options),
    };
  }

  run(
    text: string,
    deed: Deed,
    tell: (outcome: GroupOutcome) => void = () => undefined,
    visible = EVERYTHING,
  ): GroupRun {
    const tag = tagOf(text);
    const devices = this.#devicesOf(tag, visible);
    if (this.#running >= GROUPS_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${GROUPS_MAX} group requests are already in progress; try again soon.`,
      );
    this.#running += 1;
    return { tag, devices, outcomes: this.#all(devices, deed, tell, visible) };
  }

  close(): void {
    this.#neighbours.close();
  }

  /** Those that are there come first: nobody waits for one that is away. */
  #devicesOf(tag: string, visible: Visible): readonly string[] {
    const { projection, presence } = this.#host;
    const ids = devicesWith(projection, tag, visible);
    const isHere = (id: string): boolean => presence(id) === "online";
    return [...ids.filter(isHere), ...ids.filter((id) => !isHere(id))];
  }

  async #all(
    devices: readonly string[],
    deed: Deed,
    tell: (outcome: GroupOutcome) => void,
    visible: Visible,
  ): Promise<readonly GroupOutcome[]> {
    const outcomes: GroupOutcome[] = [];
    const { ownership } = this.#host;
    // A command may wait hours for a sleeper, so sleepers cannot take turns.
    const sleeps = (device: string): boolean =>
      deed.verb === "command" && this.#host.projection.rows.get(device)?.sleep !== undefined;
    const send = async (device: string): Promise<unknown> => {
      // A device may have lost its tag while it waited for its turn.
      requireVisible(visible, device);
      const gateway = ownership.servedBy(device);
      if (gateway === undefined) return deed.here(device);
      const question = { ...deed, device, gateway };
      return sleeps(device) ? this.#neighbours.askAtOnce(question) : this.#neighbours.ask(question);
    };
    const ask = async (device: string): Promise<void> => {
      const outcome = await send(device).then(
        (done) => succeeded(device, Object(done)),
        (error: unknown) => this.#failed(device, error),
      );
      outcomes.push(outcome);
      tell(outcome);
    };
    const isElsewhere = (device: string): boolean => ownership.servedBy(device) !== undefined;
    const awake = devices.filter((device) => !sleeps(device));
    try {
      await Promise.all([
        each(
          awake.filter((device) => !isElsewhere(device)),
          PARALLEL_MAX,
          ask,
        ),
        each(awake.filter(isElsewhere), PARALLEL_MAX, ask),
        ...devices.filter(sleeps).map(ask),
      ]);
    } finally {
      this.#running -= 1;
    }
    return outcomes;
  }

  #failed(device: string, error: unknown): GroupOutcome {
    if (!isTardigradeError(error)) {
      reportError(this.#host.monitor, "groups", error);
      return { device, outcome: "INTERNAL", message: ERRORS.INTERNAL.help };
    }
    const { deviceCode } = error.context;
    // Why a device refused says more than that it did.
    const outcome = typeof deviceCode === "string" ? (deviceCode as ErrorCode) : error.code;
    return { device, outcome, message: error.message };
  }
}

/** In the order of their ids. Throws DEVICE_UNKNOWN where none has the tag. */
export function devicesWith(
  projection: Host["projection"],
  tag: string,
  visible = EVERYTHING,
): readonly string[] {
  const present = (only?: string) =>
    visibleIds(projection.rows, visible, only).filter((id) => !projection.rows.get(id)?.isRemoved);
  const ids = present(tag);
  if (ids.length > 0) return ids;
  const known = [...new Set(present().flatMap((id) => projection.rows.get(id)?.tags ?? []))]
    .sort()
    .slice(0, TAGS_TOLD);
  const advice =
    known.length === 0
      ? `To tag devices, run: tardi device tag ${tag} greenhouse-01`
      : `The existing tags are: ${known.join(", ")}.`;
  const context = { component: "groups", tag };
  throw new TardigradeError("DEVICE_UNKNOWN", `No device has the tag "${tag}". ${advice}`, { context });
}

/** Not more than `most` at a time. */
async function each<T>(items: readonly T[], most: number, work: (item: T) => Promise<void>): Promise<void> {
  const rest = items.values();
  const one = async (): Promise<void> => {
    for (const item of rest) await work(item);
  };
  await Promise.all(Array.from({ length: Math.min(most, items.length) }, one));
}

function succeeded(device: string, { result, overruled = {} }: Done): GroupOutcome {
  const shown =
    result ??
    (Object.entries(overruled)
      .map(([state, by]) => `${state} is overruled by ${by}`)
      .join(", ") ||
      undefined);
  return { device, outcome: "ok", ...(shown !== undefined && { result: shown }) };
}
