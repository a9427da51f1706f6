/** The sections `computed` and `automations` of tardigrade.yaml. */
import { Type } from "typebox";
import { SEVERITIES } from "../../../../protocols/table.ts";
import { WEEKDAYS } from "../../../core/time-zone.ts";
import { closed, FAR, LABEL, oneOf, text, whole } from "../../../io/yaml/schema-parts.ts";
import { DEFAULTS } from "../../../model/service/automations.ts";
import { MaxAgeSeconds } from "../expressions/config.ts";

export const NAME = { pattern: "^[a-z0-9][a-z0-9-]{0,30}$" };
const LETTER = "A-Za-z0-9\\u00c0-\\u1fff\\u3040-\\ud7a3";
/** An automation's name is part of keys, URLs and the ids of alerts, so it has no punctuation. */
export const AUTOMATION_NAME = { pattern: `^[${LETTER}](?:[${LETTER} -]{0,29}[${LETTER}-])?$` };
export const DEVICE = { pattern: "^(?!bridge$)[a-z0-9][a-z0-9-]{0,30}$" };
export const VALUE_NAME = { pattern: "^[a-z][a-zA-Z0-9_-]{0,23}$" };
export const DAY_SECONDS = 86_400;
export const WEEK_SECONDS = 604_800;
export const ENTRIES_MAX = 1000;

export const optionalText = (...given: Parameters<typeof text>) => Type.Optional(text(...given));
export const count = (description: string, minimum: number, maximum: number) =>
  Type.Optional(whole(description, { minimum, maximum }));
export const choice = <const T extends string>(values: readonly T[], description: string) =>
  Type.Optional(oneOf(values, { description }));
export const scalar = (description: string) =>
  Type.Union([Type.Boolean(), Type.Number(), Type.String()], { description });
const values = (description: string) =>
  Type.Optional(Type.Record(Type.String(), scalar("A value, or {{ an expression }}"), { description }));
const flag = (description: string) => Type.Optional(Type.Boolean({ description }));
const seconds = (what: string) =>
  Type.Optional(
    Type.Union([Type.Number(), Type.String()], {
      description: `${what}, in seconds, as a duration such as 5m, or as an expression`,
    }),
  );
const oneOrMore = (description: string) =>
  Type.Optional(
    Type.Union([...scalar("").anyOf, Type.Array(scalar("A value"), { minItems: 1, maxItems: 32 })], {
      description,
    }),
  );
const devices = (what: string) =>
  Type.Optional(
    Type.Union(
      [
        text("A device", DEVICE),
        Type.Array(text("A device", DEVICE), { minItems: 1, maxItems: 64, uniqueItems: true }),
      ],
      { description: `${what}, or a list of them (default: the automation's device)` },
    ),
  );
export const Unit = optionalText("Unit in UCUM notation, such as Cel or kW.h", { pattern: "^[!-~]{1,32}$" });

export const WHICH = {
  device: optionalText("Device whose values the bare names in expressions are", DEVICE),
  tag: optionalText("Apply the entry to each device with this tag", NAME),
  place: optionalText("Apply the entry to each device at this place"),
};

const Computed = Type.Object(
  {
    name: text("Name of the entry, and by default of its metric", NAME),
    formula: text("Expression that gives the value, such as dewPoint(temperature, humidity)"),
    ...WHICH,
    virtualDevice: optionalText(
      `Device that is created for a value without device, tag and place (default: ${DEFAULTS.virtualDevice})`,
      DEVICE,
    ),
    metric: optionalText("Name of the metric, if it is not the entry's name", VALUE_NAME),
    state: optionalText(
      "Store the value as this state of the virtual device, and not as a metric",
      VALUE_NAME,
    ),
    unit: Unit,
    scale: Type.Optional(
      Type.Number({ ...FAR, description: "Factor by which the formula's result is multiplied" }),
    ),
    offset: Type.Optional(Type.Number({ ...FAR, description: "Number that is added after scale" })),
    integrateOver: choice(
      ["hours", "minutes", "seconds"],
      "Add the value up over time; hours turns kW into kWh",
    ),
    everySeconds: count(
      `Store at most one reading in this time (default: ${DEFAULTS.everySeconds} with inputs from several devices)`,
      1,
      3600,
    ),
    maxAgeSeconds: MaxAgeSeconds,
  },
  closed,
);

const Step = Type.Object(
  {
    device: devices("Device that gets the states, the command or the note, or whose run is stopped"),
    set: values("States or variables to set"),
    command: optionalText("Name of a command to send"),
    args: values("Arguments of the command"),
    publish: optionalText("MQTT topic to publish on, outside tardi/", {
      pattern: "^(?!tardi/)(?!\\$)[^#+\\u0000-\\u001f]{1,128}$",
    }),
    payload: Type.Optional(
      Type.Union(
        [...scalar("").anyOf, Type.Array(Type.Unknown()), Type.Record(Type.String(), Type.Unknown())],
        {
          description:
            "Text to publish, or a map or list to publish as JSON; {{ expressions }} are filled in",
        },
      ),
    ),
    retain: flag("Have the broker keep the message for later subscribers"),
    notify: optionalText("Message for the alert receivers, in which {{ expressions }} are filled in"),
    title: optionalText("Title of the message, in which {{ expressions }} are filled in"),
    link: optionalText(
      "URL that the message links to, in which {{ expressions }} are filled in; an unknown value drops it",
    ),
    picture: optionalText("URL of a picture for the message, in which {{ expressions }} are filled in"),
    key: optionalText(
      "Name under which the message or the period stands until a later one replaces it, or a step ends it",
    ),
    receiver: optionalText("The only alert receiver that gets the message"),
    severity: choice(SEVERITIES, "Severity of the message (default: warning)"),
    withdraw: optionalText("Key of the messages to withdraw, whichever automation has sent them"),
    stop: optionalText("Name of an automation whose runs are cancelled, except for their steps with always"),
    note: optionalText("Note to add to the device, in which {{ expressions }} are filled in"),
    startPeriod: optionalText("Name of a period to start, such as a batch; {{ expressions }} are filled in"),
    endPeriod: flag("End the device's period that a step with the same key, or likewise none, has started"),
    waitSeconds: seconds("Time to wait"),
    waitUntil: optionalText("Expression to wait for; needs timeoutSeconds"),
    forSeconds: count(
      "Seconds for which that expression must stay true; a restart begins them again",
      0,
      DAY_SECONDS,
    ),
    timeoutSeconds: seconds("Longest time to wait"),
    onTimeout: choice(["fail", "continue", "stop"], "What the run does at that timeout (default: fail)"),
    onFailure: choice(
      ["fail", "continue"],
      "What the run does if the step fails; continue gives it up after a few seconds (default: fail)",
    ),
    always: flag(
      "Run the step even if it is late, or the run has failed or was cancelled (default: true if it sets back what the run has changed)",
    ),
    if: optionalText("Run the step only if this expression is true"),
    else: flag("Run the step only if the branches just before it were not taken"),
  },
  closed,
);

const TRIGGER = {
  when: optionalText("Start when this expression becomes true, such as water_leak"),
  change: optionalText("Start when this value or expression changes"),
  from: oneOrMore("Start only if the former value is this one, or one of these"),
  to: oneOrMore("Start only if the new value is this one, or one of these"),
  goes: choice(["offline", "online"], "Start when the device goes offline, or comes back"),
  forSeconds: seconds("Time for which the condition or the new value must hold first"),
  event: optionalText("Start when the device sends this event"),
  equals: Type.Optional(scalar("Start only if the event has this value")),
  at: Type.Optional(
    Type.Array(text("A time such as 06:30, sunset - 30m or site.wake"), {
      minItems: 1,
      maxItems: 24,
      description: "Start at these local times, such as 06:30, sunset - 30m or site.wake",
    }),
  ),
  everyMinutes: count("Start at this interval, counted from local midnight", 1, 720),
  days: Type.Optional(
    Type.Array(oneOf(WEEKDAYS, { description: "A day of the week" }), {
      minItems: 1,
      maxItems: 7,
      description: "Days on which the schedule applies (default: every day)",
    }),
  ),
  gateway: choice(["starts"], "Start once after a start or a failover, perhaps before devices have reported"),
};

const Trigger = Type.Object(
  {
    id: optionalText("Name of the trigger, which expressions read as trigger.id", { pattern: LABEL }),
    device: devices("Device that the trigger watches"),
    ...TRIGGER,
  },
  closed,
);

export const Automation = Type.Object(
  {
    name: text("Name of the automation, such as hall-light"),
    ...WHICH,
    ...TRIGGER,
    triggers: Type.Optional(
      Type.Array(Trigger, {
        minItems: 1,
        maxItems: 16,
        description: "Several triggers, each of which starts a run",
      }),
    ),
    onlyIf: optionalText("Expression that must be true at the start"),
    steps: Type.Array(Step, { minItems: 1, maxItems: 32, description: "Steps that run one after the other" }),
    lateSeconds: count(
      `Seconds by which a step may be late before it is given up with an alert (default: ${DEFAULTS.lateSeconds})`,
      10,
      DAY_SECONDS,
    ),
    whileRunning: choice(
      ["skip", "ignore", "restart", "queue"],
      "What a trigger does during a run (default: skip, which raises an alert)",
    ),
    cooldownSeconds: count("Seconds after a run's start in which triggers are ignored", 0, WEEK_SECONDS),
    runsPerHour: count(
      `Most runs in an hour for one device; further ones are skipped (default: ${DEFAULTS.runsPerHour} for each trigger, or ${DEFAULTS.frequentRunsPerHour} with restart, change or variables)`,
      1,
      3600,
    ),
    maxAgeSeconds: MaxAgeSeconds,
    severity: choice(SEVERITIES, "Severity of the alert about a failed or skipped step (default: error)"),
  },
  closed,
);

export const ComputedList = Type.Array(Computed, {
  maxItems: ENTRIES_MAX,
  description: "Metrics and states that the gateway computes from other values",
});
export const AutomationList = Type.Array(Automation, {
  maxItems: ENTRIES_MAX,
  description: "Steps that a condition, an event or a schedule starts",
});
