/** Raises an alert for each output that is not as somebody has decided, and for each switch that has tripped. */

import type { Finding } from "../../../model/alerts/records.ts";
import { isOff, presentValue, winnerOf, withDoubt } from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import { wordOfValue } from "../../../model/value-words.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { AlertParts } from "../alert-parts.ts";
import type { DeviceReconciler } from "./device-reconciler.ts";
import { isUndeclared } from "./device-terms.ts";
import { withoutGivenUp } from "./given-up.ts";
import type { Reconciler } from "./reconciler.ts";
import { isAnswered } from "./reports.ts";
import { tripsOf } from "./trips.ts";
import { DOUBTS, differenceOf, overruledOf } from "./views.ts";

const PREFIX = "output ";
const PATIENCE_MS = { usual: 60_000, asleep: 3_600_000 };
const DOUBT_MS = 86_400_000;
/** A board that states its sleep gets a value once in each wake-up, and may miss two of those. */
const SLEEPER_SENDS = 3;
/** The alert about the cause of a doubt has been raised by then, if there is one. */
const CAUSE_MS = 20_000;

/** A problem that is not due yet still keeps open the alert that another node has raised for it. */
type Problem = Finding & { readonly isDue: boolean };

export function raiseOutputAlerts(reconciler: Reconciler, { host, findings, alerting }: AlertParts): void {
  if (!alerting.site.records.isLoaded || host.copies?.isCatchingUp) return;
  const standing = new Set<string>();
  for (const device of reconciler.devices.values()) {
    if (!host.ownership.serves(device.id) || device.row.isRemoved) continue;
    for (const [state, output] of Object.entries(device.outputs)) {
      if (
        device.isIdle &&
        output.decisions.every(({ rank, source }) => rank !== "interlock" && source !== "fleet")
      )
        continue;
      const problems = [
        ...problemsOf(reconciler, findings, device, state, output),
        ...givenUpOf(reconciler, device, state, output),
        ...undecidedOf(reconciler, device, state, output),
      ];
      for (const { isDue, ...finding } of problems) {
        const id = `${PREFIX}${finding.code} ${device.id} ${state}`;
        standing.add(id);
        if (isDue) findings.ofSite(id, { ...finding, device: device.id, group: `${PREFIX}${finding.code}` });
      }
    }
  }
  for (const [state, finding] of tripsOf(host)) {
    const id = `${PREFIX}${finding.code} ${finding.device} ${state}`;
    standing.add(id);
    findings.ofSite(id, { ...finding, group: `${PREFIX}${finding.code}` });
  }
  for (const [id, { device = "" }] of findings.conditions.all())
    if (id.startsWith(PREFIX) && !standing.has(id) && host.ownership.serves(device)) findings.clear(id);
}

/** The author of a step's decision includes the device for which its automation runs, and that may be any. */
function withheld(named: readonly Decision[], ownSummary: string): Pick<Finding, "reads" | "ownSummary"> {
  const hasStep = named.some(({ source, rank }) => source === "automation" && rank === "ordinary");
  return hasStep ? { reads: undefined, ownSummary } : {};
}

/** An output may have no decision left after one was given up. */
function* givenUpOf(
  { host, time }: Reconciler,
  device: DeviceReconciler,
  state: string,
  { doubt }: Output,
): Generator<Problem> {
  if (doubt?.lost === undefined) return;
  if (time.leastAgeOf(doubt.atMs) > DOUBT_MS) return void device.change(state, withoutGivenUp);
  const meaning = host.meanings.ofState(device.row, state);
  yield {
    code: "OUTPUT_UNCERTAIN",
    summary: `The output "${meaning.label ?? state}" of ${nameOf(device.row)} was not set to ${wordOfValue(doubt.lost.value, meaning)}`,
    ofMany: "have an output that may not be as last decided",
    cause: doubt.lost.cause,
    version: String(doubt.revision),
    isDue: true,
  };
}

/** The output has changed since a backup that had no decision for it. */
function* undecidedOf(
  { host, time }: Reconciler,
  device: DeviceReconciler,
  state: string,
  output: Output,
): Generator<Problem> {
  const { doubt } = output;
  if (doubt?.reason !== "restored" || winnerOf(output) !== undefined) return;
  if (time.leastAgeOf(doubt.atMs) > DOUBT_MS)
    return void device.change(state, (before, nowMs) => withDoubt(before, undefined, nowMs));
  const { label = state } = host.meanings.ofState(device.row, state);
  yield {
    code: "OUTPUT_UNCERTAIN",
    summary: `The output "${label}" of ${nameOf(device.row)} has changed since the backup, and nothing will set it back`,
    ofMany: "have an output that may not be as last decided",
    cause: DOUBTS.restored,
    isDue: true,
  };
}

function* problemsOf(
  { host, time }: Reconciler,
  findings: AlertParts["findings"],
  device: DeviceReconciler,
  state: string,
  output: Output,
): Generator<Problem> {
  const winner = winnerOf(output);
  const value = presentValue(winner);
  if (winner === undefined || value === undefined) return;
  const { row, now } = device;
  const delivery = device.deliveryOf(state);
  const meaning = host.meanings.ofState(row, state);
  const subject = `The output "${meaning.label ?? state}" of ${nameOf(row)}`;
  const word = wordOfValue(value, meaning);
  // A shadow may hold keys that are meant for other programs, and a step has its own alert.
  const isForeign =
    winner.rank === "ordinary" && device.reported(state) === undefined && !device.outdated.has(state);
  // An app may reset a plain setting by design, as it does with one that starts something.
  const isAppsOwn =
    winner.id === SLOTS.desired &&
    !winner.isEnforced &&
    isAnswered(output, now.boot) &&
    isUndeclared(host, row, state);
  if (delivery.differsSinceMs !== undefined && !isForeign && !isAppsOwn) {
    // Sleep is no explanation while the broker is down, or a node is missing to which the device may be connected.
    const outages = findings.outagesOf(row);
    const isCutOff = host.copies?.hearsAll === false || outages.some((key) => findings.has(key));
    const isUrgent = typeof value === "boolean" && (delivery.isAwake || isCutOff);
    const mayBeAsleep = delivery.isPatient(winner) && !output.seen?.isDifferent && !isUrgent;
    // The alert about its silence reports a sleeper that does not return. An interlock cannot wait for that.
    const waitsForWakeUp =
      row.sleep !== undefined &&
      winner.rank !== "interlock" &&
      !output.seen?.isDifferent &&
      delivery.sends < SLEEPER_SENDS;
    const isOffline = host.presence(row.id) === "offline";
    const cause = isOffline ? `${row.id} is offline.` : differenceOf(device, state, output);
    // The alert about a dead device lists these outputs. A thermostat would otherwise wake people at each of its
    // switches, and a run has its own alert. A setting can wait, but an interlock or a person's switch cannot.
    const canWait = winner.source === "automation" || typeof value === "number";
    const isEffect = winner.rank === "condition" || (winner.rank === "ordinary" && canWait);
    const toldBy = isEffect ? [`silent ${row.id}`, ...(isOffline ? outages : [])] : [];
    const summary = device.outdated.has(state)
      ? `${subject} was not set to ${word}, because that decision may be outdated`
      : `${subject} should be ${word}`;
    yield {
      code: "OUTPUT_DIFFERS",
      summary,
      ofMany: "have an output that is not as decided",
      cause: `${cause} It was decided by ${winner.by}.`,
      ...withheld([winner], summary),
      toldBy,
      // Without the version, the condition would not be written again when an interlock takes the output over.
      version: `causes ${toldBy.length}`,
      isDue:
        !waitsForWakeUp &&
        now.monotonicMs - delivery.differsSinceMs >= (mayBeAsleep ? PATIENCE_MS.asleep : PATIENCE_MS.usual),
    };
  }
  const loser = overruledOf(output);
  if (loser !== undefined) {
    // People hear of an interlock that works in the alert about the leak, or about the dead sensor.
    // It does not wait for such an alert, because nobody would then hear of an interlock that ends meanwhile.
    const toldBy = winner.rank === "interlock" ? findings.keysConcerning(winner.by) : [];
    yield {
      code: "OUTPUT_OVERRULED",
      summary: `${subject} is held ${word} by ${winner.by}`,
      ofMany: "have an output on which a decision is overruled",
      cause: `That overrules ${loser.by}, whose value is ${presentValue(loser)}.`,
      ...withheld(
        [winner, loser],
        `${subject} is held ${word}${winner.rank === "ordinary" ? "" : ` by ${winner.by}`}`,
      ),
      toldBy,
      isDue: true,
    };
  }
  if (output.doubt === undefined || output.doubt.lost !== undefined) return;
  const { reason, atMs, revision } = output.doubt;
  const uncertain = {
    code: "OUTPUT_UNCERTAIN",
    summary: `${subject} is ${word}, which may not be what was last decided`,
    ofMany: "have an output that may not be as last decided",
  } as const;
  if (reason === undefined) {
    // A new decision has ended the doubt, but the output is as before until the device answers.
    if (delivery.differsSinceMs !== undefined && (output.seen?.revision ?? 0) < revision)
      yield { ...uncertain, isDue: false };
    return;
  }
  const ageMs = time.leastAgeOf(atMs);
  // The alert about a step of the clock, or about a run that was cut short, lists the output. It is not told again.
  const causes = { shortened: [findings.own("clock set")], "cut-short": [winner.by] }[reason as string] ?? [];
  const toldBy = causes.filter((key) => findings.explains(key));
  const known = findings.conditions.get(`${PREFIX}${uncertain.code} ${row.id} ${state}`);
  const wasListed = causes.some((key) => known?.toldBy?.includes(key));
  if (ageMs > DOUBT_MS || (wasListed && toldBy.length === 0))
    return void device.change(state, (before, nowMs) => withDoubt(before, undefined, nowMs));
  const summaries: Partial<Record<typeof reason, string>> = {
    unwatched: `${subject} has changed unseen, and stays ${word}`,
    replaced: `${subject} has changed to ${word} at the device, against the last decision`,
    "sent-again": `${subject} had changed unseen, and was set to ${word} again`,
    shortened: `${subject} had a timed decision, which now ends by the new time`,
  };
  const summary = summaries[reason] ?? uncertain.summary;
  const isDue = !delivery.mayUndo(now) && (toldBy.length === causes.length || ageMs >= CAUSE_MS);
  // A freezer that stays off, or a heater that has come on, must not wait for further alerts to be sent with.
  const isUrgent = reason === "replaced" || (reason === "unwatched" && isOff(value));
  yield { ...uncertain, summary, cause: DOUBTS[reason], toldBy, isDue, ...(isUrgent && { isUrgent }) };
}
