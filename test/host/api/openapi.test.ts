// @module-tag slow
import { describe, expect, test } from "vitest";
import { statusOf } from "../../../host/api/error-status.ts";
import { openApiOptions } from "../../../host/api/openapi.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { type Answer, apiRig } from "../../support/gateway/api-rig.ts";
import { misfits, resolved } from "../../support/gateway/described.ts";
import { siteNodes } from "../../support/site/some-nodes.ts";

/** Generated clients call a route by its second name: it stays. */
const ROUTES = [
  "DELETE /api/devices/{id} removeDevice",
  "GET /api/registrations listRegistrations",
  "PATCH /api/devices/{id}/registration prepareDevice",
  "DELETE /api/devices/{id}/registration unregisterDevice",
  "DELETE /api/session logOut",
  "DELETE /api/silences/{id} endSilence",
  "GET /api/alerts getAlerts",
  "GET /api/alerts/quiet listQuiet",
  "GET /api/audit getAudit",
  "GET /api/audit.csv exportAudit",
  "GET /api/causes listCauses",
  "GET /api/config getConfig",
  "GET /api/config/versions listConfigVersions",
  "GET /api/crashes getCrashes",
  "GET /api/restarts listRestarts",
  "GET /api/devices/{id}/recordings listRecordings",
  "POST /api/devices/{id}/recordings takeRecording",
  "GET /api/devices listDevices",
  "GET /api/devices/{id} getDevice",
  "GET /api/devices/{id}/commands listRunningCommands",
  "GET /api/devices/{id}/consumption getConsumption",
  "GET /api/devices/{id}/corrections listCorrections",
  "POST /api/devices/{id}/corrections addCorrection",
  "POST /api/devices/{id}/corrections/undo undoCorrection",
  "GET /api/history/metrics listStoredMetrics",
  "POST /api/devices/{id}/history/delete deleteHistory",
  "POST /api/devices/{id}/history/join joinHistory",
  "POST /api/devices/{id}/history/import importHistory",
  "GET /api/devices/{id}/history/target getImportTarget",
  "GET /api/history/last-import getLastImport",
  "POST /api/devices/{id}/history/undo undoImport",
  "GET /api/devices/{id}/states getStateHistory",
  "GET /api/devices/{id}/forecast getForecast",
  "GET /api/devices/{id}/health getDeviceHealth",
  "GET /api/devices/{id}/histograms getHistograms",
  "GET /api/devices/{id}/outputs listOutputs",
  "GET /api/devices/{id}/past getDevicePast",
  "GET /api/devices/{id}/shadow getShadow",
  "GET /api/devices/{id}/telemetry getTelemetry",
  "GET /api/errors getErrors",
  "GET /api/events followEvents",
  "GET /api/health getHealth",
  "GET /api/health/history getHealthHistory",
  "POST /api/devices/{id}/confirm confirmValues",
  "POST /api/devices/{id}/inspect inspectDevice",
  "POST /api/devices/{id}/outputs/override overrideOutputs",
  "POST /api/devices/{id}/outputs/release releaseOutputs",
  "POST /api/devices/{id}/outputs/reset resetOutputs",
  "POST /api/devices/{id}/replacement settleReplacement",
  "POST /api/topics/inspect inspectTopics",
  "GET /api/histograms listHistograms",
  "GET /api/info getInfo",
  "GET /api/logs searchLogs",
  "GET /api/oddities listOddities",
  "GET /api/outlook getOutlook",
  "GET /api/recovery getRecovery",
  "GET /api/session getSession",
  "GET /api/receivers/undelivered listUndelivered",
  "GET /api/silences listSilences",
  "GET /api/site/boxes listBoxes",
  "GET /api/topology getTopology",
  "GET /api/traces listTraces",
  "GET /api/traces/{id} getTrace",
  "GET /api/tunings listTunings",
  "GET /api/access getAccess",
  "POST /api/users addUser",
  "PATCH /api/users/{id} changeUser",
  "DELETE /api/users/{id} revokeUser",
  "POST /api/tokens addToken",
  "DELETE /api/tokens/{id} revokeToken",
  "POST /api/device-passwords addDevicePassword",
  "DELETE /api/device-passwords/{id} revokeDevicePassword",
  "GET /api/config/alerts getAlertSettings",
  "PATCH /api/config/alerts editAlertSettings",
  "GET /api/discovery discoverDevices",
  "POST /api/config/families addFamily",
  "POST /api/config/sensors addSensor",
  "POST /api/site createSite",
  "POST /api/site/invitations inviteNode",
  "POST /api/backups downloadBackup",
  "POST /api/rules/preview previewRule",
  "GET /api/automations listAutomations",
  "GET /api/automations/{name}/runs listAutomationRuns",
  "PATCH /api/automations/{name} pauseAutomation",
  "POST /api/automation-preview previewAutomation",
  "GET /api/devices/{id}/notes listNotes",
  "POST /api/devices/{id}/notes saveNote",
  "POST /api/devices/{id}/notes/remove removeNote",
  "GET /api/devices/{id}/notes/report getPeriodReport",
  "GET /api/differences listDifferences",
  "GET /api/dashboards listDashboards",
  "POST /api/dashboards saveDashboard",
  "DELETE /api/dashboards/{id} removeDashboard",
  "GET /healthz live",
  "GET /metrics metrics",
  "GET /openapi.json openapi",
  "GET /asyncapi.json asyncapi",
  "GET /api/reports listReports",
  "POST /api/reports saveReport",
  "DELETE /api/reports/{id} removeReport",
  "POST /api/reports/{id}/send sendReport",
  "GET /api/report/log getReportLog",
  "GET /api/report getReport",
  "GET /api/report.csv exportReport",
  "GET /api/report.xlsx exportReportWorkbook",
  "GET /api/rules listRules",
  "GET /readyz ready",
  "GET /startupz started",
  "PATCH /api/config setConfig",
  "PATCH /api/devices/{id} renameDevice",
  "PATCH /api/devices/{id}/shadow patchShadow",
  "PATCH /api/recovery switchRecovery",
  "PATCH /api/tags/{tag}/shadow patchGroupShadow",
  "POST /api/alerts/acknowledge acknowledgeAlert",
  "POST /api/config/rollback rollBackConfig",
  "POST /api/devices/{id}/commands sendCommand",
  "POST /api/session logIn",
  "POST /api/silences addSilence",
  "POST /api/receivers/test testReceivers",
  "POST /api/enrolment/codes addEnrolmentCode",
  "GET /api/enrolment getEnrolment",
  "PATCH /api/enrolment decideEnrolment",
  "GET /api/firmware getFirmware",
  "POST /api/releases addRelease",
  "GET /api/releases/{id}/inspection inspectRelease",
  "GET /api/rollout-plan planRollout",
  "POST /api/rollouts startRollout",
  "PATCH /api/rollouts/{id} steerRollout",
  "POST /api/tags/{tag}/apply applyToGroup",
  "POST /api/tags/{tag}/commands sendGroupCommand",
];

describe("OpenAPI", () => {
  test("describes every route with inputs, answers and a name of its own", async () => {
    await using rig = await apiRig({ token: "a-token-of-some-length" });
    const { json } = await rig.ask("/openapi.json", {
      headers: { authorization: "Bearer a-token-of-some-length" },
    });
    expect(json.openapi).toBe("3.1.0");
    expect(json.security).toEqual([{ token: [] }, { session: [] }]);
    expect(json.components.securitySchemes).toMatchObject({
      token: { type: "http", scheme: "bearer" },
      session: { type: "apiKey", in: "cookie", name: "tardi_session" },
    });
    const found: string[] = [];
    const names = new Set<string>();
    for (const [path, methods] of Object.entries<Record<string, Answer["json"]>>(json.paths)) {
      for (const [method, operation] of Object.entries(methods)) {
        found.push(`${method.toUpperCase()} ${path} ${operation.operationId}`);
        names.add(operation.operationId);
        expect(operation.summary, path).toBeTruthy();
        const inPath = [...path.matchAll(/\{(\w+)\}/g)].map((match) => match[1]);
        const parameters: Answer["json"][] = operation.parameters ?? [];
        expect(parameters.filter((it) => it.in === "path").map((it) => it.name)).toEqual(inPath);
        for (const parameter of parameters) {
          const name = `${path} ${parameter.name}`;
          expect(parameter.schema.type, name).toBeTruthy();
          expect(parameter.description, name).toBeTruthy();
          if (parameter.schema.default !== undefined) expect(parameter.required, name).toBe(false);
        }
        for (const [status, response] of Object.entries<Answer["json"]>(operation.responses)) {
          expect(response.description, `${path} ${status}`).toBeTruthy();
          for (const media of Object.values<Answer["json"]>(response.content))
            expect(resolved(json, media.schema).type).toBeTruthy();
        }
        expect(operation.responses["200"]).toBeDefined();
        expect(operation.responses["4XX"].content["application/json"].schema.$ref, path).toMatch(/Failure$/);
        if (path === "/api/releases")
          expect(Object.keys(operation.requestBody.content)).toEqual(["application/wasm"]);
        else if (method !== "get" && method !== "delete")
          expect(operation.requestBody.content["application/json"].schema.type).toBe("object");
      }
    }
    expect(found.sort()).toEqual(ROUTES.toSorted());
    expect(names.size).toBe(ROUTES.length);
  });

  test("states the bounds that the server holds", async () => {
    await using rig = await apiRig();
    const { json } = await rig.ask("/openapi.json");
    const { parameters } = json.paths["/api/devices/{id}/telemetry"].get;
    const schema = (name: string) => parameters.find((it: { name: string }) => it.name === name).schema;
    expect(schema("limit")).toMatchObject({ type: "integer", minimum: 1, maximum: 10_000, default: 1000 });
    expect(schema("resolution").enum).toEqual(["raw", "minute", "hour"]);
    expect(json.security).toEqual([{}]);
  });

  test("answers are what it says, without a field too many", async () => {
    await using rig = await apiRig({ siteNodes: async () => siteNodes() });
    rig.service.alerts_ = [{ id: "a", code: "DISK_FULL", severity: "critical", message: "m", raisedMs: 1 }];
    expect(await misfits(rig.ask, { device: "gh-1", metric: "temperature", isCounter: true })).toEqual([]);
  });

  test("says where the API is: beside the description, or where a proxy shows it", async () => {
    const urls = [undefined, "https://plant.example/tardi/"].map((publicUrl) => {
      const made = openApiOptions({
        kind: "gateway",
        subject: "",
        version: () => "0",
        identity: { isRequired: true },
        ...(publicUrl && { publicUrl }),
      });
      return "openapi" in made ? made.openapi?.servers?.[0]?.url : undefined;
    });
    expect(urls).toEqual([".", "https://plant.example/tardi"]);
  });
});

test("every error code has a status of an error", () => {
  for (const code of Object.keys(ERRORS) as (keyof typeof ERRORS)[]) {
    expect(statusOf(code)).toBeGreaterThanOrEqual(400);
    expect(statusOf(code)).toBeLessThan(600);
  }
});
