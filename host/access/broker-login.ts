/**
 * Who an MQTT client is. A device logs in with its id as user name and its secret as password, or with a
 * certificate of that common name; a person with name and password, or a token as password; any device with
 * the one password of `mqtt.username`. Where nobody is known nobody is asked, which a gateway beyond
 * loopback refuses to be.
 */

import { isTardigradeError } from "../../protocols/error.ts";
import type { ErrorCode } from "../../protocols/table.ts";
import { TOPIC_ROOT } from "../../protocols/topic.ts";
import type { BrokerLogin } from "../io/seams.ts";
import { type AccessControl, isToken } from "./access-control.ts";
import { loginName } from "./password.ts";
import { ANONYMOUS, isShared, type LoginKind, type Principal } from "./principal.ts";

export interface BrokerLoginOptions {
  readonly access: AccessControl;
  /** `mqtt.username` and its password. */
  readonly shared?: {
    readonly username: string;
    readonly isPassword: (given: string) => boolean;
  };
  /** Somebody has to be known, even if the file is empty. */
  readonly required: boolean;
  /** Returns the log-ins that a port allows, or undefined if it is not restricted. */
  readonly allowedAt?: (port: number | undefined) => readonly LoginKind[] | undefined;
  readonly onRefused?: (login: BrokerLogin, reason: LoginRefusal) => void;
}

export type LoginRefusal =
  | "no-login"
  | "unknown-name"
  | "wrong-password"
  | "too-many-failures"
  | "foreign-client-id"
  | `${LoginKind}-not-allowed`;

export function brokerLogin(
  options: BrokerLoginOptions,
): (login: BrokerLogin) => Promise<Principal | ErrorCode> {
  return async (login) => {
    try {
      const who = await admit(login, options);
      if (typeof who !== "string") return who;
      options.onRefused?.(login, who);
      return who === "foreign-client-id" ? "TOPIC_FOREIGN" : "UNAUTHORIZED";
    } catch (error) {
      if (isTardigradeError(error) && error.code === "RATE_LIMITED")
        options.onRefused?.(login, "too-many-failures");
      throw error;
    }
  };
}

/**
 * Whether a connection may go on: what it was opened with is in force, and one of nobody's while nobody is
 * asked.
 */
export function isStillConnected(principal: Principal, options: BrokerLoginOptions): boolean {
  if (principal.kind === "device") {
    const { isNoBoard: _ofListener, ...device } = principal;
    return options.access.isStill(device);
  }
  if (principal.kind === "user") return options.access.isStill(principal);
  return principal === ANONYMOUS ? isOpen(options) : true;
}

function isOpen({ access, shared, required }: BrokerLoginOptions): boolean {
  return !required && shared === undefined && !access.asks("mqtt");
}

async function admit(login: BrokerLogin, options: BrokerLoginOptions): Promise<Principal | LoginRefusal> {
  const { access } = options;
  const allowed = options.allowedAt?.(login.port);
  const certified = login.commonName === undefined ? undefined : access.byCertificate(login.commonName);
  if (certified === undefined && login.username === undefined)
    return allowed === undefined && isOpen(options) ? ANONYMOUS : "no-login";
  const kind = claimedKind(login, certified, options);
  // The password is not checked, so nobody can try passwords at a port that does not allow their kind.
  if (allowed !== undefined && !allowed.includes(kind ?? "users"))
    return kind === undefined ? "unknown-name" : `${kind}-not-allowed`;
  const who = certified ?? (await identify(login, options));
  if (who === undefined) return kind === undefined ? "unknown-name" : "wrong-password";
  if (!fitsClientId(who, login.clientId, access)) return "foreign-client-id";
  return who.kind === "device" && allowed?.includes("boards") === false ? { ...who, isNoBoard: true } : who;
}

/** Returns the kind of log-in that the client says it has, or undefined if nobody has that name. */
function claimedKind(
  { username = "", password = "", willTopic }: BrokerLogin,
  certified: Principal | undefined,
  { access, shared }: BrokerLoginOptions,
): LoginKind | undefined {
  // A board may have been granted topics too. Its will shows what it is.
  const kindOfDevice = (id: string): LoginKind =>
    access.hasTopics(id) && !willTopic?.startsWith(`${TOPIC_ROOT}/`) ? "devices" : "boards";
  if (certified !== undefined) return certified.kind === "device" ? kindOfDevice(certified.device) : "users";
  if (username === shared?.username) return "shared";
  const name = loginName(username) ?? "";
  if (access.isDevice(name)) return kindOfDevice(name);
  return isToken(password) || access.isName(name) ? "users" : undefined;
}

async function identify(
  { username, password, address }: BrokerLogin,
  { access, shared }: BrokerLoginOptions,
): Promise<Principal | undefined> {
  if (username === undefined || password === undefined) return undefined;
  if (shared !== undefined && username === shared.username)
    return shared.isPassword(password)
      ? { kind: "anonymous", credential: `shared ${shared.username}` }
      : undefined;
  const name = loginName(username) ?? "";
  if (access.isDevice(name)) return access.byDeviceSecret(name, password, { address });
  if (isToken(password)) return access.byToken(password, { address });
  return access.byPassword(name, password, { address });
}

/**
 * A broker ends the older of two connections with one client id, so nobody may take a device's. A device that
 * speaks our protocol has its own id; one with topics of its own (a plug whose firmware chooses) any that is
 * no other's.
 */
function fitsClientId(who: Principal, clientId: string, access: AccessControl): boolean {
  if (who.kind === "anonymous") return !isShared(who) || !access.isDevice(clientId);
  if (who.kind === "user") return !access.isDevice(clientId);
  if (clientId === who.device) return true;
  return who.topics.length > 0 && !access.isDevice(clientId) && !clientId.startsWith("tardi");
}
