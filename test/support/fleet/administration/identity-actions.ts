/** An administrator renames sites, changes their passwords and removes users, with the real commands. */
import assert from "node:assert/strict";
import { pbkdf2Sync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openCore } from "../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../host/core/core-bytes.ts";
import { listSites } from "../../../../host/fleet/queries/queries.ts";
import { openFleetAccess } from "../../../../host/fleet/users/access.ts";
import { fleetCommand } from "../command.ts";
import type { Action, Story } from "./actions.ts";
import type { Office } from "./office.ts";
import type { Shop } from "./shop.ts";

const core = openCore(readCoreBytes());

export class IdentityActions {
  readonly actions: readonly Action[] = [
    {
      name: "renames a site",
      weight: 2,
      run: (story) => this.#rename(story),
      check: () => this.#checkAlerts(),
      finish: () => this.#finish(),
    },
    {
      name: "only edits a site's name",
      weight: 1,
      run: ({ office, pick }) => this.#edit(pick(office.shops)),
    },
    { name: "joins the sites that appear twice", weight: 1, run: () => this.#join() },
    { name: "gives a site a new password", weight: 1, run: (story) => this.#newPassword(story) },
    {
      name: "replaces a leaver",
      weight: 2,
      run: (story) => this.#replaceLeaver(story),
      check: () => this.#checkLeavers(),
    },
  ];
  readonly #office: Office;
  readonly #config: string;
  readonly #passwords: string;
  readonly #leavers: { readonly id: string; readonly token: string }[] = [];

  constructor(office: Office, folder: string) {
    this.#office = office;
    this.#config = join(folder, "fleet.yaml");
    this.#passwords = join(folder, "passwords");
    writeFileSync(
      this.#config,
      JSON.stringify({ database: office.url, mqtt: { url: "mqtt://office.invalid" } }),
    );
    writeFileSync(this.#passwords, "");
  }

  #run(line: string) {
    return this.#office.atPresent(() => fleetCommand(line, this.#config));
  }

  #edit(shop: Shop): void {
    shop.names.push(nextName(shop));
    shop.site.inject("uplink outage", { for: "5s" });
  }

  async #rename({ office, pick }: Story): Promise<void> {
    const shop = pick(office.shops);
    if (!(await this.#join()).includes(shop)) return;
    await this.#run(`rename ${shop.name} ${nextName(shop)}`);
    await office.world.pass(pick(["1s", "30s"]));
    this.#edit(shop);
  }

  /** Resolves with the shops that the database knows. */
  async #join(): Promise<Shop[]> {
    const sites = await listSites(this.#office.database.query, null);
    const known = [];
    for (const shop of this.#office.shops) {
      const [first, ...later] = shop.names.flatMap((name) => sites.filter(({ site }) => site === name));
      if (first === undefined) continue;
      known.push(shop);
      for (const name of new Set([...later.map(({ site }) => site), shop.name]))
        if (name !== first.name) await this.#run(`rename ${first.site} ${name} --merge`);
    }
    return known;
  }

  async #newPassword({ office, pick }: Story): Promise<void> {
    const shop = pick(office.shops);
    if (!(await this.#join()).includes(shop)) return;
    const { forward } = await this.#run(`password ${shop.name} --passwords ${this.#passwords}`);
    const line = readFileSync(this.#passwords, "utf8")
      .split("\n")
      .find((one) => one.startsWith(`${shop.name}:`));
    const [, , rounds, salt = "", hash] = line?.split("$") ?? [];
    assert.equal(
      pbkdf2Sync(forward.password, Buffer.from(salt, "base64"), Number(rounds), 64, "sha512").toString(
        "base64",
      ),
      hash,
    );
    shop.site.inject("uplink outage", { for: pick(["10s", "2m"]) });
  }

  /** The administrator first does what the manual asks for after a restore. */
  async #replaceLeaver({ office, dumps }: Story): Promise<void> {
    for (const { id } of await this.#run("token list")) await this.#run(`token revoke ${id}`);
    await this.#run("user resume");
    const person = await this.#run("token add person --role admin");
    assert(await this.#isAdmitted(person.token), "A new admin is refused.");
    dumps.push(await office.dump());
    await this.#run(`token revoke ${person.id}`);
    this.#leavers.push(person);
  }

  async #isAdmitted(token: string): Promise<boolean> {
    const { database: control, world } = this.#office;
    const { access } = await openFleetAccess({
      control,
      core,
      clock: world.clock,
      users: () => undefined,
      requestsPerSecond: 1,
    });
    return access.byToken(token, { address: "192.0.2.1" }) !== undefined;
  }

  async #checkLeavers(): Promise<void> {
    for (const { token } of this.#leavers)
      assert(!(await this.#isAdmitted(token)), "A leaver has access again.");
  }

  async #checkAlerts(): Promise<void> {
    assert.deepEqual(await this.#office.database.query(`${WET} and cleared is not null`), []);
  }

  async #finish(): Promise<void> {
    const { database, shops, world } = this.#office;
    await this.#join();
    await world.pass("2m");
    const sites = await listSites(database.query, null);
    assert.deepEqual(
      sites.map(({ name }) => name).sort(),
      shops.map(({ name }) => name),
    );
    assert.equal((await database.query(`${WET} and cleared is null`)).length, shops.length);
  }
}

const WET = "select site from fleet.alerts where alert->>'rule' = 'Wet'";

function nextName({ site, names }: Shop): string {
  return `${site.name}-${names.length}`;
}
