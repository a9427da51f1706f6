/** Counts the events that rules name, as they arrive. An alert ends when its event has stayed away. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Applied } from "../../../state/apply-message.ts";
import type { DeviceRow } from "../../../state/device-row.ts";
import { EVENT_HOLD_SECONDS, type Rule } from "../settings.ts";
import { duration } from "../wording.ts";
import { nameOf } from "./findings.ts";
import { RuleIndex } from "./rule-index.ts";
import { fits, shownValue } from "./state-checks.ts";
import type { Watch, WatchParts } from "./watch.ts";

/** The events of one rule on one device. */
interface Tally {
  /** The events' own times, in order, while there are too few for an alert. */
  timesMs: number[];
  /** Events that the standing condition does not count yet. */
  uncounted: number;
  value: Value | undefined;
  /** When the last event arrived, by the monotonic clock. */
  heardMs: number;
  readonly withinMs: number;
}

export function eventsWatch({ host, findings, settings }: WatchParts): Watch {
  const { clock, ownership } = host;
  const rules = new RuleIndex(settings, ({ event }) => event);
  /** By the id of the condition. */
  const tallies = new Map<string, Tally>();

  const tallyOf = (id: string, { withinSeconds = 0 }: Rule): Tally => {
    const [heardMs, withinMs] = [clock.monotonicMs(), withinSeconds * 1000];
    const tally = tallies.get(id) ?? { timesMs: [], uncounted: 0, value: undefined, heardMs, withinMs };
    tallies.set(id, tally);
    return tally;
  };

  const report = (row: DeviceRow, rule: Rule, occurrences: number, value: Value | undefined): void => {
    const { name, event, severity = "error", advice, count = 1, withinSeconds = 0 } = rule;
    const what = value === undefined ? event : `${event} ${shownValue(value)}`;
    const within = count > 1 && occurrences === count ? ` within ${duration(withinSeconds * 1000)}` : "";
    const times = occurrences > 1 ? ` ${occurrences} times${within}` : "";
    findings.ofDevice(`event ${name} ${row.id}`, row, {
      code: "EVENT",
      group: `event ${name}`,
      severity,
      summary: `${nameOf(row)} sent the event ${what}${times} (${name})`,
      ofMany: `sent the event ${event} (${name})`,
      occurrences,
      isUrgent: true,
      ...(advice && { advice }),
    });
  };

  const count = ({ row, value, timeMs }: Extract<Applied, { timeMs: number }>, rule: Rule): void => {
    const { count: wanted = 1, withinSeconds = 0 } = rule;
    const id = `event ${rule.name} ${row.id}`;
    const tally = Object.assign(tallyOf(id, rule), { value, heardMs: clock.monotonicMs() });
    // A storm of events is written to the records once in each look, and not once for each event.
    if (findings.has(id)) tally.uncounted += 1;
    else {
      tally.timesMs = [...tally.timesMs, timeMs].filter(
        (ms) => Math.abs(timeMs - ms) <= withinSeconds * 1000,
      );
      if (tally.timesMs.length < wanted) return;
      report(row, rule, tally.timesMs.splice(0).length, value);
    }
  };

  const follow = (applied: readonly Applied[], isCopied: boolean): void => {
    for (const one of applied) {
      if (one.type !== "event") continue;
      for (const rule of rules.of(one.row, one.name)) {
        // An old event from another node's log is history, and its alert has ended.
        const isHistory = isCopied && clock.wallMs() - one.timeMs > holdMsOf(rule);
        if (!isHistory && fits(rule, one.value) && ownership.serves(one.row.id)) count(one, rule);
      }
    }
  };

  return {
    applied: (applied) => follow(applied, false),
    copied: (applied) => follow(applied, true),
    look: () => {
      rules.renew();
      const [standing, nowMs] = [new Set<string>(), clock.monotonicMs()];
      for (const [id, { group, device = "", occurrences = 0 }] of findings.conditions.all()) {
        const row = group.startsWith("event ") ? host.row(device) : undefined;
        if (row === undefined || !ownership.serves(device)) continue;
        const rule = settings().rules.find(({ name, event }) => event && `event ${name}` === group);
        const tally = rule && tallyOf(id, rule);
        if (rule === undefined || tally === undefined) findings.clear(id);
        else if (tally.uncounted > 0) {
          report(row, rule, occurrences + tally.uncounted, tally.value);
          tally.uncounted = 0;
        } else if (nowMs - tally.heardMs >= holdMsOf(rule)) findings.clear(id);
        if (findings.has(id)) standing.add(id);
      }
      for (const [id, { heardMs, withinMs }] of tallies)
        if (!standing.has(id) && nowMs - heardMs > withinMs) tallies.delete(id);
    },
  };
}

function holdMsOf({ holdSeconds = EVENT_HOLD_SECONDS }: Rule): number {
  return holdSeconds * 1000;
}
