/**
 * What may be asked on `bridge/request/<verb>`: the gateway answers, and who may ask is for the access
 * control.
 */

const EFFECTS = {
  health: "reads",
  "health/history": "reads",
  "device/health": "reads",
  recovery: "reads",
  "recovery/set": "changes",
  info: "reads",
  devices: "reads",
  device: "reads",
  "device/at": "reads",
  "device/note": "changes",
  "device/rename": "changes",
  "device/remove": "changes",
  history: "reads",
  logs: "reads",
  traces: "reads",
  trace: "reads",
  topology: "reads",
  causes: "reads",
  outlook: "reads",
  forecast: "reads",
  oddities: "reads",
  tunings: "reads",
  "shadow/get": "reads",
  "shadow/set": "changes",
  "config/apply": "changes",
  "config/step": "changes",
  command: "changes",
  errors: "reads",
  alerts: "reads",
  "alert/acknowledge": "changes",
  silences: "reads",
  "silence/add": "changes",
  "silence/end": "changes",
  "receivers/test": "changes",
  firmware: "reads",
  "release/part": "changes",
  "release/add": "changes",
  "rollout/start": "changes",
  "rollout/steer": "changes",
  enrolment: "reads",
  "enrolment/decide": "changes",
  "enrolment/code": "changes",
} as const;

export type Verb = keyof typeof EFFECTS;
export const VERBS = Object.keys(EFFECTS) as readonly Verb[];

/** Those that change nothing; the others need the role operator. */
export const READING_VERBS = VERBS.filter((verb) => EFFECTS[verb] === "reads");

/** They belong to another request, which is in the audit. */
export const PART_VERBS = ["config/step", "release/part"] as const;
