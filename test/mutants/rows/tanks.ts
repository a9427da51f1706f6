/** Bugs in what a brewery needs: devices inside others, idle devices, periods and minimum times. */
import type { Mutant } from "../table.ts";

const TANKS = "test/installations/tanks.test.ts";
const CONTROL = "test/boards/typescript/app-api/metrics.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "tanks: a reading from before a move counts for the new tank",
    file: "host/gateway/features/expressions/formula.ts",
    find: "this.#timeMs) ? null : value",
    replace: "this.#timeMs) ? value : value",
    test: TANKS,
  },
  {
    name: "tanks: one of two devices inside a tank is picked",
    file: "host/gateway/features/expressions/formula.ts",
    find: "sources.length === 1",
    replace: "sources.length >= 1",
    test: TANKS,
  },
  {
    name: "tanks: an unknown unless hides alerts",
    file: "host/gateway/features/alerts/idle-devices.ts",
    find: "result === false || result === null",
    replace: "result !== true",
    test: TANKS,
  },
  {
    name: "tanks: a breach of an idle time is sent later",
    file: "host/gateway/features/alerts/watches/findings.ts",
    find: "|| staysIdle ",
    replace: "",
    test: TANKS,
  },
  {
    name: "tanks: a silent input raises an alert for each value that needs it",
    file: "host/gateway/features/automations/computed/null-results.ts",
    find: "inputs.add(source);",
    replace: "",
    test: TANKS,
  },
  {
    name: "tanks: a slow sensor is blamed for the gateway's outage",
    file: "host/gateway/features/alerts/watches/blind-spots.ts",
    find: "? quietMs : 0",
    replace: "? 0 : 0",
    test: TANKS,
  },
  {
    name: "tanks: a stated silence is learnt again",
    file: "host/gateway/features/alerts/watches/silence.ts",
    find: "heard?.isStated",
    replace: "heard && false",
    test: TANKS,
  },
  {
    name: "tanks: a start in 1970 withdraws an alert",
    file: "host/gateway/features/alerts/rules/watched-series.ts",
    find: "(breach?.firedMs ?? 0) >",
    replace: "0 >",
    test: TANKS,
  },
  {
    name: "tanks: a board that reports every five minutes passes for a sleeper",
    file: "host/gateway/runtime/presence.ts",
    find: "after: 50_000",
    replace: "after: 60_000",
    test: TANKS,
  },
  {
    name: "tanks: a step ends the periods of others",
    file: "host/gateway/features/automations/runs/note-steps.ts",
    find: " && one.note.startsWith(prefix)",
    replace: "",
    test: TANKS,
  },
  {
    name: "tanks: a repeated step ends its own period",
    file: "host/gateway/features/automations/runs/note-steps.ts",
    find: "note === id",
    replace: 'note === ""',
    test: TANKS,
  },
  {
    name: "tanks: a period starts in 1970",
    file: "host/gateway/features/automations/runs/step-actions.ts",
    find: "!host.time.isSet",
    replace: "false",
    test: TANKS,
  },
  {
    name: "tanks: a relay forgets an early off",
    file: "firmware/typescript/app/pins.ts",
    find: "() => driver.write(false)",
    replace: "() => driver.write(true)",
    test: CONTROL,
  },
  {
    name: "tanks: minOnMs holds up a safe level",
    file: "firmware/typescript/app/control.ts",
    find: "?? false, true)",
    replace: "?? false)",
    test: CONTROL,
  },
  {
    name: "tanks: an old step of the clock makes each restart doubtful",
    file: "host/gateway/features/automations/term.ts",
    find: "this.#seenMoveMs = moveMs",
    replace: "this.#seenMoveMs = 0",
    test: TANKS,
  },
  {
    name: "tanks: a period keeps the times of a wrong clock",
    file: "host/gateway/features/notes/own-times.ts",
    find: "+= Math.round(stepMs)",
    replace: "+= 0",
    test: TANKS,
  },
  {
    name: "tanks: a dead probe keeps the age that a wrong clock gave it",
    file: "host/gateway/features/alerts/watches/sensors.ts",
    find: "isInferred: true",
    replace: "isInferred: false",
    test: TANKS,
  },
];
