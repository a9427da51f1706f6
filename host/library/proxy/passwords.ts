/** Log-in by HTTP Basic authentication (RFC 7617), with the names and passwords of the site's users. */

import { createHmac, randomBytes } from "node:crypto";
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import type { AccessControl } from "../../access/access-control.ts";
import type { Principal } from "../../access/principal.ts";

export const BASIC_CHALLENGE = 'Basic realm="tardigrade", charset="UTF-8"';
/** Beyond this many remembered log-ins, all are checked again. */
const LOGINS_MAX = 1000;

export interface PasswordLogin {
  /** Undefined if the password is wrong. */
  readonly principal: Principal | undefined;
}

export class Passwords {
  readonly #access: AccessControl;
  readonly #secret = randomBytes(32);
  /** A browser sends its password with every request, and one check with scrypt takes about 50 ms. */
  readonly #logins = new Map<string, Promise<Principal | undefined>>();

  constructor(access: AccessControl) {
    this.#access = access;
  }

  /** Returns undefined if the header is not of the scheme Basic. Rejects with RATE_LIMITED. */
  async logIn(authorization: string | undefined, address: string): Promise<PasswordLogin | undefined> {
    const encoded = /^basic +(.*)/i.exec(authorization ?? "")?.[1];
    if (encoded === undefined) return undefined;
    // With the address in the key, a caller that is locked out cannot try guesses against others' log-ins.
    const key = createHmac("sha256", this.#secret).update(`${address} ${encoded}`).digest("hex");
    const known = this.#logins.has(key) ? await this.#logins.get(key) : undefined;
    if (known !== undefined && this.#access.isStill(known)) return { principal: known };
    const [name = "", ...password] = Buffer.from(encoded, "base64").toString().split(":");
    const check = this.#access.byPassword(name, password.join(":"), { address });
    if (this.#logins.size >= LOGINS_MAX) this.#logins.clear();
    this.#logins.set(key, check);
    if ((await check.catch(handledElsewhere)) === undefined) this.#logins.delete(key);
    return { principal: await check };
  }
}
