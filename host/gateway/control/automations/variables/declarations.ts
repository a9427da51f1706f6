/** Keeps the variables that are declared in the rows of this node's devices equal to the settings. */

import { hasSelector, matches } from "../../../../model/alerts/match.ts";
import { unlessFull } from "../../../../model/ports.ts";
import { DEFAULTS, type Variable } from "../../../../model/service/automations.ts";
import type { Declaration } from "../../../../model/variable-values.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { ownEntries } from "../../../data/state/variables.ts";
import type { AlertParts } from "../../alert-parts.ts";
import { declaredMetricsOf } from "../../expressions/source.ts";
import type { Sources } from "../../expressions/sources.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { BlindSpots } from "../blind-spots.ts";
import { declarationOf } from "./config.ts";

export class Declarations {
  readonly #sources: Sources;
  readonly #blindSpots: BlindSpots;
  /** The offset of each device's last declaration, which its row may not have yet. */
  readonly #offsets = new Map<string, number>();
  #variables: readonly Variable[] = [];
  /** The log has refused a declaration, so the next tick tries again. */
  #isRefused = false;

  constructor(parts: AlertParts) {
    this.#sources = parts.sources;
    this.#blindSpots = new BlindSpots(parts, "variable");
  }

  plan(variables: readonly Variable[]): void {
    this.#variables = variables.map((one) =>
      hasSelector(one) ? one : { ...one, device: DEFAULTS.virtualDevice },
    );
    this.#isRefused = false;
    for (const row of this.#sources.host.projection.rows.values()) this.#declare(row);
  }

  applied(applied: readonly Applied[]): void {
    if (this.#variables.length === 0) return;
    for (const { type, row } of applied) if (type === "hello" || type === "edited") this.#declare(row);
  }

  get hasEntries(): boolean {
    return this.#variables.length > 0;
  }

  tick(): void {
    if (this.#isRefused) this.plan(this.#variables);
    this.#blindSpots.look(this.#variables, (one) => this.#problemOf(one));
  }

  #declare(row: DeviceRow): void {
    const { ownership, projection, appender } = this.#sources.host;
    const { id: device, tags = [], place = "", variables } = row;
    if ((variables === undefined && this.#variables.length === 0) || !ownership.serves(device)) return;
    if ((this.#offsets.get(device) ?? -1) > projection.applied) return;
    const wanted = new Map<string, Declaration | null>(
      Object.keys(variables?.declared ?? {}).map((name) => [name, null]),
    );
    for (const one of this.#variables)
      if (matches(one, { device, tags, place }) && !isTaken(row, one))
        wanted.set(one.name, declarationOf(one));
    const changed = [...wanted].filter(
      ([name, one]) => JSON.stringify(one) !== JSON.stringify(variables?.declared[name]?.content),
    );
    if (changed.length === 0) return;
    const edit = { variables: { declared: Object.fromEntries(changed) } };
    const offset = unlessFull(() => appender.append({ type: "edit", edit }, { device }));
    if (offset === undefined) this.#isRefused = true;
    else this.#offsets.set(device, offset);
  }

  #problemOf(variable: Variable): string | undefined {
    const { ownership, copies } = this.#sources.host;
    if (ownership.isShared && !copies) return "The nodes keep no replicas of it. Turn cluster.copies on.";
    const rows = this.#sources.rowsOf(variable);
    if (rows.length === 0) return "No device has its id, tag or place.";
    const rival = rows.find((row) => isTaken(row, variable));
    return rival && `${rival.id} has a value ${variable.name} of its own; give the variable another name.`;
  }
}

export function isTaken(row: DeviceRow, { name }: Pick<Variable, "name">): boolean {
  const described = row.model?.states?.map((state) => state.name) ?? [];
  const reported = Object.keys({ ...row.values, ...ownEntries(row.reported) });
  return [...declaredMetricsOf(row), ...described, ...reported].map(keyOfName).includes(keyOfName(name));
}
