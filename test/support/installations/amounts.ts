/** What really went through a meter on each day, and how much of it no gateway could know. */
import type { ReportRow } from "../../../host/exports/testing.ts";
import type { Site } from "./site.ts";
import { dayOf, HOUR } from "./time.ts";

/** Meters and reports round their figures. */
const ROUNDING = 0.011;

export class Amounts {
  readonly site: Site;
  readonly device: string;
  readonly metric: string;
  readonly #days = new Map<string, { amount: number; lost: number; atStart: number; atEnd: number }>();
  #today = { hour: 0, name: "" };
  #readOn: string | undefined;
  #unread = 0;
  #isLost = true;

  constructor(site: Site, device: string, metric: string) {
    this.site = site;
    this.device = device;
    this.metric = metric;
  }

  add(amount: number): void {
    this.#day().amount += amount;
    this.#unread += amount;
  }

  /** The meter was read. What it has counted across a midnight may be shown on either day. */
  read(): void {
    const [today, before] = [this.#day(), this.#days.get(this.#readOn ?? "")];
    if (before !== undefined && before !== today)
      [before.atEnd, today.atStart] = [this.#unread, this.#unread];
    if (this.#isLost) today.lost += this.#unread;
    [this.#readOn, this.#unread, this.#isLost] = [this.#today.name, 0, false];
  }

  /** The counter is lost, with what it counts between its last reading and its next, and `more` before. */
  lose(more = 0): void {
    this.#isLost = true;
    this.#day().lost += more;
  }

  check(where: string, { name, consumption }: ReportRow): void {
    this.#day();
    const days = [...this.#days].filter(([day]) => day.startsWith(name)).map(([, one]) => one);
    const sum = (key: "amount" | "lost"): number => days.reduce((total, one) => total + one[key], 0);
    const isOpen = this.#today.name.startsWith(name);
    const edges = (days[0]?.atStart ?? 0) + (isOpen ? this.#unread : (days.at(-1)?.atEnd ?? 0)) + ROUNDING;
    this.site.life.ledger.expect(
      `${where} consumption`,
      consumption,
      sum("amount") - sum("lost") - edges,
      sum("amount") + edges,
    );
  }

  #day() {
    const hour = Math.floor(this.site.life.nowMs / HOUR);
    if (hour !== this.#today.hour) this.#today = { hour, name: dayOf(hour * HOUR) };
    const day = this.#days.get(this.#today.name) ?? { amount: 0, lost: 0, atStart: 0, atEnd: 0 };
    this.#days.set(this.#today.name, day);
    return day;
  }
}
