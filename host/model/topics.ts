/**
 * The topics on which people and programs watch a site. The AsyncAPI description and the reference are made from
 * these rows. A retained topic has a present state, and any other has the events of the event stream.
 */
import { type TSchema, Type } from "typebox";
import { Count, oneOf, TimeMs } from "./operations/schema-parts.ts";
import { Alert } from "./schemas/alerts.ts";
import { CrashReport } from "./schemas/crashes.ts";
import { AsleepUntil, Waiting } from "./schemas/devices.ts";
import { EVENTS } from "./schemas/events.ts";
import { Health, Info } from "./schemas/health.ts";
import { Rollout } from "./schemas/rollouts.ts";
import { Shadow, Values } from "./schemas/shadows.ts";
import { EVENT_TOPICS, LISTED_CRASHES_MAX } from "./service/event-topics.ts";

export interface Topic {
  /** Its name in AsyncAPI. Generated clients use it, so it must never change. */
  readonly id: string;
  /** It follows `tardi/{site}/`. */
  readonly path: string;
  /** One sentence without a full stop. */
  readonly summary: string;
  /** A string is sent as it is, and anything else as JSON. */
  readonly payload: TSchema;
  readonly isRetained: boolean;
}

const state = oneOf(["online", "offline", "unknown"]);
const FIRMWARE = { board: Type.String(), app: Type.String(), version: Type.String() };

const DeviceState = Type.Object(
  {
    state,
    stopped: Type.Optional(Type.String({ description: "The error for which the board has stopped its app" })),
    ...FIRMWARE,
    metrics: Type.Record(
      Type.String(),
      Type.Object({ value: Type.Number(), timeMs: TimeMs("When it was measured"), unit: Type.String() }),
    ),
    desired: Values,
    reported: Values,
    overruled: Shadow.properties.overruled,
    conflicts: Shadow.properties.conflicts,
    desiredVersion: Count,
    reportedVersion: Count,
    boot: Count,
    seq: Count,
    lastSeen: TimeMs("When its last message arrived"),
    asleepUntil: AsleepUntil,
    waiting: Waiting,
  },
  { title: "DeviceState" },
);

const ListedDevice = Type.Object({ id: Type.String(), state, ...FIRMWARE }, { title: "ListedDevice" });

function retained(id: string, path: string, payload: TSchema, summary: string): Topic {
  return { id, path, payload, summary, isRetained: true };
}

function events(id: string, type: keyof typeof EVENT_TOPICS, summary: string): Topic {
  return { id, path: EVENT_TOPICS[type], payload: EVENTS[type], summary, isRetained: false };
}

export const TOPICS: readonly Topic[] = [
  retained(
    "deviceState",
    "{device}",
    DeviceState,
    "A device's latest readings and its shadow, at most four times a second; empty when the device is removed",
  ),
  retained("availability", "{device}/availability", state, "Whether a device is connected"),
  events("appEvent", "event", "An event that a device or its app has sent"),
  events("restart", "restart", "A boot of a board or a crash of its app, about ten seconds after it arrived"),
  events("healthChange", "health", "A device's health has changed, and the reasons name its failed checks"),
  retained("gatewayState", "bridge/state", oneOf(["online", "offline"]), "Whether the site has a gateway"),
  retained("info", "bridge/info", Info, "The gateway's version, and its totals when it connected"),
  retained("health", "bridge/health", Health, "The gateway's health checks, every ten seconds"),
  retained(
    "devices",
    "bridge/devices",
    Type.Array(ListedDevice),
    "All devices; a change appears within a second, or with 5,000 devices within ten",
  ),
  retained(
    "alerts",
    "bridge/alerts",
    Type.Array(Alert),
    "The open alerts; a new alert, state or severity appears at once, and other changes within ten seconds",
  ),
  retained(
    "alertsOfTag",
    "bridge/alerts/{tag}",
    Type.Array(Alert),
    "The open alerts as a log-in sees them that is limited to this tag, for each tag that has such a log-in",
  ),
  events("alertChange", "alert", "An alert has begun, changed or ended"),
  retained(
    "crashes",
    "bridge/crashes",
    CrashReport,
    `The health of releases and the latest ${LISTED_CRASHES_MAX} distinct crashes, a minute after a boot or a crash at the latest, and otherwise every 15 minutes`,
  ),
  retained(
    "rollouts",
    "bridge/rollouts",
    Type.Array(Rollout),
    "The rollouts, newest first, once there is one",
  ),
  events(
    "rolloutChange",
    "rollout",
    "A rollout has begun or progressed; a step that lasts less than ten seconds may be skipped",
  ),
];
