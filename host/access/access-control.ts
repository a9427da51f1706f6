/**
 * Tells who somebody is, from a token, a name and a password, or a certificate's name. Guessing is made slow
 * before it is made expensive: who has failed too often is refused by a token bucket of the core before
 * anything is hashed, so that a flood of guesses costs neither scrypt's memory nor its time.
 *
 *   token: unknown id --> refused, nothing hashed.    known id --> bucket of (address, id) --> SHA-256
 *   password: bucket of the address, bucket of (address, name) --> one of HASHING_MAX places --> scrypt
 *
 * An unknown name is hashed like a known one, within the same bounds: the time it takes does not tell which
 * names there are.
 */
import { TardigradeError } from "../../protocols/error.ts";
import type { HashedPassword, Secrets } from "../io/seams.ts";
import { type AccessFile, customerTagsOf, hasSuspended, uncheckedDevices } from "./access-file.ts";
import { type Authentication, hasSomebody, type WayIn } from "./authentication.ts";
import { asDevice, asToken, asUser, credentialsOf, hasExpired, isInForce } from "./credentials.ts";
import type { KeyedLimiter } from "./keyed-limiter.ts";
import { networkOf } from "./network-of.ts";
import { isPassword, loginName, passwordForms } from "./password.ts";
import type { Principal } from "./principal.ts";

/** scrypt runs at once: each takes 16 MB. */
export const HASHING_MAX = 2;
/** Waiting for their turn; beyond it log-ins are refused. */
export const WAITING_MAX = 16;
/** Nobody can guess a chosen token of this length, so failures at its address need not lock it out. */
const LONG_TOKEN_CHARS = 32;
const TOKEN = /^tardi_([0-9a-f]{8})_([A-Za-z0-9_-]{43})$/;

/** Whether it is written like one of `tardi token add`: a password may begin like it. */
export function isToken(text: string): boolean {
  return TOKEN.test(text);
}

/** Stands for a name that nobody has. The cost is that of Secrets.hashPassword. */
const NOBODY: HashedPassword = { salt: "00".repeat(16), hash: "00".repeat(32), n: 16_384, r: 8, p: 1 };

export interface AccessControlOptions {
  /** As it is now; read anew for each question, so that a revocation counts at once. */
  readonly access: () => AccessFile;
  /** Whether each way in asks who comes, as it is noted now. */
  readonly authentication: () => Authentication;
  /** Notes that it does, for good. */
  readonly noteRequired: (way: WayIn) => void;
  readonly secrets: Secrets;
  readonly nowMs: () => number;
  /** Limits failures, by (address, name or token id). */
  readonly failures: KeyedLimiter;
  /** Limits failures with passwords, by address. */
  readonly addressFailures: KeyedLimiter;
  /** Returns the tokens that people have chosen, as in fleet.yaml. They have no id, and may be guessable. */
  readonly chosenTokens?: () => AccessFile["tokens"];
}

export interface Attempt {
  /** Remote address, for the limiter. */
  readonly address: string;
}

export class AccessControl {
  readonly #options: AccessControlOptions;
  #hashing = 0;
  readonly #waiting: (() => void)[] = [];
  /** Ways in that have asked in this run: a lost note opens nothing. */
  readonly #asked = new Set<WayIn>();

  constructor(options: AccessControlOptions) {
    this.#options = options;
  }

  /** Whether who comes there has to say who they are. */
  asks(way: WayIn): boolean {
    if (this.hasSomebody(way)) {
      this.require(way);
      return true;
    }
    const noted = this.#options.authentication()[way];
    if (noted === "off") this.#asked.delete(way);
    return noted === "required" || this.#asked.has(way);
  }

  /** Whether anybody could log in. */
  hasSomebody(way: WayIn): boolean {
    return hasSomebody(this.#options.access(), way);
  }

  get hasSuspended(): boolean {
    return hasSuspended(this.#options.access());
  }

  /** From now on it asks, also when nobody is left who could log in. */
  require(way: WayIn): void {
    if (this.#asked.has(way)) return;
    this.#asked.add(way);
    if (this.#options.authentication()[way] !== "required") this.#options.noteRequired(way);
  }

  /** Undefined when it is none. Throws RATE_LIMITED. */
  byToken(text: string, { address }: Attempt): Principal | undefined {
    const { access, secrets, nowMs, failures } = this.#options;
    const [, id = "", secret = ""] = TOKEN.exec(text) ?? [];
    const token = credentialsOf(access()).tokens.get(id);
    if (token === undefined)
      return this.#options.chosenTokens && this.#byChosenToken(text, networkOf(address));
    const key = `${networkOf(address)} token ${id}`;
    requireRoom(failures, key);
    if (!secrets.matches(secret, token.hash)) {
      failures.take(key);
      return undefined;
    }
    return hasExpired(token, nowMs()) ? undefined : asToken(token);
  }

  /** Undefined when name or password are wrong. Rejects with RATE_LIMITED. */
  async byPassword(typed: string, password: string, { address }: Attempt): Promise<Principal | undefined> {
    const name = loginName(typed);
    if (name === undefined || !isPassword(password)) return undefined;
    const { access, failures, addressFailures } = this.#options;
    const network = networkOf(address);
    const key = `${network} user ${name}`;
    requireRoom(addressFailures, network);
    requireRoom(failures, key);
    return this.#inTurn(async () => {
      // Others may have failed while this one waited.
      requireRoom(addressFailures, network);
      requireRoom(failures, key);
      const user = credentialsOf(access()).users.get(name);
      if ((await this.#verify(password, user?.password ?? NOBODY)) && user?.password !== undefined)
        return asUser(user);
      failures.take(key);
      addressFailures.take(network);
      return undefined;
    });
  }

  /**
   * A generated password costs one cheap hash, because two thousand devices may come back at once. A chosen one
   * waits for its turn at scrypt. Rejects with RATE_LIMITED.
   */
  async byDeviceSecret(id: string, secret: string, { address }: Attempt): Promise<Principal | undefined> {
    const { access, secrets, failures } = this.#options;
    const device = credentialsOf(access()).devices.get(id);
    if (device === undefined || !isPassword(secret)) return undefined;
    const key = `${networkOf(address)} device ${id}`;
    requireRoom(failures, key);
    const { password, hash } = device;
    const isRight =
      password === undefined
        ? secrets.matches(secret, hash)
        : await this.#inTurn(() => {
            requireRoom(failures, key);
            return this.#verify(secret, password);
          });
    if (isRight) return asDevice(device);
    failures.take(key);
    return undefined;
  }

  /**
   * The common name of a certificate that our authority signed. A revoked user's or device's certificate
   * opens nothing.
   */
  byCertificate(commonName: string): Principal | undefined {
    const { users, devices } = credentialsOf(this.#options.access());
    const device = devices.get(commonName);
    if (device !== undefined) return asDevice(device);
    const user = users.get(loginName(commonName) ?? "");
    return user === undefined ? undefined : asUser(user);
  }

  get devices(): AccessFile["devices"] {
    return this.#options.access().devices;
  }

  /** The tags to which a user or a token is limited. */
  get limitedTags(): readonly string[] {
    return customerTagsOf(this.#options.access());
  }

  get uncheckedDevices(): readonly string[] {
    return uncheckedDevices(this.#options.access());
  }

  isDevice(id: string): boolean {
    return credentialsOf(this.#options.access()).devices.has(id);
  }

  /** Whether the device was granted topics, as every third-party device is. */
  hasTopics(id: string): boolean {
    return (credentialsOf(this.#options.access()).devices.get(id)?.topics.length ?? 0) > 0;
  }

  /** The hash of a device's password, from which its key for Wi-Fi is made. */
  deviceHash(id: string): string | undefined {
    return credentialsOf(this.#options.access()).devices.get(id)?.hash;
  }

  /** Whether a user or device has it, so that it may be written down. */
  isName(typed: string | undefined): boolean {
    const { users, devices } = credentialsOf(this.#options.access());
    const name = loginName(typed ?? "") ?? "";
    return users.has(name) || devices.has(name);
  }

  /** What it logged in with is still in force: for what outlives a request. */
  isStill(principal: Principal): boolean {
    return isInForce(principal, credentialsOf(this.#options.access()), this.#options.nowMs());
  }

  /** A script that repeats one outdated token meets its own limit first, and so locks nobody else out. */
  #byChosenToken(text: string, network: string): Principal | undefined {
    const { chosenTokens, secrets, failures, addressFailures } = this.#options;
    const hash = secrets.hash(text);
    const token = chosenTokens?.().find((one) => one.hash === hash);
    if (token === undefined || text.length < LONG_TOKEN_CHARS) requireRoom(addressFailures, network);
    if (token !== undefined) return asToken(token);
    requireRoom(failures, `${network} ${hash}`);
    failures.take(`${network} ${hash}`);
    addressFailures.take(network);
    return undefined;
  }

  async #verify(typed: string, known: HashedPassword): Promise<boolean> {
    for (const form of passwordForms(typed))
      if (await this.#options.secrets.verifyPassword(form, known)) return true;
    return false;
  }

  async #inTurn<T>(hash: () => Promise<T>): Promise<T> {
    await this.#turn();
    try {
      return await hash();
    } finally {
      this.#hashing -= 1;
      this.#waiting.shift()?.();
    }
  }

  #turn(): Promise<void> | undefined {
    this.#hashing += 1;
    if (this.#hashing <= HASHING_MAX) return undefined;
    if (this.#waiting.length >= WAITING_MAX) {
      this.#hashing -= 1;
      throw new TardigradeError("RATE_LIMITED", "Too many log-ins at once; try again in a few seconds.");
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}

function requireRoom(limiter: KeyedLimiter, key: string): void {
  const waitMs = limiter.waitMs(key);
  if (waitMs <= 0) return;
  const seconds = Math.ceil(waitMs / 1000);
  throw new TardigradeError("RATE_LIMITED", `Too many failed log-ins; try again in ${seconds} s.`, {
    context: { component: "access", retryAfterMs: waitMs },
  });
}
