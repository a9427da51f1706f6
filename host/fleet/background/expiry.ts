/**
 * Deletes only what is old by several clocks: this instance's, the database's and the sites'. The first two
 * are one clock where both run on one machine.
 */
import type { Clock, Logger } from "../../io/seams.ts";
import { msOf } from "../queries/queries.ts";
import type { Database } from "../storage/database.ts";
import { deleteExpired, keepPartitions, keptSinceMs, type Retention } from "./retention.ts";

const DIFFERENCE_MS_MAX = 3_600_000;
/** The sites agree with a time that is at most this far after their newest reading. */
const QUIET_MS_MAX = 86_400_000;

export interface ExpiryParts {
  readonly database: Database;
  readonly retention: Retention;
  readonly clock: Pick<Clock, "wallMs">;
  readonly logger: Pick<Logger, "info" | "warn">;
}

export class Expiry {
  readonly #parts: ExpiryParts;
  /** How far this instance's clock is ahead of the database's. */
  #aheadMs = 0;

  constructor(parts: ExpiryParts) {
    this.#parts = parts;
  }

  /** Returns the time since which nothing has been deleted. */
  keptMs(): number {
    return keptSinceMs(this.#parts.retention, this.#parts.clock.wallMs() - this.#aheadMs);
  }

  async keepPartitions(): Promise<void> {
    const { database, retention, logger } = this.#parts;
    const { databaseMs, agreedMs } = await this.#readClocks();
    const partitions = await keepPartitions(database, retention, databaseMs, agreedMs);
    if (partitions.length > 0)
      logger.info("deleted the days of raw readings that have expired", { partitions: partitions.join(" ") });
  }

  /** Does nothing if any instance has done so in the last six hours. */
  async deleteRows(): Promise<void> {
    const { database, retention, logger } = this.#parts;
    if ((await database.query(TAKE_TURN)).length === 0) return;
    const counts = await deleteExpired(database, retention, (await this.#readClocks()).agreedMs);
    if (Object.keys(counts).length > 0) logger.info("deleted the rows that have expired", counts);
  }

  async #readClocks(): Promise<{ readonly databaseMs: number; readonly agreedMs: number }> {
    const { database, clock, logger } = this.#parts;
    const [row] = await database.query<{ databaseMs: number; newestMs: number | null }>(CLOCKS);
    const databaseMs = row?.databaseMs ?? 0;
    const ownMs = clock.wallMs();
    this.#aheadMs = ownMs - databaseMs;
    if (Math.abs(this.#aheadMs) > DIFFERENCE_MS_MAX)
      logger.warn(
        "the clocks of this instance and of the database differ, so only what is old by both is deleted; set the wrong one",
        { instance: new Date(ownMs).toISOString(), database: new Date(databaseMs).toISOString() },
      );
    const newestMs = row?.newestMs ?? ownMs;
    if (newestMs + QUIET_MS_MAX < Math.min(ownMs, databaseMs))
      logger.info("nothing more expires until the sites send recent readings", {
        newest: new Date(newestMs).toISOString(),
      });
    return { databaseMs, agreedMs: Math.min(ownMs, databaseMs, newestMs + QUIET_MS_MAX) };
  }
}

/** Some devices have wrong clocks, so the newest tenth of the series does not count, up to this many. */
const STRAY_SERIES_MAX = 100;
const CLOCKS = `select ${msOf("now()")} as "databaseMs", (select ${msOf("time")} from fleet.latest where time <= now() order by time desc
  offset (select least(count(*) / 10, ${STRAY_SERIES_MAX}) from fleet.latest where time <= now()) limit 1) as "newestMs"`;
/** A turn in the future was taken while the database's clock was wrong. */
const TAKE_TURN = `insert into fleet.chores as c values ('retention', now()) on conflict (name) do update set done = now()
  where c.done not between now() - interval '6 hours' and now() + interval '1 hour' returning name`;
