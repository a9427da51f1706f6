/**
 * A rule that cannot see is as severe as the rule. A dead oxygen probe is only a warning by itself, but under a
 * critical rule it must ring the same phones as low oxygen would.
 *
 * The watches find out that something has failed. This is the one module that knows which values each failure
 * hides, and which rules read those. It works from the settings, so every node of a site gets the same answer.
 *
 *   condition ──► hidden values ──► computed values that read them ──► rules, interlocks, followed conditions
 */
import type { Severity } from "../../../protocols/table.ts";
import { hazardOf } from "../../model/alerts/hazards.ts";
import { hasSelector, matches, worstOf } from "../../model/alerts/match.ts";
import type { Condition } from "../../model/alerts/records.ts";
import type { AlertSettings, DeviceMatch, Rule } from "../../model/alerts/settings.ts";
import type { Computed } from "../../model/service/automations.ts";
import { outputOf, typeOf, virtualDeviceOf } from "../control/automations/computed/entry.ts";
import { compile, type Expression, guardedIn, isOwn } from "../control/expressions/expression.ts";
import { findSeries } from "../control/expressions/source.ts";
import { needsBroker, type Sources } from "../control/expressions/sources.ts";
import { type Input, keyOfName } from "../control/expressions/translation.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import { eventNamesOf, maySendEvent } from "../data/state/event-names.ts";
import { declaredStatesOf } from "../data/state/meanings.ts";
import { isInside } from "../data/state/places.ts";

/** A condition names at most so many rules, the most severe first. */
const NAMED_MAX = 12;
/** The values of one Modbus poll are stored within this time. */
const POLL_MS = 500;
/** These conditions hide all values of their device. Their ids are these words and the device's id. */
const OF_DEVICE = /^(silent|serial|firmata|modbus|modbus-map|modbus-unpolled) /;
const OF_RULE = /^(?:idle|blind \S+ alert rule) /;

/** One value of a device, or without a key all of them. */
interface Hidden {
  readonly row: DeviceRow;
  readonly key?: string | undefined;
}

interface Reader {
  readonly name: string;
  readonly severity: Severity;
}

type ReaderSettings = Pick<AlertSettings, "rules" | "control">;

export class Blindness {
  readonly #sources: Sources;
  readonly #settings: () => AlertSettings;

  constructor(sources: Sources, settings: () => AlertSettings) {
    this.#sources = sources;
    this.#settings = settings;
  }

  /** Returns the condition with the rules that it blinds now, and with the worst severity among all. */
  mark({ blindRules: _, ownSeverity, ...marked }: Condition): Condition {
    const condition = { ...marked, severity: ownSeverity ?? marked.severity };
    const blind = OF_RULE.test(condition.id)
      ? this.#rulesNamedBy(condition)
      : this.#readersOf(
          condition.code === "GATEWAY_ABSENT"
            ? this.#devices()
            : this.#withComputed(this.#hiddenBy(condition)),
        );
    if (blind.length === 0) return condition;
    const severity = worstOf([condition, ...blind]);
    const names = [...blind.filter((one) => one.severity === severity), ...blind].map(({ name }) => name);
    return {
      ...condition,
      severity,
      blindRules: [...new Set(names)].slice(0, NAMED_MAX),
      ...(severity !== condition.severity && { ownSeverity: condition.severity }),
    };
  }

  /** Returns how severe it is if nobody watches the site at all. */
  severityOfSite(): Severity {
    return worstOf(this.#readersOf(this.#devices()));
  }

  /**
   * Returns a test of whether a condition is about a value that this reader, such as "interlock leak", reads. Each
   * engaged interlock tests every condition at each tick, so the test leaves other readers and devices out.
   */
  concerning(reader: string): (condition: Condition) => boolean {
    const { rules, control: { interlocks = [], outputs = [] } = {} } = this.#settings();
    const only: ReaderSettings = {
      rules: rules.filter(({ name }) => name === reader),
      control: {
        interlocks: interlocks.filter(({ name }) => `interlock ${name}` === reader),
        outputs: outputs.filter(({ name }) => `condition ${name}` === reader),
      },
    };
    const selectors = this.#selectorsOf(only);
    return ({ id, group, device = "", breach, blindRules }) => {
      const row = this.#sources.host.row(device);
      if (breach === undefined || row === undefined) return blindRules?.includes(reader) ?? false;
      if (!selectors.some((one) => matches(one, subjectOf(row)))) return false;
      const key = keyOfName(id.slice(`${group} ${device} `.length));
      const about = { row, key: findSeries(row, key) && key };
      return this.#readersOf(this.#withComputed([about]), only).some(({ name }) => name === reader);
    };
  }

  hasRule(row: DeviceRow, name: string): boolean {
    const readers = this.#readersOf(this.#withComputed([{ row, key: keyOfName(name) }]));
    return readers.some((reader) => this.#settings().rules.some((rule) => rule.name === reader.name));
  }

  /** Selects at least the devices whose values can reach these readers, directly or through computed values. */
  #selectorsOf({
    rules,
    control: { interlocks = [], outputs = [] } = {},
  }: ReaderSettings): readonly DeviceMatch[] {
    const holders = [...interlocks, ...outputs];
    // Any other reader may be an alert rule, or a built-in one that applies to all devices.
    if (rules.length > 0 || holders.length === 0) return [{}];
    const computed = this.#settings().control?.computed ?? [];
    return [
      ...holders.flatMap((entry) =>
        [entry.while, entry.until]
          .flatMap((text) => (text ? compile(text, "truth").inputs : []))
          .map((input) => selectorOf(entry, input)),
      ),
      ...computed.flatMap((entry) =>
        compile(entry.formula, typeOf(entry)).inputs.map((input) => selectorOf(matchOf(entry), input)),
      ),
    ];
  }

  #rulesNamedBy({ id, device = "" }: Condition): readonly Reader[] {
    const named = id.replace(OF_RULE, "");
    return this.#settings()
      .rules.filter(({ name }) =>
        [name, `${name} of ${device}`, `${name} of ${device} window`].includes(named),
      )
      .map(({ name, severity = "error" }) => ({ name, severity }));
  }

  #hiddenBy({ id, code, group, device = "", sinceMs, explains = [] }: Condition): readonly Hidden[] {
    const { host } = this.#sources;
    const isOurs = (row: DeviceRow): boolean => host.ownership.serves(row.id);
    // Where the nodes copy their logs, another one stores the readings.
    if (id === "disk-full") return host.copies ? [] : this.#devices(isOurs);
    if (id === "broker") return this.#devices((row) => isOurs(row) && needsBroker(host, row));
    const row = host.row(device);
    if (row === undefined) return [];
    if (OF_DEVICE.test(id) || (group === "app" && row.stopped)) return [{ row }];
    if (group === "sensor" || code === "HAZARD_UNREADABLE")
      return [{ row, key: keyOfName(id.slice(`${group} ${device} `.length)) }];
    if (code === "MODBUS_REFUSED")
      return unreadOf(row, sinceMs).map((name) => ({ row, key: keyOfName(name) }));
    // A computed value without a result explains "unknown DEVICE KEY".
    return code === "VALUE_UNKNOWN" ? explains.map((cause) => ({ row, key: cause.split(" ")[2] })) : [];
  }

  #devices(isMeant = (_row: DeviceRow): boolean => true): readonly Hidden[] {
    const rows = [...this.#sources.host.projection.rows.values()];
    return rows
      .filter((row) => !row.isRemoved && !row.isOutOfService && isMeant(row))
      .map((row) => ({ row }));
  }

  #readersOf(hidden: readonly Hidden[], among?: ReaderSettings): readonly Reader[] {
    if (hidden.length === 0) return [];
    const { rules, control = {} } = among ?? this.#settings();
    const reads = (entry: DeviceMatch, ...texts: (string | undefined)[]): boolean =>
      texts.some(
        (text) => text && hidden.some((one) => this.#ownersOf(entry, compile(text, "truth"), one).length > 0),
      );
    const holders = Object.entries({ interlock: control.interlocks, condition: control.outputs });
    return [
      ...rules
        .filter((rule) => (rule.when ? reads(rule, rule.when) : hidden.some((one) => isWatched(rule, one))))
        .map(({ name, severity = "error" }) => ({ name, severity })),
      ...hidden.flatMap((one) => this.#hazardsOf(one)),
      ...holders.flatMap(([rank, entries = []]) =>
        entries
          .filter((entry) => reads(entry, entry.while, entry.until))
          .map(({ name }) => ({ name: `${rank} ${name}`, severity: "error" }) as const),
      ),
    ];
  }

  /** The built-in alerts for leaks, smoke and gas count as rules. */
  #hazardsOf({ row, key }: Hidden): readonly Reader[] {
    const declared = declaredStatesOf(row)?.map(({ name }) => name) ?? [];
    return [...Object.keys(row.reported.entries), ...declared].flatMap((name) => {
      const code = hazardOf(this.#sources.host.meanings.ofState(row, name));
      if (code === undefined || (key ?? keyOfName(name)) !== keyOfName(name)) return [];
      const isOff = this.#settings().ignore.some(
        (one) => !one.unless && matches(one, { ...subjectOf(row), code }),
      );
      return isOff ? [] : [{ name: code.toLowerCase().replace("_", " "), severity: "critical" } as const];
    });
  }

  #withComputed(direct: readonly Hidden[]): readonly Hidden[] {
    const entries = this.#settings().control?.computed ?? [];
    const hidden = [...direct];
    const seen = new Set<string>();
    // The loop also visits what it adds, because a computed value may read another.
    for (const one of entries.length === 0 ? [] : hidden)
      for (const entry of entries) {
        const key = keyOfName(outputOf(entry));
        for (const device of this.#ownersOf(matchOf(entry), compile(entry.formula, typeOf(entry)), one)) {
          const row = this.#sources.host.row(device);
          if (row !== undefined && !seen.has(`${device} ${key}`)) hidden.push({ row, key });
          seen.add(`${device} ${key}`);
        }
      }
    return hidden;
  }

  /** Returns the devices for which an entry's expression needs the value. The empty id is the whole site. */
  #ownersOf(entry: DeviceMatch, { root, inputs }: Expression, hidden: Hidden): readonly string[] {
    const { row } = hidden;
    return inputs.flatMap((input) => {
      const { key, relation } = input;
      const isMeant = matches(selectorOf(entry, input), subjectOf(row));
      if (key === "" || !isMeant || !hides(hidden, key) || guardedIn(root, inputs).includes(input.text))
        return [];
      if (isOwn(input)) return row.id;
      const isRelated = (id: string): boolean => {
        const own = this.#sources.host.row(id);
        if (relation === undefined || own === undefined) return relation === undefined;
        return relation === "inside" ? isInside(row, own) : isInside(own, row);
      };
      return this.#sources.devicesOf(entry).filter(isRelated);
    });
  }
}

/** Selects the devices for which a value is computed. */
function matchOf(entry: Computed): DeviceMatch {
  const virtual = virtualDeviceOf(entry);
  return virtual === undefined ? entry : { device: virtual };
}

/** Selects the devices from which an entry's expression takes an input. */
function selectorOf(entry: DeviceMatch, input: Input): DeviceMatch {
  const { device = "", tag } = input;
  return isOwn(input) ? entry : tag ? { tag } : { device };
}

function subjectOf({ id: device, tags = [], place = "" }: DeviceRow): Parameters<typeof matches>[1] {
  return { device, tags, place };
}

function hides({ row, key: hiddenKey }: Hidden, key: string): boolean {
  return hiddenKey === undefined ? findSeries(row, key) !== undefined : hiddenKey === key;
}

function isWatched(rule: Rule, hidden: Hidden): boolean {
  const { row, key } = hidden;
  const { event, metric, state = "" } = rule;
  if (!matches(rule, subjectOf(row))) return false;
  if (event === undefined) return hides(hidden, keyOfName(metric ?? state));
  // A board that lists no events counts only if the rule selects it.
  return key === undefined && (eventNamesOf(row) ? maySendEvent(row, event) : hasSelector(rule));
}

/** Returns the values of a Modbus device that its last poll has not brought. */
function unreadOf({ model, values, reported }: DeviceRow, sinceMs: number): readonly string[] {
  const polledMs = Math.max(sinceMs, ...Object.values(values).map(({ timeMs }) => timeMs)) - POLL_MS;
  return [
    ...(model?.metrics.filter(({ name }) => (values[name]?.timeMs ?? 0) < polledMs) ?? []),
    ...(model?.states?.filter(({ name }) => (reported.entries[name] ?? "no value") === "no value") ?? []),
  ].map(({ name }) => name);
}
