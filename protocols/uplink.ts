/** What a site and those who talk to it through its uplink must agree on. */

/** A request that changes something must come back with its ticket within this time. */
export const TICKET_MS = 10_000;
/** A connected site reports its health at least this often. */
export const HEARTBEAT_MS = 60_000;

/** What a fleet server publishes on `bridge/confirm`. */
export interface Confirmation {
  /** The digests of the publishes that it has committed to its database. */
  readonly digests: readonly string[];
  /** The server wants the status of every device, and every alert, again. */
  readonly refresh?: boolean;
  /** It changes whenever the database may have lost commits. A server of version 0.3.0 sends none. */
  readonly epoch?: string;
  /** The answer to the site's message of the type `compare` that has this `number`. */
  readonly answer?: { readonly number: number; readonly body: unknown };
}
