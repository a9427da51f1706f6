/** The operations on automations, and those with which a run reaches the node that owns a device. */

import { Type } from "typebox";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operationsOn } from "../../../model/operations/operation.ts";
import {
  AnyValue,
  Count,
  fields,
  NoFields,
  Nothing,
  OfDevice,
  OptionalWord,
  oneOf,
  TimeMs,
  valuesByName,
  Word,
} from "../../../model/operations/schema-parts.ts";
import { Preview } from "../../../model/schemas/rule-preview.ts";
import { type AutomationService, OUTCOMES, STEP_STATES } from "../../../model/service/automations.ts";
import { RANKS } from "../../../model/service/outputs.ts";
import { AUTOMATION_NAME, Automation } from "./config.ts";

/** A device gets this long to confirm one attempt at a step. */
export const ATTEMPT_MS = 5000;

const operation = operationsOn<AutomationService>();
export const AT_COORDINATOR = { device: () => "bridge" };
const Name = Type.String({ ...AUTOMATION_NAME, description: "Name of the automation" });
const Text = Type.Optional(Type.String());
const Flag = Type.Optional(Type.Boolean());
const U32 = Type.Integer({ minimum: 0, maximum: 2 ** 32 - 1 });
const Ticket = fields({
  id: Type.Integer({ minimum: 1, maximum: 2 ** 30 }),
  boot: U32,
  sinceUs: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
});

const Ms = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
const Decision = fields({
  id: Type.String({ pattern: "^step ", maxLength: 200 }),
  by: Type.String({ pattern: "^automation ", maxLength: 100 }),
  atMs: Ms,
  leftMs: Ms,
  lasts: oneOf(["always", "if-off", "never"]),
  ends: Type.Optional(
    Type.Array(fields({ state: Word, value: AnyValue, inMs: Ms, isAlways: Type.Boolean() })),
  ),
  setsBack: Type.Optional(Type.Array(Word)),
  isLast: Flag,
  answerMs: Type.Optional(Type.Integer({ minimum: 0, maximum: ATTEMPT_MS })),
});

const Summary = Type.Object({
  name: Type.String(),
  trigger: Type.String(),
  steps: Type.Array(Type.String()),
  isPaused: Type.Boolean(),
  isArmed: Type.Boolean({ description: "A node is watching its trigger" }),
  running: Count,
  problem: Text,
});

const Run = Type.Object({
  automation: Type.String(),
  device: Type.String(),
  number: Count,
  startedMs: TimeMs("When it was triggered"),
  cause: Type.String(),
  values: valuesByName(Type.Union([Type.Null(), ...AnyValue.anyOf])),
  outcome: oneOf(OUTCOMES),
  reason: Text,
  steps: Type.Array(
    Type.Object({
      summary: Type.String(),
      state: oneOf(STEP_STATES),
      endedMs: Type.Optional(TimeMs("When it ended")),
      note: Text,
    }),
  ),
});

export const TICKET = operation({
  summary: "Returns the identity for an automation's next command; only the site's nodes need it",
  role: "viewer",
  input: OfDevice,
  output: Ticket,
  mqtt: { verb: "automation/ticket" },
  atOwner: AT_OWNER,
  handle: ({ device }, { service }) => service.ticket(device),
});

export const ACT = operation({
  summary: "Makes one attempt at an automation's step; only the site's nodes need it",
  role: "operator",
  input: fields({
    device: Word,
    kind: oneOf(["set", "withdraw", "retime", "prolong", "command", "variables"]),
    values: valuesByName(AnyValue),
    command: OptionalWord,
    ticket: Type.Optional(Ticket),
    decision: Type.Optional(Decision),
    step: Type.Optional(fields({ id: Word, expected: valuesByName(AnyValue) })),
    // A node of 0.7.0 sends these two beside `decision`, which says the same.
    mayWait: Flag,
    isRepeated: Flag,
  }),
  output: Type.Object({
    interruptedBy: Text,
    overruled: Type.Optional(Type.Object({ by: Type.String(), rank: oneOf(RANKS) })),
  }),
  mqtt: { verb: "automation/act" },
  atOwner: { ...AT_OWNER, prepare: (input) => ({ input, timeoutMs: ATTEMPT_MS }) },
  handle: (action, { service, by }) => service.act(action, by),
});

export const OPERATIONS = [
  operation({
    summary: "Lists the automations",
    role: "viewer",
    input: NoFields,
    output: Type.Object({ automations: Type.Array(Summary) }),
    mqtt: { verb: "automations" },
    http: { method: "GET", path: "/api/automations", id: "listAutomations" },
    atOwner: AT_COORDINATOR,
    handle: async (_input, { service }) => ({ automations: await service.list() }),
  }),
  operation({
    summary: "Lists an automation's last runs, with the values that caused them",
    role: "viewer",
    input: fields({ name: Name }),
    output: Type.Object({ runs: Type.Array(Run) }),
    mqtt: { verb: "automation/runs" },
    http: { method: "GET", path: "/api/automations/:name/runs", id: "listAutomationRuns" },
    atOwner: AT_COORDINATOR,
    handle: async ({ name }, { service }) => ({ runs: await service.runs(name) }),
  }),
  operation({
    summary: "Pauses or resumes an automation; pausing cancels its runs, except for their steps with always",
    role: "operator",
    input: fields({ name: Name, isPaused: Type.Boolean(), device: Type.Optional(oneOf(["bridge"])) }),
    output: Nothing,
    mqtt: { verb: "automation/pause" },
    http: { method: "PATCH", path: "/api/automations/:name", id: "pauseAutomation", without: ["device"] },
    atOwner: AT_COORDINATOR,
    handle: ({ name, isPaused }, { service }) => service.pause(name, isPaused).then(() => ({})),
  }),
  operation({
    summary: "Returns when an automation would have been triggered in the last seven days",
    role: "operator",
    input: fields(Type.Omit(Automation, ["name", "steps"]).properties),
    output: Preview,
    mqtt: { verb: "automation/preview" },
    http: { method: "POST", path: "/api/automation-preview", id: "previewAutomation" },
    handle: (trigger, { service, signal }) => service.preview(trigger, { signal }),
  }),
  TICKET,
  ACT,
] as const;
