/**
 * Changes the users, tokens and device passwords in a data folder, and records each change in the audit log.
 * A running gateway reads the files again within half a second.
 */

import { join } from "node:path";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { isTardigradeError, requestError } from "../../../protocols/error.ts";
import {
  type AccessFile,
  type DeviceCredential,
  EMPTY_ACCESS,
  parseAccess,
  serializeAccess,
  withDevice,
  withNewKey,
  withSuspension,
  withUnchecked,
} from "../../access/access-file.ts";
import { type AccountStore, Accounts } from "../../access/accounts.ts";
import { hasSomebody, WAYS_IN, type WayIn } from "../../access/authentication.ts";
import { newDevicePassword, newPassword } from "../../access/password.ts";
import { accessPath, noteAuthentication, readAccess, readAuthentication } from "../../config/access-files.ts";
import { readMembership } from "../../config/membership-file.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { systemClock } from "../../io/clock.ts";
import { replacePrivateFile } from "../../io/durable-files.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { counted } from "../../terminal/output.ts";
import { noteFormerAccess } from "../data/former-access.ts";
import { LOCAL_TOKEN, readLocalToken } from "../data/local-token.ts";
import { auditCommand, personHere } from "./local-actor.ts";

/** The errors that are audited. If the disk has failed, the audit log cannot be written either. */
const REFUSALS: ReadonlySet<string> = new Set(["REQUEST_INVALID", "NOT_FOUND"]);

export interface CredentialCounts {
  readonly users: number;
  readonly tokens: number;
  readonly devices: number;
}

export class Credentials {
  readonly accounts: Accounts;
  readonly store: AccountStore = { read: () => this.read(), change: (...change) => this.#change(...change) };
  readonly #data: string;
  readonly #shownTo: string;
  readonly #onAuditFailure: ((error: Error) => void) | undefined;

  /**
   * A change counts even if its audit entry cannot be written, because its password must be shown. Without
   * `onAuditFailure` no entry is written, which is for the HTTP API, as that audits every request.
   * `shownTo` is the person who gets the new secrets.
   */
  constructor(data: string, onAuditFailure?: (error: Error) => void, shownTo = personHere()) {
    this.#data = data;
    this.#shownTo = shownTo;
    this.#onAuditFailure = onAuditFailure;
    this.accounts = new Accounts({
      store: this.store,
      secrets: systemSecrets(),
      clock: systemClock(),
      shownTo,
    });
  }

  read(): AccessFile {
    const path = accessPath(this.#data);
    const text = readText(path);
    return text === undefined ? EMPTY_ACCESS : parseAccess(text, path);
  }

  /** Returns whether HTTP and MQTT require a log-in, and how many credentials exist. */
  describe(): Record<WayIn, boolean> & CredentialCounts {
    const access = readAccess(this.#data) ?? EMPTY_ACCESS;
    const noted = readAuthentication(this.#data);
    const isRequired = (way: WayIn): boolean => hasSomebody(access, way) || noted[way] === "required";
    return { http: isRequired("http"), mqtt: isRequired("mqtt"), ...countsOf(access) };
  }

  /** Replaces the token of this folder's commands. Those of a site's other nodes stay. */
  async renewLocalToken(): Promise<void> {
    const former = readLocalToken(this.#data);
    const { token } = await this.accounts.addToken(LOCAL_TOKEN, "admin", undefined);
    await replacePrivateFile(join(this.#data, LOCAL_TOKEN), Buffer.from(`${token}\n`));
    for (const { id } of this.read().tokens)
      if (former?.startsWith(`tardi_${id}_`)) await this.accounts.revoke("token", id);
  }

  /** Returns the device's password, which is generated unless one is `chosen`. */
  async addDevice(id: string, topics: readonly string[], chosen?: string): Promise<string> {
    const { password, hashes } = await deviceSecret(chosen);
    const device = { id, ...hashes, topics, shownTo: this.#shownTo, createdMs: systemClock().wallMs() };
    await this.#change("device add", id, (access) => withDevice(access, device));
    return password;
  }

  /** Returns the device's new password. The connection that was opened with the old one ends. */
  async rekeyDevice(id: string, chosen?: string): Promise<string> {
    const { password, hashes } = await deviceSecret(chosen);
    await this.#change("device rekey", id, (access) =>
      withNewKey(access, id, { ...hashes, shownTo: this.#shownTo }),
    );
    return password;
  }

  /** Lets the users and tokens that a restore has suspended log in again, and counts its devices as checked. */
  resume(): Promise<void> {
    return this.#change("user resume", "", (access) => withUnchecked(withSuspension(access, false), false));
  }

  /** Lets everybody on this machine in. Throws REQUEST_INVALID while any credential exists. */
  async turnOffAuthentication(): Promise<void> {
    const { users, tokens, devices } = countsOf(readAccess(this.#data) ?? EMPTY_ACCESS);
    if (users + tokens + devices > 0) {
      throw requestError(
        `Authentication stays on, because ${counted(users, "user")}, ${counted(tokens, "token")} and ` +
          `${counted(devices, "device")} can still log in; revoke them first.`,
      );
    }
    await noteAuthentication(this.#data, { http: "off", mqtt: "off" });
    await auditCommand(this.#data, "access open", "");
  }

  /** Returns the other nodes that may not have the last change yet, or undefined outside a site. */
  async unconfirmedNodes(): Promise<
    readonly { readonly node: string; readonly reason: string }[] | undefined
  > {
    const membership = readMembership(this.#data);
    if (membership === undefined) return undefined;
    const { unconfirmedNodes } = await import("../site/confirm-credentials.ts");
    return unconfirmedNodes(this.#data, membership);
  }

  async #change(action: string, target: string, edit: (access: AccessFile) => AccessFile): Promise<void> {
    const data = this.#data;
    const path = accessPath(data);
    const record = (outcome?: string): Promise<void> | undefined =>
      this.#onAuditFailure && auditCommand(data, action, target, outcome).catch(this.#onAuditFailure);
    try {
      const { before, access, noted } = await changeText(path, async (text) => {
        const found = text === undefined ? EMPTY_ACCESS : parseAccess(text, path);
        const changed = edit(found);
        // This is read before the write, because the previous file decides where nothing is noted yet.
        return {
          text: serializeAccess(changed),
          result: { before: found, access: changed, noted: readAuthentication(data) },
        };
      });
      await noteFormerAccess(data, before, access);
      const asking = WAYS_IN.filter((way) => hasSomebody(access, way)).map((way) => [way, "required"]);
      if (asking.length > 0)
        await noteAuthentication(data, { ...noted, ...Object.fromEntries(asking) }).catch(ignoring());
    } catch (error) {
      if (isTardigradeError(error) && REFUSALS.has(error.code)) await record(error.code);
      throw error;
    }
    await record();
  }
}

function countsOf({ users, tokens, devices }: AccessFile): CredentialCounts {
  return { users: users.length, tokens: tokens.length, devices: devices.length };
}

async function deviceSecret(chosen: string | undefined): Promise<{
  readonly password: string;
  readonly hashes: Pick<DeviceCredential, "hash" | "password" | "mosquitto">;
}> {
  const secrets = systemSecrets();
  const generated = newDevicePassword(secrets.secret);
  const password = chosen ?? generated;
  const slow = chosen !== undefined && { password: await secrets.hashPassword(newPassword(chosen)) };
  const mosquitto = secrets.mosquittoHash(password, chosen !== undefined);
  return { password, hashes: { hash: secrets.hash(generated), ...slow, mosquitto } };
}
