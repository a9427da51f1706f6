/** The section `alerts` of tardigrade.yaml, and what one of its keys means for another. */
import { type Static, Type } from "typebox";
import { ERRORS, type ErrorCode, SEVERITIES, type Severity } from "../../protocols/table.ts";
import { KINDS } from "../gateway/features/alerts/kinds.ts";
import { DEFAULT_SETTINGS } from "../gateway/features/alerts/settings.ts";
import { dotted, type Path } from "../io/yaml-tree.ts";
import { RECEIVER_TYPES } from "../observe/receivers.ts";
import { closed, ENVIRONMENT_NAME, FAR, oneOf, section, text, whole } from "./config-schema-parts.ts";

const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };
const ADDRESS = { pattern: "^[^\\s@<>,;]+@[^\\s@<>,;]+$" };
const WEEK_SECONDS = 604_800;
const number = (description: string, bounds: object = {}) =>
  Type.Optional(Type.Number({ ...FAR, ...bounds, description }));
const severity = (description: string, value: Severity) => oneOf(SEVERITIES, { description, default: value });
const variable = (what: string) =>
  Type.Optional(text(`Environment variable with the ${what}`, { pattern: ENVIRONMENT_NAME }));

const WHICH = {
  device: Type.Optional(text("Only this device", NAME)),
  tag: Type.Optional(text("Only devices with this tag", NAME)),
  place: Type.Optional(text("Only devices at this place")),
};

const Threshold = Type.Object(
  {
    code: Type.Optional(
      oneOf(Object.keys(ERRORS) as ErrorCode[], { description: "Error code it counts; any when absent" }),
    ),
    severity: Type.Optional(
      oneOf(SEVERITIES as readonly Severity[], { description: "Severity it counts; any when absent" }),
    ),
    perMinute: whole("Raised at so many in a minute", { minimum: 1, maximum: 1_000_000 }),
  },
  closed,
);

const Rule = Type.Object(
  {
    name: text("Shown in its alerts", NAME),
    metric: text("Whose readings it judges"),
    ...WHICH,
    above: number("Alert above this value"),
    below: number("Alert below it"),
    risesPerMinute: number("Alert when it rises faster", { minimum: 0 }),
    fallsPerMinute: number("Alert when it falls faster", { minimum: 0 }),
    staleSeconds: Type.Optional(
      whole("Alert when the last reading is older", { minimum: 1, maximum: WEEK_SECONDS }),
    ),
    forSeconds: whole("A bound must be passed for so long", {
      minimum: 0,
      maximum: WEEK_SECONDS,
      default: 60,
    }),
    objective: number("Percent of the time that the bounds are to hold; alerts by burn rate instead", {
      minimum: 95,
      maximum: 99.999,
    }),
    severity: severity("Severity of its alerts", "error"),
    advice: Type.Optional(text("What whoever is woken should do")),
  },
  closed,
);

const Ignored = Type.Object(
  {
    code: Type.Optional(oneOf(Object.keys({ ...ERRORS, ...KINDS }), { description: "Only this code" })),
    ...WHICH,
  },
  closed,
);

const Receiver = Type.Object(
  {
    name: text("Shown in the history of alerts", NAME),
    type: oneOf(RECEIVER_TYPES, { description: "How it is told" }),
    url: Type.Optional(
      text(
        "https://example.com/hook, https://ntfy.sh/TOPIC, http://alertmanager:9093, smtp://host:587 or smtps://host",
      ),
    ),
    from: Type.Optional(text("Sender of e-mail, such as gateway@example.com", ADDRESS)),
    to: Type.Optional(
      Type.Array(text("An address such as me@example.com", ADDRESS), {
        minItems: 1,
        maxItems: 32,
        description: "Who gets the e-mail",
      }),
    ),
    topic: Type.Optional(
      text("At the devices' broker; tardi/SITE/bridge/notifications without", {
        pattern: "^(?!tardi/)(?!\\$)[^#+\\s]{1,128}$",
      }),
    ),
    username: Type.Optional(text("Shown to the server")),
    password: Type.Optional(text("Its password; better passwordEnv")),
    passwordEnv: variable("password"),
    token: Type.Optional(text("Bearer token; better tokenEnv", { pattern: "^[!-~]+$" })),
    tokenEnv: variable("token"),
    severity: severity("The least that it gets", "warning"),
    afterMinutes: whole("Escalation: it gets what nobody has acknowledged for so long", {
      minimum: 0,
      maximum: 10_080,
      default: 0,
    }),
    ...WHICH,
  },
  closed,
);

export const Alerts = section(
  {
    receivers: Type.Array(Receiver, { maxItems: 16, default: [], description: "Who is told" }),
    rules: Type.Array(Rule, { maxItems: 200, default: [], description: "Bounds for readings" }),
    ignore: Type.Array(Ignored, { maxItems: 200, default: [], description: "What is never an alert" }),
    silentSeconds: whole("No shorter silence of a device is an alert", {
      minimum: 1,
      maximum: WEEK_SECONDS,
      default: DEFAULT_SETTINGS.silentSeconds,
    }),
    waitSeconds: whole("An alert is sent when it has lasted so long", {
      minimum: 0,
      maximum: 3600,
      default: DEFAULT_SETTINGS.waitSeconds,
    }),
    thresholds: Type.Array(Threshold, {
      maxItems: 100,
      default: [],
      description: "Rates of errors; the first that matches counts, and the built-in ones come after these",
    }),
  },
  "What is an alert, and who is told",
);

export function checkAlerts(alerts: Static<typeof Alerts>, add: (path: Path, message: string) => void): void {
  const check = <T extends object>(
    list: string,
    entries: readonly T[],
    problemOf: (entry: T) => string | undefined,
  ): void => {
    const names = entries.map((entry) => ("name" in entry ? entry.name : entry));
    for (const [index, entry] of entries.entries()) {
      const problem =
        names.indexOf(names[index]) < index ? "has the name of another; give each its own" : problemOf(entry);
      if (problem !== undefined)
        add(["alerts", list, index], `${dotted(["alerts", list, index])} ${problem}`);
    }
  };
  check("thresholds", alerts.thresholds, (one) =>
    (one.code ?? one.severity) ? undefined : "needs a code, a severity or both",
  );
  check("ignore", alerts.ignore, (one) =>
    Object.keys(one).length > 0 ? undefined : "needs a code, device, tag or place",
  );
  check("rules", alerts.rules, ruleProblem);
  check("receivers", alerts.receivers, receiverProblem);
}

function ruleProblem({
  above,
  below,
  risesPerMinute,
  fallsPerMinute,
  staleSeconds,
  objective,
}: Static<typeof Rule>): string | undefined {
  const bound = above ?? below ?? risesPerMinute ?? fallsPerMinute;
  if ((bound ?? staleSeconds) === undefined)
    return "needs above, below, risesPerMinute, fallsPerMinute or staleSeconds";
  if (bound === undefined && objective !== undefined) return "has an objective, and no bound that is to hold";
  if (above !== undefined && below !== undefined && above < below)
    return `would always alert: every value is above ${above} or below ${below}; exchange them`;
  return undefined;
}

function receiverProblem(receiver: Static<typeof Receiver>): string | undefined {
  const { type, url = "", from, to, username, password, passwordEnv } = receiver;
  const foreign =
    type === "mqtt"
      ? ["url", "from", "to", "username", "token"]
      : type === "email"
        ? ["topic", "token"]
        : ["topic", "from", "to"];
  const stray = foreign.find((key) => key in receiver);
  if (stray !== undefined) return `is of type ${type}, which has no ${stray}`;
  if ((username === undefined) !== ((password ?? passwordEnv) === undefined))
    return "needs username and password, or neither";
  if (type === "mqtt") return undefined;
  const [parsed, scheme] = [URL.parse(url), type === "email" ? "smtp" : "http"];
  if (!parsed?.hostname || ![`${scheme}:`, `${scheme}s:`].includes(parsed.protocol))
    return `needs a url that begins with ${scheme}:// or ${scheme}s://`;
  if (parsed.username !== "") return "has a user in its url; give username and passwordEnv instead";
  if (type === "email" && (from === undefined || to === undefined)) return "needs from and to";
  return type === "ntfy" && parsed.pathname === "/"
    ? "needs the topic in its url: https://ntfy.sh/TOPIC"
    : undefined;
}
