/** docs/reference/requests.md: what may be asked over MQTT. The compiler misses a verb that has no row. */
import { READING_VERBS, VERBS } from "../../host/gateway/bridge-verbs.ts";
import { code, page, table } from "./markdown.ts";

const FIELDS: Readonly<Record<(typeof VERBS)[number], readonly [needed?: string, optional?: string]>> = {
  health: [],
  "health/history": [],
  "device/health": ["`device`"],
  recovery: [],
  "recovery/set": ["`kind`, `enabled`", "`target`, `device` (its owner responds)"],
  info: [],
  devices: [],
  errors: [],
  traces: [],
  trace: ["`id`"],
  topology: [],
  causes: ["`alert` (its id)"],
  outlook: [],
  forecast: ["`device`, `metric`", "`above` or `below`"],
  oddities: [],
  tunings: [],
  alerts: [],
  "alert/acknowledge": ["`id`", "`comment`"],
  silences: [],
  "silence/add": ["`match`, `forMs`", "`kind`, `fromMs`, `comment`"],
  "silence/end": ["`id`"],
  "receivers/test": [],
  enrolment: [],
  "enrolment/decide": ["`device`, `standing` (accepted, revoked)", "`key`"],
  "enrolment/code": ["`digest` (SHA-256 of 16 random bytes)"],
  firmware: [],
  "release/part": ["`upload` (any name), `offset`, `base64`"],
  "release/add": ["`upload`"],
  "rollout/start": ["`release`, `target`", "what `POST /api/rollouts` takes"],
  "rollout/steer": ["`id`, `action` (pause, resume, revert)"],
  device: ["`device`"],
  "device/note": ["`device`", "`label`, `place`, `tags` (replaces all tags), `addTags`, `removeTags`"],
  "device/rename": ["`device`, `label`"],
  "device/at": ["`device`, `timeMs`"],
  "config/apply": ["`tag`, `desired`", "`id`"],
  "config/step": ["`device`, `id`; only nodes send this to each other"],
  "device/remove": ["`device`"],
  history: ["`device`, `metric`", "`fromMs`, `toMs`, `resolution`, `limit`"],
  logs: [
    "",
    "`device`, `text`, `level`, `fromMs`, `toMs`, `limit`, `before` (the `next` of the previous page)",
  ],
  "shadow/get": ["`device`"],
  "shadow/set": ["`device` or `tag`, `desired`", "`ifVersion`"],
  command: ["`device` or `tag`, `name`", "`args`, `timeoutMs`, `idempotencyKey`"],
};

export function requestsPage(): string {
  return page("scripts/reference/requests.ts", "Requests over MQTT", [
    "Publish a request as JSON on `tardi/<site>/bridge/request/<verb>`. The [protocol](protocol.md#mqtt-topics) has an example, and describes the response.",
    "A field of the wrong type, or one that the verb does not have, is refused with `REQUEST_INVALID`. Every request may have `transaction`, which the response repeats. Every request that a viewer may make may also have `device`: in a site, the node that owns that device answers.",
    table(VERBS, [
      { title: "verb", of: code },
      { title: "required fields", of: (verb) => FIELDS[verb][0] ?? "" },
      { title: "optional fields", of: (verb) => FIELDS[verb][1] ?? "" },
      { title: "role", of: (verb) => (READING_VERBS.some((one) => one === verb) ? "viewer" : "operator") },
    ]),
  ]);
}
