/** The file's users, tokens and devices by what they log in with; made once for each version of the file. */
import { type AccessFile, type DeviceCredential, isSuspended, type Token, type User } from "./access-file.ts";
import { type Principal, screenTags } from "./principal.ts";

/** The command line may run on a machine whose clock is a little ahead. */
const CLOCKS_APART_MS = 86_400_000;

export interface Credentials {
  readonly users: ReadonlyMap<string, User>;
  readonly tokens: ReadonlyMap<string, Token>;
  readonly devices: ReadonlyMap<string, DeviceCredential>;
}

const made = new WeakMap<AccessFile, Credentials>();

/** Leaves out the users and tokens that are suspended. */
export function credentialsOf(access: AccessFile): Credentials {
  const known = made.get(access);
  if (known !== undefined) return known;
  const credentials: Credentials = {
    users: new Map(access.users.filter((one) => !isSuspended(one)).map((user) => [user.name, user])),
    tokens: new Map(access.tokens.filter((one) => !isSuspended(one)).map((token) => [token.id, token])),
    devices: new Map(access.devices.map((device) => [device.id, device])),
  };
  made.set(access, credentials);
  return credentials;
}

export function asUser({ name, role, password, createdMs, tags }: User): Principal {
  return {
    kind: "user",
    name,
    role,
    credential: `user ${name} ${createdMs} ${password?.salt ?? ""}`,
    ...(tags && { tags }),
  };
}

export function asToken({ id, name, role, dashboard, ...limit }: Token): Principal {
  const tags = dashboard === undefined ? limit.tags : screenTags(dashboard);
  return { kind: "user", name, role, credential: `token ${id}`, ...(tags && { tags }) };
}

export function asDevice({ id, topics, hash, createdMs }: DeviceCredential): Principal {
  return { kind: "device", device: id, topics, credential: `device ${id} ${createdMs} ${hash}` };
}

/** Whether what somebody logged in with is there as it was then. */
export function isInForce(
  principal: Principal,
  { users, tokens, devices }: Credentials,
  nowMs: number,
): boolean {
  const [kind, name = ""] = principal.credential.split(" ", 2);
  const same = (now: Principal | undefined): boolean =>
    now?.credential === principal.credential && JSON.stringify(now) === JSON.stringify(principal);
  switch (kind) {
    case "user":
      return same(optional(users.get(name), asUser));
    case "token": {
      const token = tokens.get(name);
      return same(optional(token, asToken)) && !hasExpired(token, nowMs);
    }
    case "device":
      return same(optional(devices.get(name), asDevice));
    default:
      return false;
  }
}

/** Before it was made it is over, too: a node without a battery says 1970 until it is told the time. */
export function hasExpired(token: Token | undefined, nowMs: number): boolean {
  if (token?.expiresMs === undefined) return false;
  return nowMs >= token.expiresMs || nowMs < token.createdMs - CLOCKS_APART_MS;
}

function optional<T>(value: T | undefined, as: (value: T) => Principal): Principal | undefined {
  return value === undefined ? undefined : as(value);
}
