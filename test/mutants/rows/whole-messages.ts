/** Bugs that show a rule half of a message, or misread a hazard in it. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "messages: states get their time of arrival",
    file: "host/gateway/ingest/ingest.ts",
    find: "report && timeOfReport(session, report, nowMs)",
    replace: "undefined",
    test: "test/host/gateway/automations/whole-messages.test.ts",
  },
  {
    name: "messages: the parts of a payload go separately",
    file: "host/gateway/links/proxy-port.ts",
    find: "port.message === undefined",
    replace: "true",
    test: "test/host/gateway/automations/whole-messages.test.ts",
  },
  {
    name: "messages: a report overtakes a full window",
    file: "host/gateway/links/proxy-outbox.ts",
    find: "next && next.afterSeq <= seq;",
    replace: "next;",
    test: "test/host/gateway/links/proxy-outbox.test.ts",
  },
  {
    name: "hazards: only true is a leak",
    file: "host/gateway/features/alerts/rules/built-in-checks.ts",
    find: "const truth = truthOf(value, state)",
    replace: "const truth = value",
    test: "test/host/gateway/alerts/hazards.test.ts",
  },
  {
    name: "hazards: a device that is out of service hides its leak",
    file: "host/gateway/features/alerts/match.ts",
    find: " && !SAFETY_CODES.test(condition.code)",
    replace: "",
    test: "test/host/gateway/alerts/hazards.test.ts",
  },
  {
    name: "messages: a correction moves a state that its device has timed",
    file: "host/gateway/state/derived-state.ts",
    find: "isFixed ? effects.fixedReadings : effects.readings",
    replace: "effects.readings",
    test: "test/host/gateway/automations/whole-messages.test.ts",
  },
  {
    name: "messages: a correction leaves a state in the future",
    file: "host/gateway/ingest/adapter-notes.ts",
    find: " && nowMs - timeMs > SAME_CLOCK_MS",
    replace: "",
    test: "test/host/gateway/automations/whole-messages.test.ts",
  },
  {
    name: "messages: a resend by time omits a timed state",
    file: "host/gateway/features/forwarding/resend.ts",
    find: "Math.max(wallMs, stampMs(stamp))",
    replace: "wallMs",
    test: "test/host/gateway/automations/whole-messages.test.ts",
  },
  {
    name: "messages: a frame ends inside a payload",
    file: "host/gateway/copies/recent.ts",
    find: " || this.#records[to]?.continues",
    replace: "",
    test: "test/host/gateway/recent-records.test.ts",
  },
];
