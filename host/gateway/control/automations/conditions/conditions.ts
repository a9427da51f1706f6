/**
 * The conditions that decide outputs directly. Each node evaluates them for the devices that it can send to,
 * so they need neither the coordinator nor its store.
 */

import { isSame } from "../../../../core/three-way.ts";
import type { LentRule } from "../../../../model/alerts/records.ts";
import { decide, withdraw } from "../../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../../model/arbiter/decisions.ts";
import {
  type Automation,
  type AutomationSettings,
  INSTANCES_MAX,
} from "../../../../model/service/automations.ts";
import { isVariable } from "../../../data/state/variables.ts";
import type { AlertParts } from "../../alert-parts.ts";
import { compile } from "../../expressions/expression.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Watcher } from "../../expressions/watchers.ts";
import type { Input } from "../../input-alerts.ts";
import { nameInDeviceTerms, reportedIn } from "../../outputs/device-terms.ts";
import type { Reconciler } from "../../outputs/reconciler.ts";
import { canHold } from "../../outputs/switch-holds.ts";
import { BlindSpots, missingValueOf, type Watched } from "../blind-spots.ts";
import { type Held, heldIn } from "../held-entries.ts";
import type { NodeRules } from "../node-rules.ts";
import { triggersOf } from "../triggers/settings.ts";
import { CutOff, mayCutOff } from "./cut-off.ts";
import { type ConditionParts, Holder, idOf, stateOf } from "./holder.ts";

const RANKS = ["interlock", "condition"] as const;

export class Conditions implements ConditionParts {
  readonly sources: Sources;
  readonly reconciler: Reconciler;
  readonly isPaused: ConditionParts["isPaused"];
  readonly #blindSpots = new Map<Held["rank"], BlindSpots>();
  readonly #nodeRules: NodeRules;
  #entries: readonly Held[] = [];
  #borrowed: readonly LentRule[] = [];
  /** By the device and the settings, so that an edit of one entry leaves the others alone. */
  #watchers = new Map<string, Watcher>();
  readonly #holdersByDevice = new Map<string, Holder[]>();
  /** Why an entry does not apply to all its devices. */
  readonly #unplanned = new Map<Held, string>();

  constructor(
    parts: AlertParts,
    reconciler: Reconciler,
    nodeRules: NodeRules,
    isPaused: ConditionParts["isPaused"],
  ) {
    this.#nodeRules = nodeRules;
    this.sources = parts.sources;
    this.reconciler = reconciler;
    this.isPaused = isPaused;
    for (const rank of RANKS) this.#blindSpots.set(rank, new BlindSpots(parts, rank));
    reconciler.minimumsOf = (device, state) => this.#holderOf(device, state, SLOTS.condition)?.minimums;
    reconciler.isWaitingForInput = (device, state) =>
      this.#holdersByDevice.get(device)?.some((one) => one.state === state && one.holdsStartBack) ?? false;
  }

  plan(settings: AutomationSettings, automations: readonly Automation[]): void {
    const { sources } = this;
    const before = this.#watchers;
    const add = <One extends Watcher>(key: string, open: () => One): One => {
      const watcher = (before.get(key) as One | undefined) ?? open();
      this.#watchers.set(key, watcher);
      return watcher;
    };
    this.#borrowed = this.#nodeRules.borrowed();
    this.#entries = [...heldIn(settings), ...this.#borrowed.map(({ entry }) => entry)];
    this.#watchers = new Map();
    this.#holdersByDevice.clear();
    this.#unplanned.clear();
    for (const held of this.#entries) {
      const text = JSON.stringify(held);
      for (const device of sources.devicesOf(held)) {
        const obstacle = this.#obstacleTo(held, device);
        if (obstacle !== undefined) this.#unplanned.set(held, obstacle);
        else {
          const holder = add(`${device} ${text}`, () => new Holder(held, device, this));
          this.#holdersByDevice.set(device, [...(this.#holdersByDevice.get(device) ?? []), holder]);
        }
      }
    }
    for (const automation of automations.filter(mayCutOff)) {
      const text = JSON.stringify(automation);
      for (const [at, start] of triggersOf(automation).entries())
        for (const device of start.when === undefined ? [] : sources.devicesOf(automation))
          if (this.#watchers.size < INSTANCES_MAX)
            add(`${device} ${at} ${text}`, () => new CutOff(automation, start, device, this));
    }
    for (const [key, watcher] of before) if (!this.#watchers.has(key)) sources.watchers.close(watcher);
    this.#lookAtAll();
  }

  /** Tags can give an output two conditions. It follows the first, and an alert names the other. */
  #obstacleTo(held: Held, device: string): string | undefined {
    const rival = this.#holderOf(device, stateOf(this.sources.host, device, held), idOf(held));
    if (rival !== undefined) return `${rival.state} of ${device} already follows the ${rival.by}.`;
    if (this.#watchers.size < INSTANCES_MAX) return undefined;
    return `A site can have at most ${INSTANCES_MAX} conditions, counted for each device.`;
  }

  /** Returns the values that interlocks and followed conditions read. */
  *inputs(): Generator<Input> {
    for (const holder of this.#holders()) {
      const { by, formulas, device, state, blocking, restored } = holder;
      const isWithheld = this.reconciler.devices.get(device)?.withheld.has(state) === true;
      const isGuarding = holder.isGuarding;
      const own = formulas.flatMap(({ sources }) => sources);
      const behind = own.flatMap((one) => this.sources.computed?.inputsOf(one.device, one.name) ?? []);
      for (const source of [...own, ...behind]) {
        const isBlocking = blocking.includes(source) || (isWithheld && restored.includes(source));
        yield { by, source, isGuarding, isBlocking };
      }
    }
  }

  /** The other nodes lend other entries than at the last plan. */
  get needsPlan(): boolean {
    return !isSame(this.#borrowed, this.#nodeRules.borrowed());
  }

  get hasEntries(): boolean {
    return this.#entries.length > 0;
  }

  tick(): void {
    this.#lookAtAll();
    for (const [rank, blindSpots] of this.#blindSpots)
      blindSpots.look(
        this.#entries.filter((one) => one.rank === rank),
        (one) => this.#problemOf(one),
        () => this.#watched(rank),
      );
  }

  close(): void {
    for (const watcher of this.#watchers.values()) this.sources.watchers.close(watcher);
    this.#watchers.clear();
  }

  #holders(): readonly Holder[] {
    return [...this.#watchers.values()].filter((one) => one instanceof Holder);
  }

  #holderOf(device: string, state: string, id: string): Holder | undefined {
    return this.#holdersByDevice.get(device)?.find((one) => one.id === id && one.state === state);
  }

  *#watched(rank: Held["rank"]): Generator<Watched> {
    for (const { held, device, formulas } of this.#holders())
      if (held.rank === rank && this.sources.host.ownership.serves(device))
        for (const formula of formulas) yield { name: held.name, owner: device, device, formula };
  }

  /** Also ends the decisions of entries that were removed, or that no longer apply to a device. */
  #lookAtAll(): void {
    const { ownership, copies } = this.sources.host;
    this.sources.watchers.look(this.#watchers.values());
    for (const device of copies?.isCatchingUp ? [] : this.reconciler.devices.values())
      for (const [state, { decisions }] of Object.entries(device.outputs))
        for (const one of decisions) {
          if (one.outcome !== undefined || (one.rank !== "interlock" && one.rank !== "condition")) continue;
          if (this.#holderOf(device.id, state, one.id) || !ownership.serves(device.id)) continue;
          if (this.#nodeRules.isOfOtherNode(one.by)) continue;
          device.change(state, (output, nowMs) => released(output, one, nowMs));
          device.passSoon();
        }
  }

  #problemOf(entry: Held): string | undefined {
    const { host } = this.sources;
    const rows = this.sources.rowsOf(entry);
    if (rows.length === 0) return "No device has its id, tag or place.";
    if (rows.some((row) => isVariable(row.reported, nameInDeviceTerms(row, entry.state))))
      return `${entry.state} is a variable, which only people and steps can set.`;
    const unfit = rows.find((row) => {
      const state = nameInDeviceTerms(row, entry.state);
      if (
        entry.rank === "interlock" &&
        canHold(host.meanings.ofState(row, state).switch, entry.value ?? false)
      )
        return false;
      return reportedIn(row, state) === undefined || host.readOnly(row.id).includes(state);
    });
    if (unfit !== undefined) return `${unfit.id} has no state ${entry.state} that can be set.`;
    const expressions = [entry.while, entry.until].flatMap((text) => (text ? compile(text, "truth") : []));
    return this.#unplanned.get(entry) ?? missingValueOf(this.sources, entry, expressions);
  }
}

/** An output that no longer follows a condition must not fall back to a decision from months ago. */
export function released(output: Output, { id, by, otherwise: value }: Decision, nowMs: number): Output {
  const without = withdraw(output, id, nowMs);
  const removal = { id: by, by: `the removal of ${by}`, rank: "ordinary", source: "automation" } as const;
  return value === undefined ? without : decide(without, { ...removal, value, atMs: nowMs }, nowMs);
}
