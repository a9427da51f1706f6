/** The schemas of alerts, silences and error counts. */
import { Type } from "typebox";
import { RECOVERIES } from "../../../protocols/table.ts";
import { Count, closed, oneOf, Severity, ShadowValue, TimeMs } from "../operations/schema-parts.ts";
import {
  ALERT_STATES,
  ALERT_STEPS,
  ALERT_UPDATES,
  COMMENT_CHARS_MAX,
  LISTED_DEVICES_MAX,
  QUIET_WAYS,
  SILENCE_MS_MAX,
} from "../service/alerts.ts";

export const Id = Type.String({ minLength: 1, maxLength: 256 });

const Name = Type.Optional(Id);

const Comment = Type.Optional(Type.String({ maxLength: COMMENT_CHARS_MAX }));

export const SilenceKind = oneOf(["silence", "maintenance"]);

export const SilenceMatch = Type.Object(
  { alert: Name, code: Name, device: Name, tag: Name, place: Name, gateway: Name },
  { ...closed, description: "An alert must match all given fields; {} matches the whole site" },
);

export const Acknowledgement = Type.Object(
  {
    id: Id,
    comment: Comment,
    seen: Type.Optional(
      Type.Object(
        {
          raisedMs: TimeMs("When the alert was raised"),
          devices: Type.Optional(Type.Array(Id, { maxItems: LISTED_DEVICES_MAX })),
          deviceCount: Type.Optional(Count),
        },
        {
          ...closed,
          description:
            "These fields of the alert as you have seen it; no other device is acknowledged (default: as it is now)",
        },
      ),
    ),
    forMs: Type.Optional(
      Type.Number({
        minimum: 1000,
        maximum: SILENCE_MS_MAX,
        description:
          "How long it lasts (default: alerts.acknowledgeMinutes if the alert is critical, otherwise until it ends)",
      }),
    ),
  },
  closed,
);

export const NewSilence = Type.Object(
  {
    kind: Type.Optional(SilenceKind),
    match: SilenceMatch,
    comment: Comment,
    fromMs: Type.Optional(TimeMs("When the silence starts (default: now)")),
    forMs: Type.Number({ minimum: 1000, maximum: SILENCE_MS_MAX }),
  },
  closed,
);

export const ErrorCount = Type.Object({
  code: Type.String(),
  component: Type.String(),
  severity: Severity,
  recovery: Type.Unsafe<string>({
    type: "string",
    enum: [...RECOVERIES],
    description: "Recommended recovery action for this code and severity",
  }),
  count: Count,
  perMinute: Type.Number(),
  lastMs: TimeMs("When the error last occurred"),
  last: Type.Array(
    Type.Object({
      timeMs: TimeMs("When it happened"),
      message: Type.String(),
      device: Type.Optional(Type.String()),
      context: Type.Record(Type.String(), ShadowValue),
    }),
  ),
});

const Text = Type.Optional(Type.String());

const Texts = Type.Optional(Type.Array(Type.String()));

const WebUrl = Type.Optional(Type.String({ pattern: "^https?://[^\\s<>]+$" }));

const Value = Type.Object({
  device: Type.String(),
  metric: Type.String(),
  label: Text,
  value: Type.Number(),
  unit: Type.String(),
  timeMs: TimeMs("When it was measured"),
  worst: Type.Optional(Type.Number({ description: "The value that was furthest beyond the limit" })),
  worstMs: Type.Optional(TimeMs("When the worst value was measured")),
});

const Step = Type.Object({
  step: oneOf(ALERT_STEPS),
  timeMs: TimeMs("When it happened"),
  by: Text,
  comment: Text,
  to: Texts,
  update: Type.Optional(oneOf(ALERT_UPDATES)),
  isReminder: Type.Optional(Type.Boolean()),
  forMs: Type.Optional(Type.Number()),
});

export const Alert = Type.Object(
  {
    id: Type.String(),
    code: Type.String(),
    severity: Severity,
    message: Type.String(),
    raisedMs: TimeMs("When the alert was raised"),
    clearedMs: Type.Optional(TimeMs("When the alert ended")),
    sinceMs: Type.Optional(TimeMs("When the problem began")),
    endedMs: Type.Optional(TimeMs("When the value became good again")),
    isPast: Type.Optional(
      Type.Boolean({ description: "The breach was over before anybody could be notified" }),
    ),
    state: Type.Optional(oneOf(ALERT_STATES)),
    acknowledgedUntilMs: Type.Optional(TimeMs("When its acknowledgement ends")),
    summary: Text,
    rule: Text,
    receiver: Text,
    notice: Type.Optional(Type.Object({ key: Text, title: Text, link: WebUrl, picture: WebUrl })),
    cause: Text,
    suspect: Text,
    advice: Text,
    place: Text,
    silence: Text,
    devices: Texts,
    deviceCount: Type.Optional(Count),
    reads: Type.Optional(
      Type.Array(Type.String(), {
        description: "The further devices whose names or values are in its words; absent if unknown or many",
      }),
    ),
    gateways: Texts,
    effects: Texts,
    isEffect: Type.Optional(
      Type.Boolean({
        description: "Another alert lists it among its effects, so only programs are notified",
      }),
    ),
    isReadOnly: Type.Optional(
      Type.Boolean({
        description: "The log-in is limited to tags, and may not acknowledge or shelve this alert",
      }),
    ),
    blindRules: Type.Optional(
      Type.Array(Type.String(), { description: "The rules that cannot see because of this problem" }),
    ),
    values: Type.Optional(Type.Array(Value)),
    history: Type.Optional(Type.Array(Step)),
  },
  { title: "Alert" },
);

export const Silence = Type.Object(
  {
    id: Type.String(),
    kind: SilenceKind,
    match: SilenceMatch,
    by: Type.String(),
    comment: Text,
    createdMs: TimeMs("When the silence was created"),
    fromMs: TimeMs("When the silence starts"),
    untilMs: TimeMs("When the silence ends"),
  },
  { title: "Silence" },
);

export const Quiet = Type.Object({
  way: oneOf(QUIET_WAYS),
  what: Type.String({ description: "The alerts that it covers" }),
  match: Type.Object(SilenceMatch.properties),
  by: Text,
  setting: Type.Optional(Type.String({ description: "The key of the settings that has it" })),
  comment: Text,
  fromMs: Type.Optional(TimeMs("When it starts")),
  untilMs: Type.Optional(TimeMs("When it ends")),
  until: Type.Optional(Type.String({ description: "When it ends, if that is no time" })),
  silence: Type.Optional(Type.String({ description: "The id with which it can be ended early" })),
});

export const Undelivered = Type.Object({
  receiver: Type.String(),
  address: Text,
  alert: Type.String({ description: "The alert's id" }),
  summary: Type.String(),
  status: oneOf(["firing", "resolved"]),
  timeMs: TimeMs("When the notification became due"),
  state: oneOf(["waiting", "dropped"]),
  reason: Text,
});
