/** Draws the events of an installation's life from a seed, and compares its reports with the truth. */

import { isDeepStrictEqual } from "node:util";
import type { DeviceSummary, ShadowView } from "../../../host/exports/gateway.ts";
import type { FleetServer, ReportPage, ReportQuery } from "../../../host/exports/testing.ts";
import type { Amounts } from "./amounts.ts";
import { brewery } from "./brewery.ts";
import { coldChain } from "./cold-chain.ts";
import { energy } from "./energy.ts";
import type { Events } from "./events.ts";
import { judgeGrowth, measureSizes } from "./growth.ts";
import { irrigation } from "./irrigation.ts";
import { Life, type LifeOptions } from "./life.ts";
import type { Samples } from "./samples.ts";
import type { Site } from "./site.ts";
import { DAY, dayOf, HOUR, MINUTE } from "./time.ts";

export const INSTALLATIONS = { brewery, "cold-chain": coldChain, irrigation, energy };

/** The episodes of a long run are spread out, so that it has about this many. */
const EPISODES = 100;
/** Growth is judged over a stretch without restarts, which begins when 90 days of minutes are stored. */
const STEADY_DAYS = { from: 120, to: 180 };

type Dashboards = {
  dashboards: { id: string; sections?: unknown; tiles: { device: string; name: string }[] }[];
};

export interface Installation {
  readonly sites: readonly Site[];
  readonly office?: FleetServer;
  /** What people must hear of. */
  readonly incidents: Events;
  /** What makes that harder. */
  readonly disturbances: Events;
  readonly truths: readonly (Samples | Amounts)[];
  /** Half of the episodes aim at these local hours, when the installation has work to do. */
  readonly busyHours: readonly number[];
}

export async function runInstallation(options: LifeOptions & { readonly name: keyof typeof INSTALLATIONS }) {
  await using closers = new AsyncDisposableStack();
  const life = new Life(options);
  await using simulation = life.simulation;
  const story = new Story(life, await INSTALLATIONS[options.name](life, closers), options.days);
  await life.play(story.tell(), options.days + 3);
  return {
    failures: life.ledger.failures,
    ...life.ledger.counts,
    events: story.events,
    summary: simulation.summary(),
  };
}

class Story {
  /** How often each event has happened. */
  readonly events: Record<string, number> = {};
  readonly #life: Life;
  readonly #installation: Installation;
  readonly #days: number;
  #auditedMs: number;

  constructor(life: Life, installation: Installation, days: number) {
    this.#life = life;
    this.#installation = installation;
    this.#days = days;
    this.#auditedMs = life.startMs;
  }

  async tell(): Promise<void> {
    const [life, installation] = [this.#life, this.#installation];
    await Promise.all(installation.sites.map((site) => site.setUp()));
    await life.pass(5 * HOUR);
    await this.#checkDashboards();
    if (this.#days >= STEADY_DAYS.to) {
      await this.#liveUntil(STEADY_DAYS.from - 10, true);
      await this.#liveUntil(STEADY_DAYS.from, false);
      const before = await measureSizes(life, installation);
      await this.#liveUntil(STEADY_DAYS.to, false);
      judgeGrowth(life, before, await measureSizes(life, installation));
    }
    await this.#liveUntil(this.#days, true);
    await life.pass(2 * HOUR + 30_000);
    await this.#audit();
    await this.#compare({ by: "month", from: dayOf(life.startMs).slice(0, 7) });
    await this.#checkDashboards();
    await measureSizes(life, installation);
  }

  async #liveUntil(day: number, isDisturbed: boolean): Promise<void> {
    const [life, { sites, incidents, disturbances, busyHours }] = [this.#life, this.#installation];
    const endMs = life.startMs + day * DAY;
    const gapMinutes = Math.max((this.#days * DAY) / EPISODES - 6 * HOUR, 0) / MINUTE;
    while (life.isCalm && life.nowMs < endMs) {
      await life.pass(Math.min(DAY, endMs - life.nowMs));
      await this.#audit();
    }
    for (;;) {
      await life.pass(Math.min(life.minutes(0, 2 * gapMinutes), endMs - life.nowMs));
      if (life.nowMs >= endMs) return;
      if (life.random.chance(0.5)) await life.untilHour(busyHours, HOUR / 2);
      const site = life.pick(sites);
      await Promise.all([
        this.#draw(incidents, site, life.minutes(0, 45)),
        isDisturbed && this.#draw(disturbances, site, life.minutes(0, 70)),
      ]);
      await life.pass(45 * MINUTE);
      await this.#audit();
    }
  }

  /** Draws one of the events that have happened least often, so that each gets its turn. */
  async #draw(events: Events, site: Site, afterMs: number): Promise<void> {
    const countOf = (name: string): number => this.events[name] ?? 0;
    const least = Math.min(...Object.keys(events).map(countOf));
    const name = this.#life.pick(Object.keys(events).filter((one) => countOf(one) === least));
    this.events[name] = least + 1;
    await this.#life.pass(afterMs);
    this.#life.log(`event at ${site.name}: ${name}`);
    await events[name]?.(site);
  }

  /** Checks the days that have ended since the last audit. */
  async #audit(): Promise<void> {
    const untilMs = this.#life.nowMs - 9 * HOUR;
    const [from, to] = [dayOf(this.#auditedMs), dayOf(Date.parse(dayOf(untilMs)) - DAY)];
    this.#life.ledger.judge();
    if (to < from) return;
    this.#auditedMs = untilMs;
    await this.#compare({ by: "day", from, to });
  }

  async #compare(range: ReportQuery): Promise<void> {
    const { truths, office } = this.#installation;
    for (const truth of truths) {
      const { site, device, metric } = truth;
      const query = { ...range, target: device, metric };
      const check = (where: string, { series }: ReportPage): void => {
        const [what, rows] = [`${metric} of ${site.name}/${device} at ${where}`, series[0]?.rows ?? []];
        if (rows[0]?.name !== range.from)
          this.#life.ledger.fail(`Wrong report: ${what} lacks ${range.from}.`);
        for (const row of rows) truth.check(`${what}, ${row.name},`, row);
      };
      for (const node of site.nodes)
        check(node.name, await site.simulated.request("report", Object(query), node));
      if (office) check("head office", await office.report(site.name, query));
    }
  }

  async #checkDashboards(): Promise<void> {
    for (const site of this.#installation.sites) {
      const [declared] = site.config.dashboards;
      const { dashboards } = await site.simulated.request<Dashboards>("dashboards", {});
      const { tiles = [], sections = [] } = dashboards.find(({ id }) => id === declared.id) ?? {};
      if (!isDeepStrictEqual(sections, declared.sections ?? []))
        this.#life.ledger.fail(`The dashboard ${declared.id} has other sections than its settings.`);
      this.#life.ledger.expect("the number of tiles", tiles.length, declared.tiles?.length ?? 0);
      for (const { device, name } of tiles) {
        const { metrics } = await site.simulated.request<DeviceSummary>("device", { device });
        const { reported } = await site.simulated.request<ShadowView>("shadow/get", { device });
        if (!metrics.some((one) => one.name === name) && !(name in reported))
          this.#life.ledger.fail(
            `The dashboard shows ${name}, but ${device} has only ${[metrics.map((one) => one.name), Object.keys(reported)]}.`,
          );
      }
    }
  }
}
