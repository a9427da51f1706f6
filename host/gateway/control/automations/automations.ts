/**
 * Computed values and automations, as a feature of the gateway. Both read devices through the rule engine's
 * sources, and raise their alerts through its findings. README.md explains the design.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { dueWhile } from "../../../io/every.ts";
import {
  type Automation,
  type AutomationService,
  type AutomationSettings,
  INSTANCES_MAX,
  type RuleChange,
  type RunView,
  type Step,
} from "../../../model/service/automations.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import { maySendEvent } from "../../data/state/event-names.ts";
import type { Serving, StartParts } from "../../feature-api/declaration.ts";
import type { AlertParts } from "../alert-parts.ts";
import { compile } from "../expressions/expression.ts";
import { findSeries } from "../expressions/source.ts";
import type { Sources } from "../expressions/sources.ts";
import type { Gaps } from "../gaps.ts";
import type { Input } from "../input-alerts.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { type Advise, BlindSpots, COORDINATOR, missingValueOf, type Watched } from "./blind-spots.ts";
import { ComputedValues } from "./computed/computed-values.ts";
import { Conditions } from "./conditions/conditions.ts";
import { switchingOf } from "./conditions/switching.ts";
import { Coordinator } from "./coordinator.ts";
import { NodeRules } from "./node-rules.ts";
import { previewTrigger } from "./preview.ts";
import { act, ticketFor } from "./runs/device-actions.ts";
import { RUNS_KEPT, readRuns } from "./runs/records.ts";
import { viewOf } from "./runs/run.ts";
import { PROBLEM } from "./runs/runner.ts";
import { isTimedValue } from "./runs/timed-steps.ts";
import { settersOf } from "./setters.ts";
import { spelledOut } from "./short-forms.ts";
import { triggersOf } from "./triggers/settings.ts";
import { bareNameAdviceOf, usesOf } from "./uses.ts";
import { Declarations } from "./variables/declarations.ts";
import { stepText, triggersText } from "./wording.ts";

const NAME = "automations";

/** `settings` must return another object after each change. */
export function openAutomations({
  settings,
  store,
}: Pick<StartParts<AutomationSettings>, "settings" | "store">): Serving<AutomationService> {
  return (host) => {
    const parts = host.serviceOf("alerts") as AlertParts;
    const gaps = host.serviceOf("gaps") as Gaps;
    const computed = new ComputedValues(parts);
    const coordinator = new Coordinator(parts, gaps.reserve, store);
    const reconciler = host.serviceOf("outputs") as Reconciler;
    const nodeRules = new NodeRules(parts);
    const conditions = new Conditions(parts, reconciler, nodeRules, (name) => coordinator.wasPaused(name));
    gaps.inputs = () => conditions.inputs();
    gaps.blockedTriggers = () => blockedIn(coordinator);
    gaps.reserve.triggerInputs = () =>
      [...watchedBy(coordinator)].flatMap(({ formula }) => formula.sources.map(({ device }) => device));
    const declarations = new Declarations(parts);
    const presence = (device: string): void => coordinator.term?.triggers.presence(device);
    const blindSpots = new BlindSpots(parts, "automation");
    let known: AutomationSettings | undefined;
    let knownMs = host.clock.monotonicMs();
    let generation = -1;
    let isClosed = false;
    /** These three follow the settings, the devices' tags and places, and the ownership. */
    const plan = (): void => {
      if (known === undefined || isClosed) return;
      declarations.plan(known.variables ?? []);
      computed.plan(known);
      conditions.plan(known, coordinator.automations);
      generation = parts.sources.generation;
    };
    const followSettings = (): void => {
      if (known !== settings() && !isClosed) {
        known = settings();
        nodeRules.configure(known);
        coordinator.configure(automationsOf(known), knownMs);
        plan();
      }
      knownMs = host.clock.monotonicMs();
    };
    const follow = (applied: readonly Applied[]): void => {
      followSettings();
      if (!isClosed) declarations.applied(applied);
      coordinator.term?.applied(applied);
      parts.sources.watchers.look();
      computed.update();
    };
    coordinator.configure(automationsOf(settings()), knownMs);
    reconciler.isLeftOver = (row, state, value) => isTimedValue(coordinator.automations, row, state, value);
    return {
      name: NAME,
      declaredAs: NAME,
      service: {
        ...serviceOf(parts, coordinator, followSettings),
        setters: () => settersOf(settings()),
        switching: (change: RuleChange) => [
          ...switchingOf(change, conditions),
          ...cancelledBy(change, coordinator),
        ],
      },
      applied: follow,
      copied: follow,
      presence,
      presenceElsewhere: presence,
      ownershipGained: () => {
        followSettings();
        coordinator.lead();
        plan();
      },
      dueMs: () =>
        dueWhile(
          coordinator.term !== undefined ||
            coordinator.automations.length > 0 ||
            [computed, conditions, declarations].some(({ hasEntries }) => hasEntries),
        ),
      tick: () => {
        followSettings();
        nodeRules.tick();
        coordinator.tick();
        if (generation !== parts.sources.generation || conditions.needsPlan) plan();
        computed.tick();
        declarations.tick();
        conditions.tick();
        if (coordinator.term?.triggers.isResting || (!coordinator.term && coordinator.automations.length > 0))
          return;
        blindSpots.look(
          coordinator.automations,
          (one) => problemOf(one, parts.sources, coordinator),
          () => watchedBy(coordinator),
        );
      },
      close: () => {
        isClosed = true;
        computed.close();
        conditions.close();
        return coordinator.close();
      },
    };
  };
}

function automationsOf({ automations = [], variables }: AutomationSettings): readonly Automation[] {
  return automations.map((one) => spelledOut(one, variables));
}

function serviceOf(
  { host, sources }: AlertParts,
  coordinator: Coordinator,
  followSettings: () => void,
): Omit<AutomationService, "setters" | "switching"> {
  const mustExist = (name: string): void => {
    followSettings();
    if (!coordinator.automations.some((one) => one.name === name))
      throw new TardigradeError("NOT_FOUND", `There is no automation ${name}.`);
  };
  return {
    list: async () => {
      followSettings();
      const paused = await coordinator.paused();
      const { term } = coordinator;
      const byName = Map.groupBy(term?.runners.values() ?? [], ({ name }) => name);
      return coordinator.automations.map((automation) => {
        const { name, device = "the device", steps } = automation;
        const records = byName.get(name)?.map(({ record }) => record) ?? [];
        const alert = records.map(({ alerts }) => alerts[PROBLEM]).find((one) => one?.isOver === false);
        return {
          name,
          trigger: triggersText(automation),
          steps: steps.map((step) => stepText(step, device)),
          isPaused: paused.has(name),
          isArmed: term?.triggers.isResting === false && !paused.has(name),
          running: records.filter(({ run }) => run).length,
          problem: alert ? `${alert.summary}. ${alert.cause}` : problemOf(automation, sources, coordinator),
        };
      });
    },
    runs: async (name) => {
      mustExist(name);
      const ended = await readRuns(coordinator.store, name);
      const running = [...(coordinator.term?.runners.values() ?? [])]
        .flatMap(({ record: { run }, device }) => (run?.limits.name === name ? viewOf(run, device) : []))
        .filter(({ outcome }) => outcome === "running");
      return [...running.slice(0, RUNS_KEPT), ...ended.map(([, text]): RunView => JSON.parse(text))];
    },
    pause: async (name, isPaused) => {
      mustExist(name);
      await coordinator.pause(name, isPaused);
    },
    preview: (trigger, options) =>
      sources.host.longReads.run(previewTrigger(trigger, sources.forPreview()), options),
    ticket: (device) => ticketFor(host, device),
    act: (action, by) => act(host.serviceOf("outputs") as Reconciler, action, by),
  };
}

function* cancelledBy({ ended }: RuleChange, { term }: Coordinator): Generator<string> {
  for (const { name, device, run } of term?.runners.values() ?? [])
    for (const step of (ended.includes(`automation ${name}`) && run?.owedActions) || [])
      yield `The automation ${name} would end its run, and ${stepText(step, device)}.`;
}

function* blockedIn({ term }: Coordinator): Generator<Input> {
  for (const { name, triggers } of term?.runners.values() ?? [])
    for (const source of triggers.flatMap(({ blocking }) => blocking))
      yield { by: `automation ${name}`, source, isGuarding: false, isBlocking: true };
}

function* watchedBy({ term }: Coordinator): Generator<Watched> {
  for (const { name, device, triggers } of term?.runners.values() ?? [])
    for (const formula of triggers.flatMap(({ formulas }) => formulas))
      yield { name, owner: COORDINATOR, device, formula };
}

/** Returns a sentence about the first thing that an automation names and the site lacks. */
function problemOf(automation: Automation, sources: Sources, { term }: Coordinator): string | undefined {
  const { name, steps, triggers = [] } = automation;
  const { host } = sources;
  if (term?.beyondLimit.has(name))
    return `A site can have at most ${INSTANCES_MAX} automations, counted for each device.`;
  const watchesDevices = triggersOf(automation).some(
    (one) => one.when ?? one.event ?? one.change ?? one.goes,
  );
  if (watchesDevices && host.ownership.isShared && !host.copies)
    return "The nodes keep no replicas, so none sees all devices. Turn cluster.copies on.";
  const own = sources.devicesOf(automation);
  if (own.length === 0) return "No device has its tag or place.";
  const named: readonly Pick<Step, "device" | "command">[] = [{}, ...triggers, ...steps];
  for (const { device = own[0], command } of named) {
    const [row] = device ? sources.rowsOf({ device }) : [];
    if (device && !row) return `There is no device ${device}.`;
    if (command && command !== "restart-app" && !row?.stopped && !row?.commands.includes(command))
      return `${device} has no command ${command}.`;
  }
  for (const use of usesOf(automation)) {
    if ("event" in use) {
      const rows = sources.rowsOf(use.device ? { device: use.device } : automation);
      // A third-party device's events are known only once it has sent them.
      if (rows.length > 0 && rows.every((row) => row.model === undefined && !maySendEvent(row, use.event)))
        return `The app of ${rows[0]?.id} never sends the event ${use.event}.`;
    }
    if (!("expression" in use) || use.isImplied) continue;
    const { device, expression, type, path } = use;
    const conditions = path[0] === "steps" ? [automation.onlyIf, steps[Number(path[1])]?.if] : [];
    const guards = conditions.flatMap((text) => (text ? compile(text, "truth") : []));
    const advise: Advise = (input) =>
      bareNameAdviceOf(automation, use, input, (id) => findSeries(host.row(id), input.key) !== undefined);
    const match = device ? { device } : automation;
    const missing = missingValueOf(sources, match, [compile(expression, type)], guards, advise);
    if (missing !== undefined) return missing;
  }
  return undefined;
}
