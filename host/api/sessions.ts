/**
 * Log-ins of the web page. A browser's EventSource can send no Authorization header, so a log-in becomes a
 * cookie: 256 random bits that scripts cannot read (HttpOnly) and other sites cannot make it send
 * (SameSite=Strict). Here only their hash is kept, in memory: a restart of the gateway ends them, and the
 * page logs in again with nothing lost. The instances of a fleet server share the hashes through a store.
 */
import type { Principal } from "../access/principal.ts";
import type { Clock, Secrets } from "../io/seams.ts";

export const SESSIONS_MAX = 1024;
export const SESSION_MS = 12 * 3_600_000;
export const COOKIE = "tardi_session";
const COOKIES_MAX = 8;
const COOKIE_VALUE = new RegExp(`^${COOKIE}=([A-Za-z0-9_-]{43})$`);

interface Session {
  readonly principal: Principal;
  readonly endsMs: number;
}

/** Keeps log-ins by the hashes of their cookies, each for SESSION_MS. */
export interface SessionStore {
  add(hash: string, principal: Principal): Promise<unknown>;
  find(hash: string): Promise<Principal | undefined>;
  remove(hash: string): Promise<unknown>;
}

export class Sessions {
  readonly #store: SessionStore | undefined;
  readonly #clock: Clock;
  readonly #secrets: Secrets;
  readonly #isInForce: (principal: Principal) => boolean;
  readonly #sessions = new Map<string, Session>();

  constructor(options: {
    readonly clock: Clock;
    readonly secrets: Secrets;
    readonly sessionStore?: SessionStore;
    /** Whether what it was begun with still is. */
    readonly isInForce: (principal: Principal) => boolean;
  }) {
    this.#store = options.sessionStore;
    this.#clock = options.clock;
    this.#secrets = options.secrets;
    this.#isInForce = options.isInForce;
  }

  /** Resolves with the cookie's value. Beyond SESSIONS_MAX the oldest log-in ends. */
  async begin(principal: Principal): Promise<string> {
    const secret = this.#secrets.secret();
    await this.#store?.add(this.#secrets.hash(secret), principal);
    this.#keep(this.#secrets.hash(secret), principal);
    return secret;
  }

  /** Asks the store, because another server may have begun or ended the log-in. */
  async refresh(secret: string): Promise<void> {
    if (this.#store === undefined) return;
    const hash = this.#secrets.hash(secret);
    const principal = await this.#store.find(hash);
    this.#sessions.delete(hash);
    if (principal !== undefined) this.#keep(hash, principal);
  }

  #keep(hash: string, principal: Principal): void {
    const oldest = this.#sessions.keys().next().value;
    if (this.#sessions.size >= SESSIONS_MAX && oldest !== undefined) this.#sessions.delete(oldest);
    this.#sessions.set(hash, { principal, endsMs: this.#clock.monotonicMs() + SESSION_MS });
  }

  /**
   * Principal of the log-in, as long as the password or token that began it is the same, with the same role.
   */
  of(secret: string): Principal | undefined {
    const key = this.#secrets.hash(secret);
    const session = this.#sessions.get(key);
    if (session === undefined) return undefined;
    if (this.#clock.monotonicMs() < session.endsMs && this.#isInForce(session.principal))
      return session.principal;
    this.#sessions.delete(key);
    return undefined;
  }

  async end(secret: string): Promise<void> {
    await this.#store?.remove(this.#secrets.hash(secret));
    this.#sessions.delete(this.#secrets.hash(secret));
  }
}

/**
 * Secrets of this gateway in a Cookie header. There are several where the page has had another path: the
 * browser keeps both.
 */
export function cookiesOf(header = ""): readonly string[] {
  return header
    .split(";")
    .map((cookie) => COOKIE_VALUE.exec(cookie.trim())?.[1])
    .filter((value) => value !== undefined)
    .slice(0, COOKIES_MAX);
}

export function setCookie(
  value: string,
  options: { readonly secure: boolean; readonly path: string; readonly maxAgeS: number },
): string {
  const { secure, path, maxAgeS } = options;
  return `${COOKIE}=${value}; Path=${path}; HttpOnly; SameSite=Strict; Max-Age=${maxAgeS}${secure ? "; Secure" : ""}`;
}
