/**
 * Causes one failure in a running simulation, and watches what follows. Nothing here predicts an alert: a person
 * counts as told only when the simulated gateway has sent their receiver a notification about this failure.
 *
 * A trial across a restart causes the failure while the gateway is down, so that the gateway sees no change and
 * has only what it has stored.
 */
import type { Severity } from "../../../../protocols/table.ts";
import { headlineOf } from "../../../model/alerts/headline.ts";
import { isIgnored, rankOf } from "../../../model/alerts/match.ts";
import { type Condition, isNotice, isOpen } from "../../../model/alerts/records.ts";
import type { Receiver } from "../../../model/alerts/settings.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { type Failure, peopleOf } from "./failures.ts";
import { fixForInterlock, fixForSeverity, fixForSilence, takesDevices } from "./fixes.ts";
import { OutputWatch } from "./output-watch.ts";
import { beginningAt, isWatchdogLocal, reachesPeople } from "./people.ts";
import { pacesOf } from "./populate.ts";
import { isEngaged, needsLost, partsOf, type Reader } from "./readers.ts";
import type { Fix, Outcome, Told, Verdict } from "./report.ts";
import type { TrialSite } from "./trial-site.ts";

const MINUTE_MS = 60_000;
const STEP_MS = 10_000;
/** Without --within, somebody must be told within an hour, or soon after the pauses that a slow device needs. */
const DEADLINE = { leastMs: 60 * MINUTE_MS, mostMs: 26 * 60 * MINUTE_MS, pauses: 3, slackMs: 15 * MINUTE_MS };
/** Other receivers, and the outputs, get this long after the first notification. */
const AFTERMATH_MS = MINUTE_MS;
/** An app gets this long to react to its sensor, and a gateway to explain why its heartbeat has stopped. */
const REACTION_MS = 4 * MINUTE_MS;
const DOWN_MS = 20_000;
const RECOVERY_MS = { least: 2 * MINUTE_MS, most: 30 * MINUTE_MS };

/** These come only if something happens to be switched during the failure, so nobody can rely on them. */
const BY_CHANCE: readonly string[] = ["AUTOMATION_FAILED", "OUTPUT_DIFFERS"];

export class Trial {
  readonly #site: TrialSite;
  readonly #failure: Failure;
  readonly #readers: readonly Reader[];
  readonly #withinMs: number | undefined;
  readonly #receivers: readonly Receiver[];
  readonly #paces: ReturnType<typeof pacesOf>[];
  #startMs = 0;
  #sentBefore = 0;
  #repair: () => void = () => undefined;

  constructor(site: TrialSite, failure: Failure, readers: readonly Reader[], withinMs: number | undefined) {
    this.#site = site;
    this.#failure = failure;
    this.#readers = readers;
    this.#withinMs = withinMs;
    this.#receivers = peopleOf(site);
    this.#paces = failure.devices.map((device) => pacesOf(site, device));
  }

  async run({ isAcrossRestart = false } = {}): Promise<Outcome> {
    const { world } = this.#site;
    await this.#failure.prepare?.();
    // Alerts and notifications of this very millisecond came before the failure.
    await world.pass(1);
    const outputs = new OutputWatch(this.#site, this.#failure, this.#readers);
    this.#startMs = world.nowMs;
    this.#sentBefore = this.#site.notifications.length;
    this.#site.maintenance = beginningAt(this.#site.config.alerts.maintenance ?? [], world.nowMs);
    if (isAcrossRestart) await this.#beginAcrossRestart();
    else this.#repair = this.#failure.begin();
    let blind: readonly Reader[];
    do {
      await world.pass(STEP_MS);
      outputs.look();
      blind = this.#readers.filter((one) => one.inputs.some((input) => this.#failure.takes(input, one)));
    } while (!this.#isOver(blind, outputs));
    return this.#judge(blind, outputs);
  }

  /** Repairs the failure. Returns whether the site has become as it was, so that it can take the next one. */
  async recover(): Promise<boolean> {
    const { world, nodes, devices } = this.#site;
    const isWell = (): boolean =>
      nodes.every(({ isRunning }) => isRunning) &&
      !devices.some(({ isReconnecting }) => isReconnecting) &&
      this.#raised().length + this.#found().length === 0 &&
      this.#site.gateway.undelivered().every(({ state }) => state !== "waiting");
    const endMs = world.nowMs + RECOVERY_MS.most;
    this.#site.maintenance = [];
    this.#repair();
    await world.pass(RECOVERY_MS.least);
    while (!isWell() && world.nowMs < endMs) await world.pass(3 * STEP_MS);
    return isWell();
  }

  async #beginAcrossRestart(): Promise<void> {
    const { world, nodes } = this.#site;
    // Only a running gateway can raise the alert that shows a receiver's failure.
    const isBefore = this.#failure.kind === "receiver";
    if (isBefore) this.#repair = this.#failure.begin();
    const restart = this.#site.inject("shutdown");
    await world.pass(DOWN_MS / 2);
    if (!isBefore) this.#repair = this.#failure.begin();
    await world.pass(DOWN_MS / 2);
    restart();
    for (const node of nodes) await node.started();
  }

  get #elapsedMs(): number {
    return this.#site.world.nowMs - this.#startMs;
  }

  get #isGatewayDown(): boolean {
    return !this.#site.nodes.some(({ isRunning }) => isRunning);
  }

  get #isWatchdogDead(): boolean {
    return this.#isGatewayDown && isWatchdogLocal(this.#site.config);
  }

  #deadlineMs(blind: readonly Reader[]): number {
    const pauseMs = Math.min(...this.#paces.map((paces) => paces[0]?.pauseMs ?? 0));
    const slowestMs = Math.max(
      Number.isFinite(pauseMs) ? DEADLINE.pauses * pauseMs : 0,
      ...blind.map(({ kind, patienceMs }) => (kind === "rule" ? patienceMs : 0)),
    );
    return (
      this.#withinMs ?? Math.min(Math.max(DEADLINE.leastMs, slowestMs + DEADLINE.slackMs), DEADLINE.mostMs)
    );
  }

  #isOver(blind: readonly Reader[], outputs: OutputWatch): boolean {
    const { kind, showsAfterMs = 0 } = this.#failure;
    const elapsedMs = this.#elapsedMs;
    const told = this.#told();
    // A value counts until its device is reported as silent, or else a reading for its maxAgeSeconds.
    const silence = this.#found().find(({ code }) => code === "DEVICE_SILENT");
    const unknownAfterMs = this.#holders(blind, outputs).map((one) => {
      if (one.kind === "interlock" && isEngaged(this.#site, one)) return 0;
      if (silence !== undefined) return silence.foundMs - this.#startMs + AFTERMATH_MS;
      const isAging = one.inputs.some((input) => input.isMetric && this.#failure.takes(input, one));
      return isAging ? one.patienceMs + 2 * AFTERMATH_MS : 0;
    });
    const showsMs = Math.max(showsAfterMs, kind === "sensor" ? REACTION_MS : 0, ...unknownAfterMs);
    if (elapsedMs < Math.min(showsMs, DEADLINE.mostMs)) return false;
    const sent = told.find(({ code }) => code !== undefined);
    if (sent !== undefined && this.#missedReceiver(blind, told) === undefined)
      return elapsedMs >= 1000 * sent.afterSeconds + AFTERMATH_MS;
    // A stopped heartbeat does not say what is wrong, so a notification that does is waited for a little.
    if (sent === undefined && told.length > 0)
      return this.#isGatewayDown || elapsedMs >= 1000 * Number(told[0]?.afterSeconds) + REACTION_MS;
    if (elapsedMs >= this.#deadlineMs(blind)) return true;
    if (this.#isGatewayDown) return this.#site.config.heartbeat === undefined || this.#isWatchdogDead;
    return this.#whyQuiet(blind) !== undefined || (this.#receivers.length === 0 && this.#found().length > 0);
  }

  #judge(blind: readonly Reader[], outputs: OutputWatch): Outcome {
    const site = this.#site;
    const deadlineMs = this.#deadlineMs(blind);
    const told = this.#told();
    const flaws: (readonly [reason: string, fix: Fix])[] = [];
    const missed = this.#missedReceiver(blind, told);
    const quiet = told.length === 0 ? this.#whyQuiet(blind) : undefined;
    const isLate = (told[0]?.afterSeconds ?? Number.POSITIVE_INFINITY) * 1000 > deadlineMs;
    if (isLate && quiet === undefined) {
      const evidence = {
        failure: this.#failure,
        blind,
        deadlineMs,
        receivers: this.#receivers,
        isGatewayDown: this.#isGatewayDown,
        raised: this.#raised(),
        ignored: this.#found().filter((one) => this.#isIgnored(one)),
      };
      const until = this.#isGatewayDown ? "while it lasts" : `within ${duration(deadlineMs)}`;
      const [cause, fix] = fixForSilence(site, evidence);
      flaws.push([`Nobody is told ${until}. ${cause}`, fix]);
    } else if (missed !== undefined && told[0]?.severity !== undefined)
      flaws.push(fixForSeverity(site, missed, told[0].severity));
    for (const interlock of this.#holders(blind, outputs))
      if (
        interlock.kind === "interlock" &&
        !isEngaged(site, interlock) &&
        needsLost(site, interlock, this.#failure)
      )
        flaws.push(fixForInterlock(site, interlock, this.#failure));
    const verdict: Verdict = flaws.length > 0 ? "unattended" : quiet ? "quiet" : "attended";
    return {
      verdict,
      reasons: unique([...flaws.map(([reason]) => reason), ...(quiet ? [quiet] : [])]),
      blind: unique(blind.map(({ kind, name }) => ({ kind, name }))),
      outputs: outputs.describe(blind),
      told,
      fixes: unique(flaws.map(([, fix]) => fix)),
    };
  }

  /** Returns the blind interlocks and outputs that the gateway can still switch. */
  #holders(blind: readonly Reader[], outputs: OutputWatch): readonly Reader[] {
    return blind.filter(
      ({ kind, targets }) => kind !== "automation" && targets.some((target) => outputs.canSwitch(target)),
    );
  }

  /** Returns each receiver's most severe notification about the failure, the earliest first. */
  #told(): readonly Told[] {
    const byReceiver = new Map<string, Told>();
    for (const { receiver, status, alert, timeMs } of this.#site.notifications.slice(this.#sentBefore)) {
      if (!reachesPeople(this.#site.config, receiver)) continue;
      const { severity, code } = alert;
      const known = byReceiver.get(receiver)?.severity;
      if (status !== "firing" || !this.#isAbout(alert) || (known && rankOf(known) >= rankOf(severity)))
        continue;
      const afterSeconds =
        byReceiver.get(receiver)?.afterSeconds ?? Math.round((timeMs - this.#startMs) / 1000);
      byReceiver.set(receiver, { receiver, afterSeconds, severity, code, message: headlineOf(alert) });
    }
    const missedMs = this.#site.heartbeatMissedMs();
    if (missedMs !== undefined && missedMs >= this.#startMs && !this.#isWatchdogDead)
      byReceiver.set(" heartbeat", {
        receiver: "heartbeat",
        afterSeconds: Math.round((missedMs - this.#startMs) / 1000),
        message: "The heartbeat stops, which its watchdog reports after its own grace time",
      });
    return [...byReceiver.values()].sort((a, b) => a.afterSeconds - b.afterSeconds);
  }

  #isAbout(alert: AlertView): boolean {
    const { raisedMs, code, devices = [] } = alert;
    if (raisedMs < this.#startMs || BY_CHANCE.includes(code)) return false;
    return devices.length === 0 ? !isNotice(alert) : devices.some((device) => this.#concerns(device));
  }

  #concerns(device: string | undefined): boolean {
    const { devices } = this.#failure;
    if (device === undefined || devices.length === 0 || devices.includes(device)) return true;
    return this.#readers.some(
      (one) => one.device === device && one.inputs.some((input) => devices.includes(input.device)),
    );
  }

  /** Returns a receiver that would get a blind rule's alert at once, but takes nothing as mild as what was sent. */
  #missedReceiver(blind: readonly Reader[], told: readonly Told[]): Receiver | undefined {
    if (told.some(({ severity }) => severity === undefined)) return undefined;
    const sentRank = Math.max(...told.map(({ severity }) => rankOf(severity as Severity)));
    return this.#receivers.find((receiver) => {
      const leastRank = rankOf(receiver.severity ?? "warning");
      const wouldTell = ({ severity, device }: Reader): boolean =>
        severity !== undefined &&
        rankOf(severity) >= leastRank &&
        takesDevices(this.#site, receiver, [device]);
      return leastRank > sentRank && !receiver.afterMinutes && told.length > 0 && blind.some(wouldTell);
    });
  }

  #whyQuiet(blind: readonly Reader[]): string | undefined {
    const { devices } = this.#failure;
    if (this.#isGatewayDown || devices.length === 0) return undefined;
    const found = this.#found().filter((one) => this.#isIgnored(one));
    const isIdle = (id: string): boolean =>
      this.#site.gateway.device(id)?.isOutOfService === true ||
      found.some(({ device, isOutOfService }) => device === id && isOutOfService);
    if (devices.every(isIdle)) return "The device is idle or out of service, so it raises no alert now.";
    if (blind.length > 0) return undefined;
    if (found.length > 0) return "Its alert is ignored in the settings, and nothing reads its values.";
    const isShelved = this.#raised().some(({ state }) => state === "maintenance");
    return isShelved
      ? "Its alert waits for the end of the quiet hours, and nothing reads its values."
      : undefined;
  }

  #isIgnored(condition: Condition): boolean {
    return isIgnored(this.#site.config.alerts, condition);
  }

  /** Returns the open alerts about the failure, whether they were sent or not. */
  #raised(): readonly AlertView[] {
    if (this.#isGatewayDown) return [];
    return this.#site.gateway.alerts().filter((alert) => isOpen(alert) && this.#isAbout(alert));
  }

  /** Returns what the gateway has noticed of the failure, even if it raises no alert for that. */
  #found(): readonly Condition[] {
    if (this.#isGatewayDown) return [];
    return [...partsOf(this.#site).findings.conditions.all().values()].filter(
      ({ foundMs, device, code }) =>
        foundMs >= this.#startMs && this.#concerns(device) && !code.startsWith("AUTOMATION_"),
    );
  }
}

function unique<T>(all: readonly T[]): readonly T[] {
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}
