/**
 * Finds the log-ins that a person can still use after they are removed, because they have seen the secret.
 */
import type { AccessFile } from "./access-file.ts";
import { nameOf, type Principal } from "./principal.ts";

export interface KnownSecret {
  readonly kind: "user" | "token" | "device";
  /** The name or the id by which it is revoked. */
  readonly id: string;
  readonly description: string;
}

/** A token also counts if it is named after the person, such as `ana` or `ana-laptop`. */
export function secretsKnownTo({ users, tokens, devices }: AccessFile, person: string): KnownSecret[] {
  const isNamed = (name: string): boolean =>
    name.startsWith(person) && /^([._-]|$)/.test(name.slice(person.length));
  return [
    ...tokens
      .filter(({ shownTo, name }) => shownTo === person || isNamed(name))
      .map(
        ({ id, name, role }): KnownSecret => ({
          kind: "token",
          id,
          description: `the token ${name} (${id}, ${role})`,
        }),
      ),
    ...users
      .filter(({ shownTo, name }) => shownTo === person && name !== person)
      .map(
        ({ name, role }): KnownSecret => ({
          kind: "user",
          id: name,
          description: `the password of the user ${name} (${role})`,
        }),
      ),
    ...devices
      .filter(({ shownTo }) => shownTo === person)
      .map(
        ({ id }): KnownSecret => ({ kind: "device", id, description: `the password of the device ${id}` }),
      ),
  ];
}

/** Returns who sees the answer to a request. For a token, that is the person to whom the token was shown. */
export function personBehind({ tokens }: AccessFile, principal: Principal): string {
  return tokens.find(({ id }) => principal.credential === `token ${id}`)?.shownTo ?? nameOf(principal);
}
