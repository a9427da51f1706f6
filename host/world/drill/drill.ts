/**
 * Injects each fault into a simulated site, and judges by what a receiver gets and each box shows: one alert
 * that names the cause, in time, and its end after the repair. Then nothing is broken, and nothing may come.
 */

import { every } from "../../gateway/every.ts";
import { isOpen, keyOf } from "../../gateway/features/alerts/records.ts";
import type { Notification } from "../../gateway/features/alerts/settings.ts";
import type { AlertView } from "../../gateway/features/alerts/types.ts";
import type { SeededRandom } from "../random.ts";
import { lull } from "./drawn-faults.ts";
import { BOARDS, DrillSite, type DrillSiteOptions } from "./drill-site.ts";
import { type DrillFault, RULES } from "./faults.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** A fault stays for so long after its alert, and all is watched as long after its end: for second alerts. */
const LINGER_MS = 3 * MINUTE_MS;

export interface DrillOptions extends Omit<DrillSiteOptions, "settings"> {
  /** Writes the certificate that the boxes serve. */
  readonly certificate: (untilMs: number) => void;
}

export interface DrillRow extends Pick<DrillFault, "name" | "withinMinutes"> {
  readonly alert?: AlertView;
  /** Where the true one stood among its causes, from 1; 0 where it was missing. */
  readonly causeRank: number;
  readonly afterSeconds: number;
  readonly endedSeconds: number;
  /** Empty when all was as it should be. */
  readonly problems: readonly string[];
}

export class Drill {
  readonly #site: DrillSite;
  readonly #certificate: (days: number) => void;
  readonly #received: Notification[] = [];
  readonly #seen = new Set<string>();

  constructor(options: DrillOptions) {
    const receivers = [{ name: "pager", send: async (one: Notification) => void this.#received.push(one) }];
    this.#site = new DrillSite({ ...options, settings: () => ({ rules: RULES, receivers }) });
    this.#certificate = (days) => options.certificate(this.#site.clock.wallMs() + days * 24 * HOUR_MS);
    this.#certificate(365);
  }

  /**
   * Time without faults, in which boards lose their Wi-Fi for a moment as they do in any house. Gives its
   * alerts.
   */
  async rest(forMs: number): Promise<readonly AlertView[]> {
    const { clock, random, boards } = this.#site;
    const stop = every(HOUR_MS / 2 + 7_000, clock, () => {
      const board = boards[BOARDS[random.below(BOARDS.length)] ?? "fridge"];
      board.setNetwork(false);
      clock.alarm(random.unit() * 30_000, () => board.setNetwork(true));
    });
    await clock.advance(forMs);
    stop();
    return this.#newAlerts();
  }

  lull(random: SeededRandom): Promise<void> {
    return lull(this.#site, random);
  }

  async inject({
    name,
    code,
    says,
    cause = says,
    withinMinutes,
    endsMinutes,
    inject,
  }: DrillFault): Promise<DrillRow> {
    const site = this.#site;
    this.#received.length = 0;
    const repair = inject(site, this.#certificate);
    const afterSeconds = await this.#secondsUntil("firing", withinMinutes);
    const alert = this.#received[0]?.alert;
    const shown = new Set(site.gateways.map((one) => one.alerts().filter(isOpen).map(keyOf).join()));
    const causes = alert === undefined ? [] : (site.gateways.at(-1)?.causes(alert.id) ?? []);
    const causeRank = causes.findIndex((one) => `${one.cause} ${one.evidence}`.includes(cause)) + 1;
    repair();
    const endedSeconds = await this.#secondsUntil("resolved", endsMinutes);
    const alerts = this.#newAlerts();
    // An alert is sent again when it grows or worsens, as when the readings that a plugin has lost join it.
    const isUpdate = ({ status, update }: Notification): boolean =>
      status === "firing" && (update === "grew" || update === "worsened");
    const told = this.#received
      .filter((one) => !isUpdate(one))
      .map(({ status }) => status)
      .join(", ");
    const problems = [
      alerts.length !== 1 && `${alerts.length} alerts: ${alerts.map(({ message }) => message).join(" | ")}`,
      told !== "firing, resolved" && `the receiver got: ${told || "nothing"}`,
      alert &&
        !(alert.code === code && `${alert.message} ${alert.cause}`.includes(says)) &&
        `no ${code} that says "${says}"`,
      alert && (shown.size > 1 || !shown.has(keyOf(alert))) && "not every node showed exactly this one alert",
      afterSeconds > withinMinutes * 60 && "it came late",
      endedSeconds > endsMinutes * 60 && "it ended late",
    ].filter((problem) => typeof problem === "string");
    return { name, withinMinutes, causeRank, afterSeconds, endedSeconds, problems, ...(alert && { alert }) };
  }

  async #secondsUntil(status: Notification["status"], minutes: number): Promise<number> {
    let seconds = 0;
    for (; seconds < 2 * minutes * 60 && !this.#received.some((one) => one.status === status); seconds += 1)
      await this.#site.clock.advance(1000);
    await this.#site.clock.advance(LINGER_MS);
    return seconds;
  }

  /** On any box, sent or not. */
  #newAlerts(): readonly AlertView[] {
    const all = this.#site.gateways.flatMap((gateway) => gateway.alerts());
    return all.filter((alert) => !this.#seen.has(keyOf(alert)) && this.#seen.add(keyOf(alert)));
  }
}
