/** Who asks, once it is known: what HTTP, the broker's rules and the audit log go by. */
import { TardigradeError } from "../../protocols/error.ts";
import { ROLES, type Role } from "./access-file.ts";

/**
 * `credential` names what was shown, not who showed it: a second token of the same name, or a new password,
 * is another one. What outlives its request (a cookie, an event stream, an MQTT connection) ends with it.
 */
export type Principal =
  /**
   * Nobody was asked, on an open gateway for this machine only; or who knows the one password of
   * `mqtt.username`. The latter is a device, and has no role.
   */
  | { readonly kind: "anonymous"; readonly credential: string }
  /** A person or a program with a role. */
  | {
      readonly kind: "user";
      readonly name: string;
      readonly role: Role;
      readonly credential: string;
      /** It may use only the devices that have one of these tags. */
      readonly tags?: readonly string[];
    }
  | {
      readonly kind: "device";
      readonly device: string;
      readonly topics: readonly string[];
      readonly credential: string;
      /** The device came through a listener that allows no boards, so it has no topics below tardi/. */
      readonly isNoBoard?: boolean;
    };

/** The kinds of log-in that a listener of the broker can allow. */
export const LOGIN_KINDS = ["users", "boards", "devices", "shared"] as const;
export type LoginKind = (typeof LOGIN_KINDS)[number];

export const ANONYMOUS: Principal = { kind: "anonymous", credential: "none" };

/** No log-in has this name, so a message that is addressed to it reaches only the site's other nodes. */
export const NODES_ONLY = "";

/** Returns whether it has logged in with the password that devices share. */
export function isShared({ kind, credential }: Principal): boolean {
  return kind === "anonymous" && credential !== ANONYMOUS.credential;
}

/** In logs and in the audit. */
export function nameOf(principal: Principal): string {
  switch (principal.kind) {
    case "anonymous":
      return principal === ANONYMOUS ? "anonymous" : principal.credential.slice("shared ".length);
    case "user":
      return principal.name;
    case "device":
      return `device ${principal.device}`;
  }
}

export function roleOf(principal: Principal): Role | undefined {
  if (principal.kind === "anonymous") return isShared(principal) ? undefined : "admin";
  return principal.kind === "user" ? principal.role : undefined;
}

/** Returns the tags to which a log-in is limited, or undefined if it is not. */
export function tagsOf(principal: Principal | undefined): readonly string[] | undefined {
  return principal?.kind === "user" ? principal.tags : undefined;
}

/** No device can have a tag with a colon. */
const SCREEN = "dashboard:";

/** A wall screen counts as limited to these tags, so whatever knows nothing of screens shows it no device. */
export function screenTags(dashboard: string): readonly string[] {
  return [SCREEN + dashboard];
}

/** Returns the id of the dashboard, if the tags are those of a wall screen. */
export function dashboardOf(tags: readonly string[] | undefined): string | undefined {
  return tags?.[0]?.startsWith(SCREEN) ? tags[0].slice(SCREEN.length) : undefined;
}

/** Returns the address of the responses to a log-in. Two customers' tokens may have the same name. */
export function recipientOf(name: string, tags: readonly string[] | undefined): string {
  return tags === undefined ? name : `${name} of ${tags.join()}`;
}

export function limitError(
  what: string,
  tags: readonly string[],
  remedy = "Use a log-in that has all devices.",
): TardigradeError {
  return new TardigradeError(
    "FORBIDDEN",
    `${what} is not allowed for a log-in that is limited to tags (${tags.join(", ")}). ${remedy}`,
    { context: { component: "access" } },
  );
}

export function mayAs(principal: Principal, needed: Role): boolean {
  const role = roleOf(principal);
  return role !== undefined && ROLES.indexOf(role) >= ROLES.indexOf(needed);
}

/** Throws FORBIDDEN. */
export function requireRole(
  principal: Principal,
  needed: Role,
  what: string,
  how = "with `tardi user role`",
): void {
  if (mayAs(principal, needed)) return;
  const is = roleOf(principal) ?? "a device";
  throw new TardigradeError(
    "FORBIDDEN",
    `${what} needs the role ${needed}; ${nameOf(principal)} is ${is}. An admin can change the role ${how}.`,
    { context: { component: "access", who: nameOf(principal) } },
  );
}
