/** What the routes for admins take and return, and the service behind them. */

import { type Static, Type } from "typebox";
import { ROLES } from "../../access/access-file.ts";
import { LOGIN_KINDS, type Principal } from "../../access/principal.ts";
import { PlainSensor } from "../../gateway/devices/plain/config.ts";
import { FAMILIES, type Family } from "../../model/family-names.ts";
import type { AsJson } from "../../model/operations/operation.ts";
import { Count, fields, oneOf, TimeMs } from "../../model/operations/schema-parts.ts";
import { IsConfirmed } from "../config-service.ts";

const text = (description: string, maxLength = 64) => Type.String({ minLength: 1, maxLength, description });
const Role = Type.Unsafe<(typeof ROLES)[number]>({
  ...oneOf(ROLES),
  description: "A viewer reads, an operator also controls devices, and an admin also manages the site",
});
const Password = text("At least 12 characters", 512);
const createdMs = TimeMs("When it was created");
const shownTo = Type.Optional(Type.String({ description: "The person who chose or saw the secret" }));
const AnyObject = Type.Unsafe<Readonly<Record<string, unknown>>>({ type: "object" });

const sites = Type.Optional(
  Type.Array(Type.String(), { description: "At a fleet server: the ids of its only sites" }),
);

const tags = Type.Optional(
  Type.Array(text("A tag"), {
    minItems: 1,
    description: "Allows only the devices with one of these tags, such as acme, north; * allows all",
  }),
);

const dashboard = Type.Optional(
  Type.String({
    pattern: "^([a-z0-9-]{1,40}|\\*)$",
    description:
      "For a wall screen: allows only the devices of the dashboard with this id; * is the one that opens first",
  }),
);

/** A fleet server takes this field in the place of `tags` and `dashboard`. */
export const SiteLimit = fields({
  sites: Type.Optional(
    Type.Array(text("Name of a site", 31), {
      minItems: 1,
      description: "The only sites that it may use, such as north, south; * allows all",
    }),
  ),
});
type SiteLimit = Static<typeof SiteLimit>;
export const Named = fields({ id: text("Name of the user, or id of the token or device") });
export const NewUser = fields({
  name: text("Lower-case letters, digits and . _ -"),
  password: Password,
  role: Role,
  tags,
});
export const UserChange = fields({ role: Type.Optional(Role), tags, password: Type.Optional(Password) });
export const NewToken = fields({
  name: text("The program that uses the token, such as grafana"),
  role: Role,
  tags,
  dashboard,
  days: Type.Optional(
    Type.Integer({ minimum: 1, maximum: 3650, description: "Days until it expires (default: never)" }),
  ),
});
export const NewDevice = fields({
  id: text("The device's user name at the broker: lower-case letters, digits and -"),
  topics: Type.Optional(
    Type.Array(text("A topic filter", 128), {
      description: "The topics of a third-party device, such as tele/plug/#, stat/plug/#, cmnd/plug/#",
    }),
  ),
  password: Type.Optional(text("At least 12 characters; without it, one is generated", 512)),
});

export const Access = Type.Object({
  users: Type.Array(Type.Object({ name: Type.String(), role: Role, sites, tags, createdMs, shownTo })),
  tokens: Type.Array(
    Type.Object({
      id: Type.String(),
      name: Type.String(),
      role: Role,
      sites,
      tags,
      dashboard,
      createdMs,
      shownTo,
      expiresMs: Type.Optional(TimeMs("When it expires")),
    }),
  ),
  devices: Type.Array(
    Type.Object({ id: Type.String(), topics: Type.Array(Type.String()), createdMs, shownTo }),
  ),
  configured: Type.Optional(
    Type.Array(Type.Object({ name: Type.String(), role: Role, sites }), {
      description: "At a fleet server: the users in fleet.yaml",
    }),
  ),
  suspended: Type.Optional(
    Type.String({ description: "After a restore: why the restored users and tokens do not work" }),
  ),
});

export const Changed = Type.Object({
  secret: Type.Optional(
    Type.String({ description: "The new token or password, which cannot be read again" }),
  ),
  unconfirmed: Type.Array(Type.String(), { description: "Nodes that may not have the change yet" }),
  warnings: Type.Optional(
    Type.Array(Type.String(), {
      description: "What may be wrong with the saved rule, or what a revoked user can still use",
    }),
  ),
});

const List = Type.Object({ schema: AnyObject, entries: Type.Array(AnyObject) });
export const AlertLists = Type.Object({
  rules: List,
  receivers: List,
  maintenance: List,
  computed: List,
  variables: List,
  automations: List,
  outputs: List,
  interlocks: List,
});
export const AlertEdit = fields({
  list: oneOf([
    "rules",
    "receivers",
    "maintenance",
    "computed",
    "variables",
    "automations",
    "outputs",
    "interlocks",
  ]),
  replaces: Type.Optional(text("Name of the entry to replace or remove; leave it out to add one")),
  before: Type.Optional(
    Type.Unsafe<Readonly<Record<string, unknown>>>({
      type: "object",
      description: "That entry as you have read it; the change is refused if it has changed since",
    }),
  ),
  entry: Type.Optional(AnyObject),
  isConfirmed: IsConfirmed,
});

export const NewFamily = fields({ family: oneOf(FAMILIES) });
export const NewSensor = fields(PlainSensor.properties);
const RefusedClient = Type.Object({
  address: Type.String(),
  port: Count,
  name: Type.String({ description: "User name, or empty if no user or device has it" }),
  clientId: Type.String(),
  reason: Type.String({ description: "Stable code, such as tls-expected or wrong-password" }),
  cause: Type.String(),
  advice: Type.String(),
  count: Count,
  lastMs: Type.Number(),
});
export type RefusedClient = Static<typeof RefusedClient>;

export const Discovery = Type.Object({
  broker: Type.Optional(
    Type.Object(
      { host: Type.String(), port: Count, hasTls: Type.Boolean() },
      { description: "Absent with an external broker, where no devices are searched" },
    ),
  ),
  listeners: Type.Array(
    Type.Object({
      host: Type.String(),
      port: Count,
      protocol: oneOf(["mqtt", "http"] as const),
      hasTls: Type.Boolean(),
      allow: Type.Array(oneOf(LOGIN_KINDS)),
    }),
    { description: "Further ports of the embedded broker" },
  ),
  refused: Type.Array(RefusedClient, {
    description: "Clients that this node's broker turned away, the most recent first",
  }),
  families: Type.Array(
    Type.Object({ family: oneOf(FAMILIES), isRead: Type.Boolean(), unread: Type.Array(Type.String()) }),
  ),
});

export const NewSite = fields({
  name: Type.Optional(
    Type.String({
      pattern: "^[a-z0-9][a-z0-9-]{0,30}$",
      description: "Name of this node (default: the machine's name)",
    }),
  ),
  host: Type.Optional(
    Type.String({
      pattern: "^[\\w.:-]{1,253}$",
      description: "Address at which other nodes reach this one (default: the machine's own)",
    }),
  ),
  port: Type.Optional(
    Type.Integer({ minimum: 1, maximum: 65_535, description: "Port for the other nodes (default: 7300)" }),
  ),
});
export const Invitation = Type.Object({
  command: Type.String({ description: "The command to run on the new node within a day" }),
});

export type Access = AsJson<Static<typeof Access>>;
export type Changed = AsJson<Static<typeof Changed>>;
export type AlertLists = Static<typeof AlertLists>;
export type AlertEdit = Static<typeof AlertEdit>;
export type Discovery = Static<typeof Discovery>;

export interface AccountService {
  access(): Access;
  addUser(user: Static<typeof NewUser> & SiteLimit, caller: Principal): Promise<Changed>;
  changeUser(
    name: string,
    change: Static<typeof UserChange> & SiteLimit,
    caller: Principal,
  ): Promise<Changed>;
  addToken(token: Static<typeof NewToken> & SiteLimit, caller: Principal): Promise<Changed>;
  revoke(kind: "user" | "token" | "device", id: string): Promise<Changed>;
}

export interface AccessService extends AccountService {
  addDevice(device: Static<typeof NewDevice>, caller: Principal): Promise<Changed>;
}

export interface ListService {
  alertLists(): AlertLists;
  editAlerts(edit: AlertEdit, who: string): Promise<Changed>;
  addFamily(family: Family, who: string): Promise<Changed>;
  addSensor(sensor: Static<typeof PlainSensor>, who: string): Promise<Changed>;
}

export interface AdminService extends AccessService, ListService {
  discovery(): Promise<Discovery>;
  backup(): Promise<{ readonly bytes: number; readonly content: AsyncIterable<Uint8Array> }>;
  createSite(node: Static<typeof NewSite>): Promise<void>;
  invite(): Promise<string>;
}
