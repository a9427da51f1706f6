/**
 * What the site knows of itself. Changes and the disk's course are noted as they come; all else is worked out
 * when somebody asks, and kept for a while.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { dueWhile } from "../../../io/every.ts";
import type {
  Cause,
  GatewayTuningRule,
  InsightService,
  Learning,
  TuningRule,
} from "../../../model/service/insight.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import { causesOf } from "../../alerts/causes/causes.ts";
import { allParts, backbone } from "../../alerts/causes/parts.ts";
import { SavedLists } from "../../data/state/saved-lists.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { Changes } from "./changes.ts";
import { Forecasts } from "./forecasts.ts";
import { GatewayTuning } from "./gateway-tuning.ts";
import { odditiesOf } from "./oddities.ts";
import { Tuning } from "./tuning.ts";

/**
 * An answer is kept for so many times what it took, and at least KEPT_MS: a page costs 5 % of a core at most.
 */
const KEPT_TIMES = 20;
const KEPT_MS = 10_000;

export interface InsightOptions {
  /** Without it nothing is forecast or learnt. */
  readonly learning?: Learning;
  readonly tuning?: readonly TuningRule[];
  readonly gatewayTuning?: readonly GatewayTuningRule[];
}

const unable = (): Promise<never> =>
  Promise.reject(new TardigradeError("NOT_FOUND", "This gateway was opened without `insight.learning`."));

export const insight: Feature<
  keyof InsightService,
  { readonly insight?: InsightOptions; readonly machine?: () => MachineResources }
> = (host) => {
  const {
    learning = { forecast: unable, oddOnes: unable },
    tuning: rules = [],
    gatewayTuning = [],
  } = host.insight ?? {};
  const saved: SavedLists<never>[] = [];
  const lists = <Item>(name: string): SavedLists<Item> => {
    const list = new SavedLists<never>(host.state, `insight/${name}/`);
    saved.push(list);
    return list;
  };
  const save = async (): Promise<void> => {
    for (const list of saved) await list.trySave();
  };
  const changes = new Changes(host, lists("site"));
  const forecasts = new Forecasts(host, lists("samples"), learning);
  const tuning = new Tuning(host, rules, lists);
  const ownTuning = new GatewayTuning(host, gatewayTuning, lists);
  const freeBytes = (): number | undefined => host.machine?.().diskFreeBytes;
  const states = new Map<string, string>();
  const gone = new Set<string>();
  return {
    name: "insight",
    applied: (applied) => {
      changes.applied(applied);
      tuning.applied(applied);
    },
    copied: (applied) => changes.applied(applied),
    presence: (device, state) => {
      if (state === "offline" && !host.isAsleep(device) && gone.add(device))
        changes.add(`device:${device}`, "offline", "went offline");
      if (state === "online" && gone.delete(device)) changes.add(`device:${device}`, "online", "came back");
    },
    commanded: (device, name) => changes.add(`device:${device}`, "command", `got the command ${name}`),
    // The free space is sampled on a machine that reports it.
    dueMs: () => dueWhile(rules.length + gatewayTuning.length > 0 || freeBytes() !== undefined),
    tick: () => {
      for (const { id, state } of backbone(host)) {
        if ((states.get(id) ?? state) !== state)
          changes.add(id, "health", state === "failed" ? "failed" : `became ${state}`);
        states.set(id, state);
      }
      forecasts.sampleDisk(freeBytes);
      tuning.tick();
      ownTuning.tick();
      void save();
    },
    answers: {
      topology: () => ({ parts: allParts(host), changes: changes.all }),
      changes: () => changes.all,
      causes: (id) => causesOfAlert(host, id),
      outlook: kept(host, () => host.longReads.untilChecked().then(() => forecasts.outlook())),
      forecast: (query) => host.longReads.untilChecked().then(() => forecasts.forecast(query)),
      oddities: kept(host, () => host.longReads.untilChecked().then(() => odditiesOf(host, learning))),
      tunings: () => [...ownTuning.views, ...tuning.views],
    },
    close: save,
  };
};

function causesOfAlert(host: GatewayHost, id: string): readonly Cause[] {
  const alert = host.queries.alerts().find((one) => one.id === id);
  if (alert === undefined)
    throw new TardigradeError(
      "NOT_FOUND",
      `There is no alert "${id.slice(0, 100)}"; \`tardi alerts\` lists them.`,
    );
  return causesOf(host, { ...alert, sinceMs: alert.sinceMs ?? alert.raisedMs });
}

function kept<T>({ clock }: GatewayHost, work: () => Promise<T>): () => Promise<T> {
  let answer: Promise<T> | undefined;
  let untilMs = 0;
  return () => {
    const beganMs = clock.monotonicMs();
    if (answer !== undefined && beganMs < untilMs) return answer;
    untilMs = Number.POSITIVE_INFINITY;
    answer = work().finally(() => {
      untilMs = beganMs + Math.max(KEPT_MS, KEPT_TIMES * (clock.monotonicMs() - beganMs));
    });
    return answer;
  };
}
