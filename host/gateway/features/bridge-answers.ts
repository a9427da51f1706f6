/** Carries out the checked requests of `bridge/request/<verb>` by calling the gateway's service. */
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import type { Clock } from "../../io/seams.ts";
import type { CheckedRequest, FieldsOf } from "../bridge/requests.ts";
import type { LogQuery } from "../log-search.ts";
import type { GatewayService, HistoryPage } from "../service.ts";
import { reported } from "./groups/group-report.ts";
import { RolloutBridge } from "./rollouts/uploads.ts";

const HISTORY_POINTS_MAX = 10_000;
const LOG_ENTRIES_MAX = 100;

export interface Requester {
  /** The name under which changes are recorded. */
  readonly by: string;
  /** Reports how many devices of a group have answered. */
  progressed(data: unknown): void;
}

export class BridgeAnswers {
  readonly #queries: GatewayService;
  readonly #clock: Clock;
  readonly #releases: RolloutBridge;

  constructor(queries: GatewayService, clock: Clock) {
    this.#queries = queries;
    this.#clock = clock;
    this.#releases = new RolloutBridge(queries);
  }

  /** History has a method of its own, because its response has more fields than `data`. */
  history({ device, metric, fromMs, toMs, resolution = "raw", limit }: FieldsOf<"history">): HistoryPage {
    return this.#queries.historyPage({
      device,
      metric,
      fromMs: fromMs ?? 0,
      toMs: toMs ?? Number.MAX_SAFE_INTEGER,
      resolution,
      limit: Math.min(limit ?? 1000, HISTORY_POINTS_MAX),
    });
  }

  /** Returns the response's `data`, or a promise of it. */
  answer({ verb, fields }: Exclude<CheckedRequest, { verb: "history" }>, requester: Requester): unknown {
    const queries = this.#queries;
    const { by } = requester;
    switch (verb) {
      case "health":
      case "recovery":
      case "info":
      case "devices":
      case "traces":
      case "topology":
      case "outlook":
      case "oddities":
      case "tunings":
      case "errors":
      case "alerts":
      case "silences":
      case "enrolment":
      case "firmware":
        return queries[verb]();
      case "health/history":
        return queries.healthHistory();
      case "device/health":
        return queries.deviceHealth(fields.device);
      case "recovery/set": {
        const { device: _device, ...change } = fields;
        return queries.switchRecovery({ ...change, by });
      }
      case "logs":
        return queries.logs(logQueryOf(fields));
      case "trace":
        return queries.trace(fields.id);
      case "causes":
        return queries.causes(fields.alert);
      case "forecast":
        return queries.forecast(fields);
      case "alert/acknowledge":
        return queries.acknowledge(fields.id, { by, comment: fields.comment ?? "" });
      case "silence/add":
        return queries.silence({ kind: "silence", comment: "", ...fields, by });
      case "silence/end":
        return queries.unsilence(fields.id, { by }).then(() => ({}));
      case "receivers/test":
        return queries.testReceivers();
      case "enrolment/decide":
        return queries.decideEnrolment(fields, by);
      case "enrolment/code":
        return queries.addEnrolmentCode(fields.digest).then(() => ({}));
      case "release/part":
        return this.#releases.part(fields);
      case "release/add":
        return this.#releases.add(fields);
      case "rollout/start":
        return queries.startRollout(fields, by);
      case "rollout/steer":
        return queries.steerRollout(fields.id, fields.action, by);
      case "device": {
        const device = queries.device(fields.device);
        if (device !== undefined) return device;
        throw new TardigradeError("DEVICE_UNKNOWN", `There is no device "${fields.device}".`);
      }
      case "device/at":
        return queries.deviceAt(fields.device, fields.timeMs);
      case "config/apply": {
        const { tag, ...change } = fields;
        return queries.applyGroup(tag, change);
      }
      case "config/step":
        return queries.applyStep(fields.device, fields.id).then(() => ({}));
      case "device/rename":
        return queries.rename(fields.device, fields.label);
      case "device/note": {
        const { device, ...notes } = fields;
        return queries.note(device, notes);
      }
      case "device/remove":
        return queries.remove(fields.device).then(() => ({}));
      case "shadow/get":
        return queries.shadow(fields.device);
      case "shadow/set":
        return this.#setDesired(fields, requester);
      case "command":
        return this.#command(fields, requester);
      default:
        return verb satisfies never;
    }
  }

  #setDesired(fields: FieldsOf<"shadow/set">, { progressed }: Requester): Promise<unknown> {
    const { desired, ifVersion } = fields;
    const target = targetOf(fields);
    if ("device" in target)
      return this.#queries.setDesired(target.device, desired, ifVersion === undefined ? {} : { ifVersion });
    if (ifVersion !== undefined)
      throw new TardigradeError(
        "REQUEST_INVALID",
        '"ifVersion" works only with "device", because the devices of a tag have no common shadow version.',
      );
    return reported(
      this.#clock,
      (tell) => this.#queries.setDesiredGroup(target.tag, desired, tell),
      progressed,
    );
  }

  #command(fields: FieldsOf<"command">, { progressed }: Requester): Promise<unknown> {
    const { device: _device, tag: _tag, timeoutMs, ...rest } = fields;
    const command = { ...rest, ...(typeof timeoutMs === "number" && { timeoutMs }) };
    const target = targetOf(fields);
    if ("device" in target) return this.#queries.command(target.device, command);
    return reported(this.#clock, (tell) => this.#queries.commandGroup(target.tag, command, tell), progressed);
  }
}

type Target = { readonly device: string } | { readonly tag: string };

function targetOf({ device, tag }: { readonly device?: string; readonly tag?: string }): Target {
  if (device !== undefined && tag === undefined) return { device };
  if (tag !== undefined && device === undefined) return { tag };
  throw new TardigradeError(
    "REQUEST_INVALID",
    'Give either "device", for one device, or "tag", for a group.',
  );
}

function logQueryOf({ device, level, limit, fromMs, toMs, ...rest }: FieldsOf<"logs">): LogQuery {
  return {
    ...rest,
    level: level ?? "trace",
    limit: Math.max(1, Math.min(limit ?? LOG_ENTRIES_MAX, LOG_ENTRIES_MAX)),
    fromMs: fromMs ?? 0,
    ...(typeof toMs === "number" && { toMs }),
    ...(device !== undefined && { device: checkDeviceId(device) }),
  };
}
