/** What a site and those who talk to it through its uplink must agree on. */

/** A request that changes something must come back with its ticket within this time. */
export const TICKET_MS = 10_000;
/** A connected site reports its health at least this often. */
export const HEARTBEAT_MS = 60_000;

/** Matches the releases before 0.7.0, which a fleet server and `tardi` refuse. PostgreSQL reads it too. */
export const REFUSED_VERSIONS = /^0\.[1-6]\./;

/** What a fleet server publishes on `bridge/confirm`. */
export interface Confirmation {
  /** The digests of the publishes that it has committed to its database. */
  readonly digests: readonly string[];
  /** The server wants the status of every device, and every alert, again. */
  readonly refresh?: boolean;
  /** It changes whenever the database may have lost commits. */
  readonly epoch?: string;
  /** The answer to the site's message of the type `compare` that has this `number`. */
  readonly answer?: { readonly number: number; readonly body: unknown };
}

/** Identifies one change that a fleet server has made at a site. */
export interface Generation {
  /** The database's epoch. A restored database may use a number again, but in another epoch. */
  readonly epoch: string;
  readonly number: number;
  /** In a request, the generation that the site has named with the ticket. */
  readonly after?: Generation | null;
}

const GENERATION_MAX = 1e15;

export function isGeneration(value: unknown): value is Generation {
  const { epoch, number } = Object(value);
  const isEpoch = typeof epoch === "string" && /^[0-9a-f-]{1,36}$/.test(epoch);
  return isEpoch && Number.isInteger(number) && number > 0 && number < GENERATION_MAX;
}
