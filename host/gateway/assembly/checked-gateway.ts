/**
 * Checks the options that a program passes to a gateway's methods. Requests over HTTP and MQTT do not come
 * this way, because their schemas check them.
 */
import { checkOptions } from "../../../protocols/options.ts";
import type { Gateway } from "./gateway.ts";

/**
 * The position of a method's options among its arguments, and all their names. The method checks the values.
 */
type OptionsOf<Method> = Method extends (...args: infer Args) => unknown
  ? { [At in 0 | 1 | 2]: readonly [At, Record<keyof NonNullable<Args[At]>, "any">] }[0 | 1 | 2]
  : never;
type Methods = { readonly [Name in keyof Gateway]?: OptionsOf<Gateway[Name]> };

const named = <Name extends string>(...names: Name[]) =>
  Object.fromEntries(names.map((name) => [name, "any"])) as NoInfer<Record<Name, "any">>;

const COMMAND = named("by", "name", "args", "timeoutMs", "idempotencyKey", "traceparent", "ticket");
const HISTORY = named("device", "metric", "fromMs", "toMs", "resolution", "limit");
const ROLLOUT = named(
  "release",
  "target",
  "force",
  "skipUnfit",
  "revision",
  "ignoreHolds",
  "keep",
  "waves",
  "waveSizes",
  "watchMs",
  "patienceMs",
  "failuresMax",
  "metric",
  "hours",
);
const REMARK = named("by", "comment");

const THROWING: Methods = {
  commandGroup: [1, COMMAND],
  devices: [0, named("tag", "after", "limit", "withoutMetrics")],
  events: [1, named("from")],
  history: [0, HISTORY],
  historyPage: [0, HISTORY],
  logs: [0, named("text", "level", "type", "device", "fromMs", "toMs", "before", "limit")],
  stateHistory: [0, named("device", "state", "fromMs", "toMs", "limit")],
};
const REJECTING: Methods = {
  acknowledge: [1, named("by", "comment", "forMs", "tags", "seen")],
  applyGroup: [1, named("desired", "id")],
  command: [1, COMMAND],
  consumption: [0, named("device", "metric", "by", "from", "to")],
  correct: [0, named("device", "metric", "kind", "at", "until", "value", "by", "comment")],
  decideEnrolment: [0, named("device", "standing", "key")],
  forecast: [0, named("device", "metric", "above", "below")],
  note: [
    1,
    named("label", "tags", "addTags", "removeTags", "place", "valueLabels", "isOutOfService", "isConfirmed"),
  ],
  overrideOutputs: [2, named("forSeconds", "by")],
  previewRule: [
    0,
    named(
      "metric",
      "state",
      "event",
      "when",
      "unless",
      "maxAgeSeconds",
      "device",
      "tag",
      "place",
      "above",
      "below",
      "equals",
      "notEquals",
      "count",
      "withinSeconds",
      "holdSeconds",
      "risesPerMinute",
      "fallsPerMinute",
      "staleSeconds",
      "objective",
      "forSeconds",
      "severity",
      "advice",
      "name",
    ),
  ],
  planRollout: [0, ROLLOUT],
  readHistory: [0, HISTORY],
  readStateHistory: [0, named("device", "state", "fromMs", "toMs", "limit")],
  revertDevice: [2, named("onProgress", "signal", "force")],
  setDesired: [2, named("ifVersion", "enforce", "yieldToAutomations", "by")],
  silence: [0, named("kind", "match", "fromMs", "forMs", "by", "comment")],
  startRollout: [0, ROLLOUT],
  switchRecovery: [0, named("enabled", "by", "kind", "target")],
  undoCorrection: [2, named("by")],
  unsilence: [1, REMARK],
  updateDevice: [2, named("onProgress", "signal", "force", "retry")],
};

export function checkedGateway(gateway: Gateway): Gateway {
  const methods = Object.entries({ ...THROWING, ...REJECTING }).map(([name, [at, kinds]]) => {
    const method = gateway[name as keyof Gateway] as (...args: unknown[]) => unknown;
    const checked = (...args: unknown[]): unknown => {
      checkOptions("gateway", args[at] ?? {}, kinds);
      return method(...args);
    };
    return [name, name in REJECTING ? async (...args: unknown[]) => checked(...args) : checked];
  });
  return { ...gateway, ...Object.fromEntries(methods) };
}
