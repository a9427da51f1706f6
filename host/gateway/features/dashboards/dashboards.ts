/**
 * Keeps the dashboards in a folder of the gateway, or in the site's store. A node of a site also copies them
 * into its folder, because backups leave the store out and because it cannot be read without a majority. A
 * store that has never had dashboards, as after a restore, takes them from that folder.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import { FolderStore } from "../../../cluster/records/folder-store.ts";
import { jsonWithin, type Store } from "../../../cluster/records/store.ts";
import type { Serving } from "../declaration.ts";
import type { GatewayHost } from "../feature.ts";
import type { Dashboard, DashboardService } from "./schemas.ts";

/** The name of the folder, and the key of the one record that has all dashboards. */
const NAME = "dashboards";
const COPY_EVERY_MS = 60_000;
const ATTEMPTS = 5;

type Parts = Pick<GatewayHost, "disk" | "clock" | "random">;

export function openDashboards(shared: Store | undefined): Serving<DashboardService> {
  return (host) => {
    const service = new Dashboards(host, shared);
    let dueMs = 0;
    return {
      name: NAME,
      service,
      tick: () => {
        if (shared === undefined || host.clock.monotonicMs() < dueMs) return;
        dueMs = host.clock.monotonicMs() + COPY_EVERY_MS;
        // A failing disk or store has an alert of its own.
        service.list().catch(() => undefined);
      },
      close: () => service.close(),
    };
  };
}

export class Dashboards implements DashboardService {
  readonly #parts: Parts;
  readonly #shared: Store | undefined;
  #folder: Promise<FolderStore> | undefined;
  #isClosed = false;

  constructor({ disk, clock, random }: Parts, shared: Store | undefined) {
    this.#parts = { disk, clock, random };
    this.#shared = shared;
  }

  async list(): Promise<readonly Dashboard[]> {
    return JSON.parse((await this.#read().catch(() => this.#readFolder())) ?? "[]");
  }

  async save(dashboard: Dashboard): Promise<Dashboard> {
    for (const { min, max } of dashboard.tiles)
      if ((min === undefined) !== (max === undefined) || (min ?? 0) >= (max ?? 1))
        throw new TardigradeError("REQUEST_INVALID", "A slider needs a max that is above its min.");
    const saved = { ...dashboard, version: dashboard.version + 1 };
    await this.#change((all) => {
      const at = all.findIndex(({ id }) => id === saved.id);
      if ((all[at]?.version ?? 0) !== dashboard.version)
        throw new TardigradeError(
          "REQUEST_INVALID",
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

  async close(): Promise<void> {
    this.#isClosed = true;
    await (await this.#folder?.catch(() => undefined))?.close();
  }

  async #change(edit: (all: readonly Dashboard[]) => readonly Dashboard[]): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const before = await this.#read();
      const after = jsonWithin("All dashboards together", edit(JSON.parse(before ?? "[]")));
      const store = this.#shared ?? (await this.#openFolder());
      if (await store.swap(NAME, before, after)) return void (await this.list());
    }
    throw new TardigradeError("QUEUE_FULL", "Too many dashboards are being saved at once; try again.");
  }

  async #read(): Promise<string | undefined> {
    const own = await this.#readFolder();
    if (this.#shared === undefined) return own;
    const shared = await this.#shared.get(NAME);
    if (shared === own) return own;
    if (shared === undefined) await this.#shared.swap(NAME, undefined, own);
    else await (await this.#openFolder()).swap(NAME, own, shared);
    return shared ?? own;
  }

  /** A gateway without dashboards does not create their folder. */
  async #readFolder(): Promise<string | undefined> {
    if (this.#folder === undefined && (await this.#parts.disk.list(NAME)).length === 0) return undefined;
    return (await this.#openFolder()).get(NAME);
  }

  #openFolder(): Promise<FolderStore> {
    if (this.#isClosed) throw new TardigradeError("LINK_DOWN", "The gateway is shutting down.");
    this.#folder ??= FolderStore.open({ ...this.#parts, folder: NAME }).catch((error: unknown) => {
      this.#folder = undefined;
      throw error;
    });
    return this.#folder;
  }
}
