/** The section `alerts` of tardigrade.yaml, and what one of its keys means for another. */
import { type Static, Type } from "typebox";
import { ERRORS, type ErrorCode, SEVERITIES, type Severity } from "../../../protocols/table.ts";
import { isTimeZone, WEEKDAYS } from "../../core/time-zone.ts";
import { CLIENT_TLS_KEYS } from "../../io/mqtt/login-config.ts";
import { dotted, type Path } from "../../io/yaml/path.ts";
import {
  closed,
  ENVIRONMENT_NAME,
  FAR,
  LABEL,
  oneOf,
  secret,
  section,
  TIME_OF_DAY,
  text,
  whole,
} from "../../io/yaml/schema-parts.ts";
import { KINDS } from "../../model/alerts/kinds.ts";
import { SAFETY_CODES } from "../../model/alerts/match.ts";
import { receiverProblem } from "../../model/alerts/receiver-config.ts";
import {
  DEFAULT_SETTINGS,
  EVENT_HOLD_SECONDS,
  HEARTBEAT_SECONDS,
  REPEAT_MINUTES,
} from "../../model/alerts/settings.ts";
import { NOTICE_ENDS, RECEIVER_TYPES } from "../../model/service/alerts.ts";
import { MaxAgeSeconds } from "../control/expressions/config.ts";
import { expressionProblem } from "../control/expressions/expression.ts";
import { expressionProblemsOf } from "./rules/rule-expressions.ts";

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };
const ADDRESS = { pattern: "^[^\\s@<>,;]+@[^\\s@<>,;]+$" };
const WEEK_SECONDS = 604_800;
const FOR_SECONDS = 60;
const number = (description: string, bounds: object = {}) =>
  Type.Optional(Type.Number({ ...FAR, ...bounds, description }));
const severity = (description: string, value: Severity) => oneOf(SEVERITIES, { description, default: value });
const variable = (what: string) =>
  Type.Optional(
    text(`Name of an environment variable that holds the ${what}`, { pattern: ENVIRONMENT_NAME }),
  );

const seconds = (description: string) =>
  Type.Optional(whole(description, { minimum: 1, maximum: WEEK_SECONDS }));
const scalar = (description: string) =>
  Type.Optional(Type.Union([Type.Boolean(), Type.Number(), Type.String()], { description }));

const WHICH = {
  device: Type.Optional(text("Only this device", NAME)),
  tag: Type.Optional(text("Only devices with this tag", NAME)),
  place: Type.Optional(text("Only devices at this place")),
};

const Threshold = Type.Object(
  {
    code: Type.Optional(
      oneOf(Object.keys(ERRORS) as ErrorCode[], { description: "Error code to count (default: all codes)" }),
    ),
    severity: Type.Optional(
      oneOf(SEVERITIES as readonly Severity[], {
        description: "Severity to count (default: all severities)",
      }),
    ),
    perMinute: whole("Number of errors per minute that raises the alert", { minimum: 1, maximum: 1_000_000 }),
  },
  closed,
);

const Rule = Type.Object(
  {
    name: text("Name of the rule, shown in its alerts", { pattern: LABEL }),
    metric: Type.Optional(
      text("Metric that the rule checks; a rule needs a metric, a state, an event or when"),
    ),
    state: Type.Optional(text("Reported state that the rule checks")),
    event: Type.Optional(text("Event that the rule counts")),
    when: Type.Optional(
      text("Expression that raises the alert while it is true, such as temperature > 8 && !door"),
    ),
    unless: Type.Optional(text("Expression that suspends the rule while it is true, such as defrosting")),
    maxAgeSeconds: MaxAgeSeconds,
    ...WHICH,
    above: number("Alert when the value is above this number; true counts as 1, and false as 0"),
    below: number("Alert when the value is below this number"),
    equals: scalar("Alert when the state or the event has this value"),
    notEquals: scalar("Alert when the state or the event has any other value than this"),
    count: Type.Optional(
      whole("Number of events within withinSeconds that raises the alert (default: 1)", {
        minimum: 1,
        maximum: 1000,
      }),
    ),
    withinSeconds: seconds("Seconds within which the events are counted"),
    holdSeconds: seconds(
      `Seconds after the last event at which the alert ends (default: ${EVENT_HOLD_SECONDS}, and for a critical rule the longest afterMinutes of a receiver more)`,
    ),
    risesPerMinute: number("Alert when the reading rises by more than this per minute", { minimum: 0 }),
    fallsPerMinute: number("Alert when the reading falls by more than this per minute", { minimum: 0 }),
    staleSeconds: seconds("Alert when the last reading is older than this many seconds"),
    forSeconds: whole(
      "Seconds for which a reading or a state must break the rule before the alert is raised",
      {
        minimum: 0,
        maximum: WEEK_SECONDS,
        default: FOR_SECONDS,
      },
    ),
    objective: number(
      "Percentage of the time for which the reading should be within its limits. If set, the rule alerts " +
        "on the burn rate instead of on each violation",
      {
        minimum: 95,
        maximum: 99.999,
      },
    ),
    severity: severity("Severity of the rule's alerts", "error"),
    advice: Type.Optional(
      text("Instructions for the person who receives the alert; may contain {{ expressions }}"),
    ),
  },
  closed,
);

export const Ignored = Type.Object(
  {
    code: Type.Optional(
      oneOf(Object.keys({ ...ERRORS, ...KINDS }), { description: "Only alerts with this code" }),
    ),
    ...WHICH,
  },
  closed,
);

const IgnoredUnless = Type.Object(
  {
    ...Ignored.properties,
    unless: Type.Optional(
      text('Expression that is true while the device needs its alerts, such as mode != "off"'),
    ),
  },
  closed,
);

const Window = Type.Object(
  {
    name: text("Name of the window, shown in the alerts that it silences", { pattern: LABEL }),
    days: Type.Optional(
      Type.Array(oneOf(WEEKDAYS, { description: "A day of the week" }), {
        minItems: 1,
        maxItems: 7,
        description: "Days on which the window begins (default: every day)",
      }),
    ),
    from: text("Local time at which the window begins, such as 22:00", { pattern: TIME_OF_DAY }),
    to: text("Local time at which it ends; a time that is not after from is on the next day", {
      pattern: TIME_OF_DAY,
    }),
    timeZone: Type.Optional(text("IANA time zone of those times (default: the site's timeZone)")),
    ...Ignored.properties,
  },
  closed,
);

const Receiver = Type.Object(
  {
    name: text("Name of the receiver, shown in the alert history", NAME),
    type: oneOf(RECEIVER_TYPES, { description: "How notifications are delivered" }),
    url: Type.Optional(
      text(
        "Where to send notifications, such as https://example.com/hook, https://ntfy.sh/TOPIC, " +
          "http://alertmanager:9093, smtp://host:587 or smtps://host",
        { secret: "path" },
      ),
    ),
    urlEnv: variable("URL of a webhook or an ntfy topic, which is often a secret"),
    tls: Type.Optional(
      Type.Object(
        { ca: CLIENT_TLS_KEYS.ca, serverName: CLIENT_TLS_KEYS.serverName },
        { ...closed, description: "How to check the certificate of a server with its own authority" },
      ),
    ),
    chat: Type.Optional(
      Type.Union([Type.Integer(), Type.String()], {
        description: "Id of the Telegram chat, or @NAME of a channel",
      }),
    ),
    template: Type.Optional(
      Type.Union([Type.String(), Type.Record(Type.String(), Type.Unknown()), Type.Array(Type.Unknown())], {
        description:
          "Body of a webhook: a Jinja template, or a structure that is sent as JSON and whose strings are templates",
      }),
    ),
    headers: Type.Optional(
      Type.Record(Type.String(), Type.String({ secret: "value" }), {
        description: "Further headers of a webhook; their values are templates",
      }),
    ),
    from: Type.Optional(text("Sender address of the e-mail, such as gateway@example.com", ADDRESS)),
    to: Type.Optional(
      Type.Array(text("An address such as me@example.com", ADDRESS), {
        minItems: 1,
        maxItems: 32,
        description: "Recipients of the e-mail",
      }),
    ),
    topic: Type.Optional(
      text("MQTT topic on the devices' broker (default: tardi/SITE/bridge/notifications)", {
        pattern: "^(?!tardi/)(?!\\$)[^#+\\s]{1,128}$",
      }),
    ),
    username: Type.Optional(text("User name for logging in to the server")),
    password: Type.Optional(secret("Password for the server; prefer passwordEnv")),
    passwordEnv: variable("password"),
    token: Type.Optional(
      secret("Bearer token, or the token of a Telegram bot; prefer tokenEnv", { pattern: "^[!-~]+$" }),
    ),
    tokenEnv: variable("token"),
    severity: severity("Lowest severity that this receiver is notified of", "warning"),
    afterMinutes: whole(
      "For escalation: notify this receiver only of alerts that nobody has acknowledged for this many minutes",
      {
        minimum: 0,
        maximum: 10_080,
        default: 0,
      },
    ),
    repeatMinutes: Type.Optional(
      whole(
        `Minutes after which a critical alert is sent again, or 0 for never (default: ${REPEAT_MINUTES} for ntfy, chats and mail, otherwise 0); above 0, the receiver counts as read by people, and gets no alert that another one lists`,
        { minimum: 0, maximum: 10_080 },
      ),
    ),
    onlyNamed: Type.Optional(
      Type.Boolean({
        description: "The receiver gets only the notices and reports that name it, and no alert or test",
      }),
    ),
    noticeEnds: Type.Optional(
      oneOf(NOTICE_ENDS, {
        description:
          "Notices whose end this receiver gets (default: keyed for ntfy, none for chats, mail and a template that does not read status, otherwise all)",
      }),
    ),
    ...WHICH,
  },
  closed,
);

export const Alerts = section(
  {
    receivers: Type.Array(Receiver, {
      maxItems: 16,
      default: [],
      description: "Where alert notifications are sent",
    }),
    rules: Type.Array(Rule, {
      maxItems: 200,
      default: [],
      description: "Rules that raise an alert about a reading, a state or an event",
    }),
    ignore: Type.Array(IgnoredUnless, {
      maxItems: 200,
      default: [],
      description: "Alerts that are not raised",
    }),
    maintenance: Type.Optional(
      Type.Array(Window, {
        maxItems: 50,
        description: "Recurring windows in which no notifications are sent",
      }),
    ),
    silentSeconds: whole("Minimum number of seconds that a device must be silent before an alert is raised", {
      minimum: 1,
      maximum: WEEK_SECONDS,
      default: DEFAULT_SETTINGS.silentSeconds,
    }),
    waitSeconds: whole("Seconds that an alert must last before a notification is sent", {
      minimum: 0,
      maximum: 3600,
      default: DEFAULT_SETTINGS.waitSeconds,
    }),
    acknowledgeMinutes: whole("Minutes for which an acknowledgement of a critical alert lasts", {
      minimum: 1,
      maximum: 525_600,
      default: DEFAULT_SETTINGS.acknowledgeMinutes,
    }),
    batteryLowPercent: whole("Battery level, in percent, at or below which BATTERY_LOW is raised", {
      minimum: 0,
      maximum: 80,
      default: DEFAULT_SETTINGS.batteryLowPercent,
    }),
    thresholds: Type.Array(Threshold, {
      maxItems: 100,
      default: [],
      description:
        "Error rates that raise an alert. The first matching entry applies, and the built-in entries come after yours",
    }),
  },
  "Alert rules and receivers",
);

export const Heartbeat = Type.Object(
  {
    url: Type.Optional(text("URL that a watchdog expects requests on", { secret: "path" })),
    urlEnv: variable("URL"),
    everySeconds: Type.Optional(
      whole(`Seconds between two requests (default: ${HEARTBEAT_SECONDS})`, { minimum: 1, maximum: 86_400 }),
    ),
  },
  { ...closed, description: "An outside watchdog, such as healthchecks.io or Uptime Kuma" },
);

export function checkHeartbeat(
  heartbeat: Static<typeof Heartbeat> | undefined,
  add: (path: Path, message: string) => void,
): void {
  if (heartbeat && !/^https?:$/.test(URL.parse(heartbeat.url ?? "")?.protocol ?? ""))
    add(["heartbeat"], "heartbeat needs a url that begins with http:// or https://");
}

export function checkAlerts(alerts: Static<typeof Alerts>, add: (path: Path, message: string) => void): void {
  const check = <T extends object>(
    list: string,
    entries: readonly T[],
    problemOf: (entry: T) => string | undefined,
  ): void => {
    const names = entries.map((entry) => ("name" in entry ? entry.name : entry));
    for (const [index, entry] of entries.entries()) {
      const problem =
        names.indexOf(names[index]) < index
          ? "has the same name as another entry; names must be unique"
          : problemOf(entry);
      if (problem !== undefined)
        add(["alerts", list, index], `${dotted(["alerts", list, index])} ${problem}`);
    }
  };
  check("thresholds", alerts.thresholds, (one) =>
    (one.code ?? one.severity) ? undefined : "needs a code, a severity or both",
  );
  check("ignore", alerts.ignore, ignoreProblem);
  check("maintenance", alerts.maintenance ?? [], ({ timeZone }) =>
    timeZone === undefined || isTimeZone(timeZone)
      ? undefined
      : "needs a timeZone such as Europe/Berlin or UTC",
  );
  check("rules", alerts.rules, ruleProblem);
  for (const [index, rule] of alerts.rules.entries())
    for (const [key, problem] of expressionProblemsOf(rule))
      add(["alerts", "rules", index, key], `${dotted(["alerts", "rules", index, key])} ${problem}`);
  check("receivers", alerts.receivers, receiverProblem);
}

function ignoreProblem({ unless, ...match }: Static<typeof IgnoredUnless>): string | undefined {
  if (Object.keys(match).length === 0) return "needs a code, device, tag or place";
  if (unless === undefined) return undefined;
  if (SAFETY_CODES.test(match.code ?? ""))
    return `cannot have unless, because an idle device still raises ${match.code}; remove unless to ignore it always`;
  const problem = expressionProblem(unless, "truth", true);
  return problem && `has an unless that ${problem}`;
}

/** The keys that a rule cannot have, by what it checks. */
const FOREIGN_KEYS = {
  metric: ["equals", "notEquals", "count", "withinSeconds", "holdSeconds"],
  state: [
    "risesPerMinute",
    "fallsPerMinute",
    "staleSeconds",
    "objective",
    "count",
    "withinSeconds",
    "holdSeconds",
  ],
  event: ["risesPerMinute", "fallsPerMinute", "staleSeconds", "objective"],
} as const;

function ruleProblem(rule: Static<typeof Rule>): string | undefined {
  if (rule.when !== undefined) return undefined;
  const { above, below, equals, notEquals, count = 1, withinSeconds, forSeconds } = rule;
  const [subject, second] = (["metric", "state", "event"] as const).filter((key) => key in rule);
  if (subject === undefined || second !== undefined) return "needs exactly one of metric, state and event";
  // The built-in alerts on states have ids that begin with "state of".
  if (rule.name.startsWith("of ")) return 'cannot have a name that begins with the word "of"';
  const stray = FOREIGN_KEYS[subject].find((key) => key in rule);
  if (stray !== undefined) {
    const fitting = Object.entries(FOREIGN_KEYS).filter(([, keys]) => !keys.some((key) => key === stray));
    return `has ${stray}, which a rule takes only with ${fitting.map(([key]) => key).join(" or ")}`;
  }
  if (above !== undefined && below !== undefined && above < below)
    return `would always alert: every value is above ${above} or below ${below}; swap the two limits`;
  const comparisons = [equals, notEquals, above ?? below].filter((one) => one !== undefined).length;
  if (comparisons > 1) return "can have only one of equals, notEquals, and the limits above and below";
  if (subject === "metric") return metricRuleProblem(rule);
  if (subject === "state") return comparisons === 0 ? "needs equals, notEquals, above or below" : undefined;
  if (forSeconds !== 0 && forSeconds !== FOR_SECONDS)
    return "has forSeconds, but an event does not last; use count and withinSeconds";
  return count > 1 === (withinSeconds === undefined)
    ? "needs both withinSeconds and a count above 1, or neither"
    : undefined;
}

function metricRuleProblem(rule: Static<typeof Rule>): string | undefined {
  const bound = rule.above ?? rule.below ?? rule.risesPerMinute ?? rule.fallsPerMinute;
  if ((bound ?? rule.staleSeconds) === undefined)
    return "needs above, below, risesPerMinute, fallsPerMinute or staleSeconds";
  return bound === undefined && rule.objective !== undefined
    ? "has an objective, but no limit for it to apply to"
    : undefined;
}
