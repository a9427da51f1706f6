/**
 * Injects faults into a simulated site, and judges what its receiver gets and its nodes show. Each fault must
 * raise one alert that comes in time, names the cause, and ends after the repair. No other alert may come.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ServerCertificate } from "../../../api/server-certificate.ts";
import { createIdentity } from "../../../io/tls/identity.ts";
import { isOpen, keyOf } from "../../../model/alerts/records.ts";
import type { Notification } from "../../../model/alerts/settings.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import type { World } from "../../tools/site/world.ts";
import { BOARDS, DrillSite } from "./drill-site.ts";
import { type DrillFault, RULES } from "./faults.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** The drill waits this long after an alert and after its end, in case a second alert comes. */
const LINGER_MS = 3 * MINUTE_MS;

export interface DrillRow extends Pick<DrillFault, "name" | "withinMinutes"> {
  readonly alert?: AlertView;
  /** The rank of the true cause among the alert's likely causes, from 1. It is 0 if the cause is missing. */
  readonly causeRank: number;
  readonly afterSeconds: number;
  readonly endedSeconds: number;
  /** It is empty if the alert was as expected. */
  readonly problems: readonly string[];
}

export class Drill {
  readonly site: DrillSite;
  readonly #files: { readonly cert: string; readonly key: string };
  readonly #seen = new Set<string>();

  /** Open its site next. */
  constructor(world: World) {
    this.site = new DrillSite(world, {
      set: { "alerts.rules": RULES },
      onOpen: (node) => node.name === "barn" && this.#watchCertificate(node),
    });
    this.#files = { cert: join(world.folder, "cert.pem"), key: join(world.folder, "key.pem") };
    this.#writeCertificate(365);
  }

  /** Lets time pass without faults, and returns its alerts. Boards briefly lose Wi-Fi, as in any house. */
  async rest(forMs: number): Promise<readonly AlertView[]> {
    const { world, random, boards } = this.site;
    const stop = world.every(HOUR_MS / 2 + 7_000, () => {
      const board = boards[BOARDS[random.below(BOARDS.length)] ?? "fridge"];
      board.setNetwork(false);
      world.after(random.unit() * 30_000, () => board.setNetwork(true));
    });
    await world.pass(forMs);
    stop();
    return this.#newAlerts();
  }

  async inject(fault: DrillFault): Promise<DrillRow> {
    const { name, code, says, cause = says, withinMinutes, endsMinutes } = fault;
    const { site } = this;
    site.notifications.length = 0;
    const repair = fault.inject(site, (days) => this.#writeCertificate(days));
    const afterSeconds = await this.#secondsUntil("firing", withinMinutes);
    const alert = site.notifications[0]?.alert;
    const shown = new Set(site.gateways.map((one) => one.alerts().filter(isOpen).map(keyOf).join()));
    const causes = alert === undefined ? [] : (site.gateways.at(-1)?.causes(alert.id) ?? []);
    const causeRank = causes.findIndex((one) => `${one.cause} ${one.evidence}`.includes(cause)) + 1;
    repair();
    const endedSeconds = await this.#secondsUntil("resolved", endsMinutes);
    const alerts = this.#newAlerts();
    // An alert is sent again when it grows or worsens, as when the readings that a plugin has lost join it.
    const isUpdate = ({ status, update }: Notification): boolean =>
      status === "firing" && (update === "grew" || update === "worsened");
    const statuses = site.notifications
      .filter((one) => !isUpdate(one))
      .map(({ status }) => status)
      .join(", ");
    const problems = [
      alerts.length !== 1 && `${alerts.length} alerts: ${alerts.map(({ message }) => message).join(" | ")}`,
      statuses !== "firing, resolved" && `the receiver got: ${statuses || "nothing"}`,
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
    const { site } = this;
    site.wake();
    let seconds = 0;
    for (
      ;
      seconds < 2 * minutes * 60 && !site.notifications.some((one) => one.status === status);
      seconds += 1
    )
      await site.world.pass(1000);
    await site.world.pass(LINGER_MS);
    return seconds;
  }

  /** Returns the new alerts of all nodes, also those that were not sent. */
  #newAlerts(): readonly AlertView[] {
    const all = this.site.gateways.flatMap((gateway) => gateway.alerts());
    return all.filter((alert) => !this.#seen.has(keyOf(alert)) && this.#seen.add(keyOf(alert)));
  }

  #writeCertificate(days: number): void {
    const { cert, key } = createIdentity("barn.example", this.site.world.nowMs + days * 24 * HOUR_MS);
    writeFileSync(this.#files.cert, cert);
    writeFileSync(this.#files.key, key, { mode: 0o600 });
  }

  /** A simulated node has no HTTP server that would watch its certificate. */
  #watchCertificate({ running }: SimulatedNode): void {
    if (running === undefined) return;
    const { clock, logger, gateway } = running;
    const options = { files: this.#files, clientCertificateRequired: false, clock, logger };
    new ServerCertificate({ ...options, server: "http" }).notify(gateway.errorMonitor);
  }
}
