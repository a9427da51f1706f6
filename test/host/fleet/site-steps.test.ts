/** What jobs and desired states ask of a site whose answers the test writes, and what they conclude. */
import { expect, test, vi } from "vitest";
import type { BridgeClient } from "../../../host/client/bridge-client.ts";
import { takePastAlerts } from "../../../host/fleet/alerts/past-alerts.ts";
import { convergeDevices } from "../../../host/fleet/desired/converge.ts";
import { planOf, rulesPartOf, type SiteFacts } from "../../../host/fleet/desired/plan.ts";
import { applySettings, startRollout } from "../../../host/fleet/desired/site-steps.ts";
import type { Desired } from "../../../host/fleet/desired/wanted.ts";
import { DEFAULT_SETTINGS } from "../../../host/model/alerts/settings.ts";
import { scriptedDatabase } from "../../support/fleet/scripted-query.ts";
import { standIn } from "../../support/stand-in.ts";

function siteAnswering(answers: Record<string, unknown>) {
  const request = vi.fn(async (verb: string) => answers[verb]);
  return {
    client: standIn<BridgeClient>({ request }),
    verbs: () => request.mock.calls.map(([verb]) => verb).join(" "),
  };
}

const deviceOf = (own: object = {}) => ({
  id: "d",
  tags: ["t"],
  state: "online",
  reported: { level: 1 },
  ...own,
});
const OFFLINE = { state: "offline" };
const ABORTED = { state: "aborted", reason: "why" };

test.each([
  [{ state: "committed" }, {}, "ok", { state: "done" }],
  [ABORTED, {}, "ok", { state: "failed", detail: "why" }],
  [ABORTED, { ...OFFLINE, tags: ["other"] }, "ok", { state: "failed", detail: "why" }],
  [ABORTED, OFFLINE, "ok", { state: "done", detail: expect.stringContaining("when they return: d.") }],
  [ABORTED, OFFLINE, "refused", { state: "failed", detail: "d: refused" }],
  [
    ABORTED,
    { ...OFFLINE, reported: { level: "low" } },
    "ok",
    { state: "failed", detail: 'd: "level" is a string, not 2.' },
  ],
  [
    ABORTED,
    { ...OFFLINE, reported: undefined },
    "ok",
    { state: "failed", detail: 'd: The device has no setting "level".' },
  ],
])(
  "settings whose transaction is %j at a device with %j and the outcome %s end as %j",
  async (applied, device, outcome, expected) => {
    const { client } = siteAnswering({
      "config/apply": applied,
      devices: [deviceOf(device)],
      "shadow/get": { reported: {} },
      "shadow/set": { outcomes: [{ device: "d", outcome }] },
    });
    expect(await applySettings(client, { tag: "t", desired: { level: 2 } }, "id")).toEqual(expected);
  },
);

test.each([
  [{ state: "reverting", reason: "why" }, false, { state: "failed", detail: "why" }],
  [{ state: "reverted" }, false, { state: "failed", detail: "" }],
  [
    { state: "done", problems: [{ device: "d", problem: "slow" }] },
    false,
    { state: "done", detail: "d: slow" },
  ],
  [{ state: "done" }, true, { state: "waiting" }],
])(
  "a rollout that is %j in a job that is stopped (%s) is noted as %j",
  async (rollout, isStopped, expected) => {
    const { client, verbs } = siteAnswering({ "rollout/start": rollout });
    const { query } = scriptedDatabase({ is_stopped: isStopped ? [{}] : [] });
    const firmware = { releases: [{ id: "other" }, { id: "r" }] };
    expect(
      await startRollout(query, client, standIn({ job: 1, firmware }), standIn({ release: "r" })),
    ).toEqual(expected);
    expect(verbs()).toBe(isStopped ? "" : "rollout/start");
  },
);

test.each([
  [{ state: "done" }, { state: "waiting" }, "firmware"],
  [{ state: "reverted", reason: "why" }, { state: "failed", detail: "why" }, "firmware"],
  [{ state: "reverted", reason: "by job 1" }, { state: "waiting" }, "firmware"],
  [
    { state: "reverting", isStalled: true },
    { detail: expect.stringContaining("try again") },
    "firmware rollout/steer",
  ],
  [{ state: "reverted", by: "ann" }, { state: "waiting" }, "firmware"],
])(
  "a stopped desired state beside the site's rollout %j is noted as %j",
  async (rollout, expected, asked) => {
    const { client, verbs } = siteAnswering({ firmware: { rollouts: [{ by: "ann, job 1", ...rollout }] } });
    const { query } = scriptedDatabase({ is_stopped: [{}] });
    const step = { job: 1, site: "s", mark: "job 1", wanted: { tag: "t", rollout: {} } };
    expect([await convergeDevices(query, client, standIn(step)), verbs()]).toEqual([expected, asked]);
  },
);

const wanting = (wanted: object, own: object = {}) =>
  standIn<Desired>({ wanted: { tag: "t", ...wanted }, ...own });
const LEVEL = wanting({ settings: { level: 0.1 } });

function planned(desired: Desired, device: object, site: object = {}, others: Desired[] = []) {
  const facts = {
    isSilent: false,
    requests: "operator",
    rules: {},
    devices: [deviceOf(device), deviceOf({ tags: [] })],
  };
  return planOf(desired, [desired, ...others], standIn<SiteFacts>({ ...facts, ...site }));
}

test.each([
  [{}, {}, undefined, true, true],
  [OFFLINE, {}, undefined, true, false],
  [{ reported: { level: 0.1 }, desired: { level: 5 } }, {}, undefined, true, true],
  [{ desired: { level: 0.1 } }, {}, "has not confirmed", false, false],
  [{ ...OFFLINE, desired: { level: 0.1 } }, {}, "is offline", false, false],
  [{ desired: { level: 0.1 }, overruled: { level: "ann" } }, {}, "ann has decided", false, false],
  [{}, { refused: { d: "It was refused." } }, "was refused", false, false],
  [{}, { isSilent: true }, "is silent", false, true],
  [{}, { requests: "viewer" }, "takes no changes", false, true],
])(
  "a setting that differs at a device with %j and a site with %j is held up by: %s",
  (device, site, why, canAct, hasEffect) => {
    const differences = [{ device: "d", why: why && expect.stringContaining(why) }];
    expect(planned(LEVEL, device, site)).toMatchObject({
      devices: 1,
      conforming: 0,
      differences,
      canAct,
      hasEffect,
    });
  },
);

test("a number conforms in single precision, and two tags that want different values get neither", () => {
  expect(planned(LEVEL, { reported: { level: Math.fround(0.1) } })).toMatchObject({
    conforming: 1,
    differences: [],
    canAct: false,
  });
  const rivals = [0.1, 7].map((level) => wanting({ tag: "u", settings: { level } }));
  expect(rivals.map((rival) => planned(LEVEL, { tags: ["t", "u"] }, {}, [rival]).settings.get("d"))).toEqual([
    { level: 0.1 },
    undefined,
  ]);
});

test.each([
  [{}, "The rules are missing", true],
  [{ rules: { t: 1 }, devices: [] }, "The rules differ", true],
  [{ rules: null }, "The rules are missing", false],
  [{ isSilent: true }, "The rules are missing", false],
  [{ devices: [] }, undefined, false],
])("wanted rules at a site with %j: %s, and they can be sent: %s", (site, what, canAct) => {
  const plan = planned(wanting({ rules: [{ name: "hot" }] }), {}, site);
  expect([plan.conforming, plan.canAct, rulesPartOf(plan)]).toMatchObject([
    0,
    false,
    { canAct, conforming: 0, differences: what ? [{ what }] : [] },
  ]);
});

test.each([
  [{}, {}, ["closed"]],
  [{ clearedMs: 9999 }, {}, []],
  [{ clearedMs: 9999, severity: "critical" }, {}, ["closed"]],
  [{ endedMs: 1 }, {}, ["closed"]],
  [{}, { history: [{}] }, ["closed"]],
  [{}, { history: [{}, { to: "mail" }] }, []],
])("an ended alert with %j, of which the manager has %j, is reported late: %j", async (own, kept, tables) => {
  const alert = {
    id: "hot",
    code: "RULE",
    severity: "error",
    message: "m",
    raisedMs: 0,
    clearedMs: 10_000,
    ...own,
  };
  const { query, valuesOf } = scriptedDatabase({
    "as members": [{ site: "s", group: "g", alert, members: null }],
  });
  const replace = vi.fn();
  const records = { all: () => new Map([["k", { group: "g", history: [], ...kept }]]), replace };
  expect(await takePastAlerts(query, standIn(records), { ...DEFAULT_SETTINGS, waitSeconds: 10 })).toEqual([]);
  expect([replace.mock.calls.map(([table]) => table), valuesOf("is_owed = false")]).toEqual([
    tables,
    [[["g"]]],
  ]);
});
