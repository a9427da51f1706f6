/** The saved dashboards of a site or of a fleet, which are one record. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { jsonWithin, type Store } from "../../../cluster/records/store.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import { problemsOf } from "../../../model/dashboards/layout.ts";
import type { Dashboard, DashboardEdit, DashboardService } from "../../../model/dashboards/schemas.ts";
import type { ScreenService } from "../../../model/visible.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import { SmallRecords } from "../../feature-api/small-records.ts";
import { Screens } from "./screens.ts";

/** The name of the folder, and the key of the one record that has all dashboards. */
const NAME = "dashboards";
const COPY_EVERY_MS = 60_000;

export function openDashboards(shared: Store | undefined): Serving<DashboardService & ScreenService> {
  return (host) => {
    const record = new SmallRecords(NAME, host, shared);
    const screens = new Screens(host);
    const read = async (): Promise<string | undefined> => {
      const text = await record.read();
      screens.take(text);
      return text;
    };
    const dashboards = new Dashboards({
      read,
      change: (edit) => record.change(edit).then(async () => void (await read())),
    });
    const service = Object.assign(dashboards, { visibleOn: (id: string) => screens.visibleOn(id) });
    // A screen that reconnects asks for its devices first. A failure shows when somebody lists the dashboards.
    record
      .readFolder()
      .then((text) => screens.take(text))
      .catch(ignoring(OUTAGES, DISK_FAILURES));
    let dueMs = 0;
    return {
      name: NAME,
      service,
      dueMs: ON_EVENTS,
      tick: () => {
        if (shared === undefined || host.clock.monotonicMs() < dueMs) return;
        dueMs = host.clock.monotonicMs() + COPY_EVERY_MS;
        // A failing disk or store has an alert of its own.
        service.list().catch(ignoring(OUTAGES, DISK_FAILURES));
      },
      close: () => record.close(),
    };
  };
}

export class Dashboards implements DashboardService {
  readonly #record: Pick<SmallRecords, "read" | "change">;

  constructor(record: Pick<SmallRecords, "read" | "change">) {
    this.#record = record;
  }

  async list(): Promise<readonly Dashboard[]> {
    return JSON.parse((await this.#record.read()) ?? "[]");
  }

  async save(dashboard: DashboardEdit): Promise<Dashboard> {
    const [problem] = problemsOf(dashboard);
    if (problem) throw requestError(`The dashboard's ${problem.message}.`);
    const saved = { ...dashboard, tiles: dashboard.tiles ?? [], version: dashboard.version + 1 };
    await this.#change((all) => {
      const at = all.findIndex(({ id }) => id === saved.id);
      if ((all[at]?.version ?? 0) !== dashboard.version)
        throw requestError(
          "Somebody else has changed or removed this dashboard. Look at it again, and repeat your change.",
        );
      return at < 0 ? [...all, saved] : all.with(at, saved);
    });
    return saved;
  }

  remove(id: string): Promise<void> {
    return this.#change((all) => {
      if (all.some((one) => one.id === id)) return all.filter((one) => one.id !== id);
      throw new TardigradeError("NOT_FOUND", `There is no dashboard ${id}.`);
    });
  }

  #change(edit: (all: readonly Dashboard[]) => readonly Dashboard[]): Promise<void> {
    return this.#record.change((before = "[]") =>
      jsonWithin("All dashboards together", edit(JSON.parse(before))),
    );
  }
}
