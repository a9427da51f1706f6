/**
 * The conditions that decide outputs directly. Each node evaluates them for the devices that it can send to,
 * so they need neither the coordinator nor its store.
 */

import { decide, withdraw } from "../../../../model/arbiter/arbiter.ts";
import type { Decision, Output } from "../../../../model/arbiter/decisions.ts";
import {
  type Automation,
  type AutomationSettings,
  INSTANCES_MAX,
} from "../../../../model/service/automations.ts";
import { isVariable } from "../../../data/state/variables.ts";
import type { AlertParts } from "../../alert-parts.ts";
import { compile } from "../../expressions/expression.ts";
import type { Source } from "../../expressions/source.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Watcher } from "../../expressions/watchers.ts";
import { nameInDeviceTerms, reportedIn } from "../../outputs/device-terms.ts";
import type { Reconciler } from "../../outputs/reconciler.ts";
import { BlindSpots, missingValueOf } from "../blind-spots.ts";
import { triggersOf } from "../triggers/settings.ts";
import { CutOff, mayCutOff } from "./cut-off.ts";
import { type ConditionParts, type Held, Holder } from "./holder.ts";

export class Conditions implements ConditionParts {
  readonly sources: Sources;
  readonly reconciler: Reconciler;
  readonly #isPaused: (name: string) => boolean;
  readonly #blindSpots: Readonly<Record<Held["rank"], BlindSpots>>;
  #settings: AutomationSettings<Automation> = {};
  #generation = -1;
  /** By the device and the settings, so that an edit of one entry leaves the others alone. */
  #watchers = new Map<string, Watcher>();
  /** Why an entry does not apply to all its devices, by its kind and name. */
  readonly #unplanned = new Map<string, string>();
  /** The followed conditions with a minimum on or off time, by their devices. */
  #timed = new Map<string, Holder[]>();

  constructor(parts: AlertParts, reconciler: Reconciler, isPaused: (name: string) => boolean) {
    this.sources = parts.sources;
    this.reconciler = reconciler;
    this.#isPaused = isPaused;
    reconciler.minimumsOf = (device, state) =>
      this.#timed.get(device)?.find((one) => one.state === state)?.minimums;
    this.#blindSpots = {
      interlock: new BlindSpots(parts, "interlock"),
      condition: new BlindSpots(parts, "condition"),
    };
  }

  plan(settings: AutomationSettings<Automation> = this.#settings): void {
    const before = this.#watchers;
    const add = (
      kind: string,
      entry: Held["entry"] | Automation,
      open: (device: string) => Watcher,
    ): void => {
      const text = JSON.stringify(entry);
      for (const device of this.sources.devicesOf(entry)) {
        const key = `${kind} ${device} ${text}`;
        if (this.#watchers.size >= INSTANCES_MAX)
          this.#unplanned.set(
            `${kind} ${entry.name}`,
            `A site can have at most ${INSTANCES_MAX} conditions, counted for each device.`,
          );
        else this.#watchers.set(key, before.get(key) ?? open(device));
      }
    };
    this.#settings = settings;
    this.#generation = this.sources.generation;
    this.#watchers = new Map();
    this.#unplanned.clear();
    for (const held of this.#entries())
      add(held.rank, held.entry, (device) => new Holder(held, device, this));
    for (const automation of settings.automations ?? [])
      for (const [at, start] of triggersOf(automation).entries())
        if (start.when !== undefined && mayCutOff(this.sources.host, automation, settings.variables))
          add(
            `trigger ${at}`,
            automation,
            (device) =>
              new CutOff(
                automation,
                start,
                device,
                this,
                () =>
                  this.#isPaused(automation.name) ||
                  [device, start.device ?? device].some((id) => this.sources.host.row(id)?.isOutOfService),
              ),
          );
    for (const [key, watcher] of before) if (!this.#watchers.has(key)) this.sources.watchers.close(watcher);
    this.#dropRivals();
    const timed = this.#holders().filter(
      ({ held }) => held.rank === "condition" && (held.entry.minOnSeconds || held.entry.minOffSeconds),
    );
    this.#timed = Map.groupBy(timed, ({ device }) => device);
    this.lookAtAll();
  }

  /** Returns the values that interlocks and followed conditions read, each with the name of its entry. */
  *inputs(): Generator<readonly [by: string, source: Source]> {
    for (const { by, formulas } of this.#holders())
      for (const source of formulas.flatMap(({ sources }) => sources)) yield [by, source];
  }

  lookAtAll(): void {
    this.sources.watchers.look(this.#watchers.values());
    this.#releaseOrphans();
  }

  tick(): void {
    if (this.#generation === this.sources.generation) this.lookAtAll();
    else this.plan();
    for (const [rank, blindSpots] of Object.entries(this.#blindSpots))
      blindSpots.look(
        () =>
          this.#entries().flatMap((held) =>
            held.rank === rank ? [[held.entry.name, this.#problemOf(held)] as const] : [],
          ),
        () =>
          this.#holders()
            .filter(({ held, device }) => held.rank === rank && this.sources.host.ownership.serves(device))
            .flatMap(({ held, device, formulas }) =>
              formulas.map((formula) => ({ name: held.entry.name, owner: device, device, formula })),
            ),
      );
  }

  close(): void {
    for (const watcher of this.#watchers.values()) this.sources.watchers.close(watcher);
    this.#watchers.clear();
  }

  #entries(): readonly Held[] {
    const { interlocks = [], outputs = [] } = this.#settings;
    return [
      ...interlocks.map((entry) => ({ rank: "interlock", entry }) as const),
      ...outputs.map((entry) => ({ rank: "condition", entry }) as const),
    ];
  }

  #holders(): readonly Holder[] {
    return [...this.#watchers.values()].filter((one) => one instanceof Holder);
  }

  /** Tags can give an output two conditions. It follows the first, and an alert names the other. */
  #dropRivals(): void {
    const first = new Map<string, Holder>();
    for (const [key, holder] of this.#watchers) {
      if (!(holder instanceof Holder)) continue;
      const rival = first.get(placeOf(holder));
      first.set(placeOf(holder), rival ?? holder);
      if (rival === undefined) continue;
      this.#unplanned.set(holder.by, `${holder.state} of ${holder.device} already follows the ${rival.by}.`);
      this.#watchers.delete(key);
      this.sources.watchers.close(holder);
    }
  }

  /** Ends the decisions of entries that were removed, or that no longer apply to a device. */
  #releaseOrphans(): void {
    const { ownership, copies } = this.sources.host;
    const wanted = new Set(this.#holders().map(placeOf));
    for (const device of copies?.isCatchingUp ? [] : this.reconciler.devices.values())
      for (const [state, { decisions }] of Object.entries(device.outputs))
        for (const one of decisions) {
          if (one.outcome !== undefined || (one.rank !== "interlock" && one.rank !== "condition")) continue;
          if (wanted.has(placeOf({ device: device.id, state, id: one.id })) || !ownership.serves(device.id))
            continue;
          device.change(state, (output, nowMs) => released(output, one, nowMs));
          device.passSoon();
        }
  }

  #problemOf({ entry, rank }: Held): string | undefined {
    const { host } = this.sources;
    const rows = this.sources.rowsOf(entry);
    if (rows.length === 0) return "No device has its id, tag or place.";
    if (rows.some((row) => isVariable(row.reported, nameInDeviceTerms(row, entry.state))))
      return `${entry.state} is a variable, which only people and steps can set.`;
    const unfit = rows.find((row) => {
      const state = nameInDeviceTerms(row, entry.state);
      return reportedIn(row, state) === undefined || host.readOnly(row.id).includes(state);
    });
    if (unfit !== undefined) return `${unfit.id} has no state ${entry.state} that can be set.`;
    const expressions = [entry.while, entry.until].flatMap((text) => (text ? compile(text, "truth") : []));
    return this.#unplanned.get(`${rank} ${entry.name}`) ?? missingValueOf(this.sources, entry, expressions);
  }
}

function placeOf({ device, state, id }: Pick<Holder, "device" | "state" | "id">): string {
  return `${device} ${state} ${id}`;
}

/** An output that no longer follows a condition must not fall back to a decision from months ago. */
function released(output: Output, { id, by, otherwise: value }: Decision, nowMs: number): Output {
  const without = withdraw(output, id, nowMs);
  if (value === undefined) return without;
  return decide(
    without,
    { id: by, by: `the removal of ${by}`, value, rank: "ordinary", source: "automation", atMs: nowMs },
    nowMs,
  );
}
