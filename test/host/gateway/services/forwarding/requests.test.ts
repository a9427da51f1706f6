/** What a request that comes down the uplink may do. */

import { Type } from "typebox";
import { expect, test, vi } from "vitest";
import { UplinkRequests } from "../../../../../host/gateway/services/forwarding/live/requests.ts";
import type { OperationTable } from "../../../../../host/model/operations/operation.ts";
import { TICKET_MS } from "../../../../../protocols/uplink.ts";
import { bytesOf, countingRandom, FakeClock, fake, fakeMonitor } from "../../../../support/small-fakes.ts";

const operation = (verb: string, role: string, more = {}, fields = {}) => ({
  role,
  mqtt: { verb },
  input: Type.Object({ timeoutMs: Type.Optional(Type.Number()), ...fields }),
  ...more,
});
const TABLE = [
  operation("devices", "viewer"),
  operation("shadow/set", "operator"),
  operation("command", "operator", {}, { device: Type.String() }),
  operation("token/add", "admin"),
  operation("release/part", "operator", { isStep: true }),
  operation("config/step", "operator", { isStep: true }),
] as never as OperationTable;

function open(role: "viewer" | "operator" = "operator") {
  const [clock, monitor, add, run, takeFleetGeneration] = [
    new FakeClock(),
    fakeMonitor(),
    vi.fn(),
    vi.fn(),
    vi.fn(),
  ];
  const requests = new UplinkRequests(
    fake({
      clock,
      monitor,
      random: countingRandom(),
      operations: { run },
      queries: { takeFleetGeneration, fleetGeneration: () => null },
    }),
    { table: TABLE, role, target: "cloud", audit: { add } },
  );
  const ask = async (verb: string, request = {}) => {
    const response: { status?: string; ticket?: string } = {};
    await requests.handle(verb, bytesOf(JSON.stringify(request)), (given) => Object.assign(response, given));
    return { ...response, outcome: JSON.stringify(response).match(/\b[A-Z_]{6,}\b/)?.[0] ?? response.status };
  };
  const confirm = async (request: object, afterMs = 0) => {
    const { ticket } = await ask("shadow/set");
    clock.nowMs += afterMs;
    return (await ask("shadow/set", { ticket, ...request })).outcome;
  };
  return { clock, monitor, add, run, takeFleetGeneration, ask, confirm };
}

test.each([
  ["viewer", "devices", {}, "ok", 1],
  ["viewer", "release/part", {}, "FORBIDDEN", 1],
  ["operator", "release/part", {}, "ok", 0],
  ["operator", "token/add", {}, "FORBIDDEN", 1],
  ["operator", "config/step", {}, "FORBIDDEN", 1],
  ["operator", "devices", { forwarded: {} }, "FORBIDDEN", 1],
  ["operator", "shadow/set", {}, "REQUEST_INVALID", 0],
  ["operator", "shadow/set", { ticket: "other" }, "COMMAND_OUTCOME_UNKNOWN", undefined],
] as const)("as %s, %s with %j ends with %s", async (role, verb, request, outcome, audited) => {
  const { ask, run, add, monitor } = open(role);
  expect([(await ask(verb, request)).outcome, run.mock.calls.length, monitor.report.mock.calls]).toEqual([
    outcome,
    Number(outcome === "ok"),
    [],
  ]);
  if (audited !== undefined) expect(add).toHaveBeenCalledTimes(audited);
});

test("a change runs once, with a ticket that is still valid", async () => {
  const { ask, confirm, run, takeFleetGeneration, clock } = open();
  const { ticket } = await ask("shadow/set");
  expect([
    (await ask("shadow/set", { ticket })).outcome,
    (await ask("shadow/set", { ticket })).outcome,
    await confirm({}, TICKET_MS + 1),
  ]).toEqual(["ok", undefined, "TIMED_OUT"]);
  for (const [tookMs, outcome] of [
    [TICKET_MS, "ok"],
    [TICKET_MS + 1, "TIMED_OUT"],
  ] as const) {
    takeFleetGeneration.mockImplementation(() => Object.assign(clock, { nowMs: clock.nowMs + tookMs }));
    expect(await confirm({ generation: 1 })).toBe(outcome);
  }
  expect(run).toHaveBeenCalledTimes(2);
});

test.each([
  [{}, {}, "uplink"],
  [{ generation: 1 }, { yieldToAutomations: true }, "uplink"],
  [{ caller: "ann, job 7-a" }, {}, "uplink for ann, job 7-a (unverified)"],
  [{ caller: "x".repeat(65) }, {}, `uplink for ${"x".repeat(64)} (unverified)`],
])("a change with %j yields to automations only if it is a job's", async (request, input, by) => {
  const { confirm, run } = open();
  await confirm(request);
  expect(run.mock.lastCall?.slice(1)).toEqual([input, { by, origin: "uplink", from: "cloud" }]);
});
