// @needs chromium
/** Views that only some sites have: traces, raw messages, new boards, and the search of the audit log. */
import { afterAll, expect, test, vi } from "vitest";
import { TardigradeError } from "../../protocols/error.ts";
import { apiRig } from "../support/gateway/api-rig.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

const rig = await apiRig();
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, timezoneId: "Europe/Berlin" });
afterAll(() => browser.close().then(() => rig.api.close()));

const open = (hash: string) => page.goto(`http://127.0.0.1:${rig.api.port}/#${hash}`);
const sees = (text: string | RegExp) => page.getByText(text).first().waitFor();
const press = (name: string | RegExp) => page.getByRole("button", { name, exact: true }).click();

test("a third-party device shows its raw messages as text, a second metric, and a new setting", async () => {
  const metrics = ["power", "voltage"].map((name) => ({ name, unit: "1" }));
  const devices = rig.service.devices().map((one) => ({ ...one, board: "tasmota", app: "tasmota", metrics }));
  const fields = [{ path: "ENERGY.Power", became: "reading", name: "power", value: 12, unit: "W" }];
  const message = {
    timeMs: 1e12,
    topic: "tele/gh-1/SENSOR",
    payload: "<b>12</b>",
    isRetained: false,
    fields,
  };
  Object.assign(rig.service, { devices: () => devices, rawMessages: () => [message] });
  await open("/device/gh-1");
  await page.getByText("Raw messages").click();
  await sees("<b>12</b>");
  expect(await page.locator(".raw td").allTextContents()).toEqual([
    "ENERGY.Power",
    "reading power",
    "12 W",
    "",
  ]);
  await page.locator('[data-metric="voltage"]').click();
  await page.waitForURL(/metric=power&metric=voltage/);
  await page.getByLabel("New desired value").fill(" note =a=b");
  await press("Add");
  await sees("The desired value of note is saved");
  expect(rig.service.shadow("gh-1")?.desired).toMatchObject({ note: "a=b" });
  await expectUsable(page, "raw-messages");
});

test("topics that nothing matched are listed, and so is a failure to get them", async () => {
  const topic = { topic: "shed/door", payload: "open", reason: "No rule matches.", count: 3, timeMs: 1e12 };
  const unmatchedTopics = vi
    .fn()
    .mockImplementationOnce(() => {
      throw new TardigradeError("NOT_FOUND", "The list is gone.");
    })
    .mockReturnValue([topic]);
  Object.assign(rig.service, { unmatchedTopics });
  await open("/gateway");
  const toggle = () => page.getByText("MQTT topics that nothing matched").click();
  await toggle();
  await sees("The list is gone.");
  await toggle();
  await page.getByText("The list is gone.").waitFor({ state: "detached" });
  await toggle();
  await sees(/shed\/door · 3 messages.*No rule matches/);
});

test("failed traces come first, and a trace's bars are to scale", async () => {
  const id = "a".repeat(32);
  const sampled = {
    id: "b".repeat(32),
    device: "gh-1",
    kind: "telemetry",
    boot: 1,
    seq: 7,
    reason: "sampled",
    startMs: 1e12,
    durationMs: 40,
  };
  const failed = { ...sampled, id, device: "gh-2", reason: "failed", error: "valve stuck" };
  const spans = [
    { traceId: id, spanId: "1".repeat(16), hop: "link", startMs: 1e12, durationMs: 10, isCritical: true },
    {
      traceId: id,
      spanId: "2".repeat(16),
      hop: "store",
      startMs: 1e12 + 10,
      durationMs: 30,
      isCritical: true,
    },
  ];
  const hops = [{ hop: "store", count: 9, medianMs: 30, p99Ms: 1500, meanMs: 40, busyShare: 0.8 }];
  Object.assign(rig.service, {
    traces: () => ({ isOn: true, verdict: "The disk is slow.", hops, traces: [sampled, failed] }),
    trace: (asked: string) => asked === id && { ...failed, spans },
  });
  await open("/traces");
  await sees("30 ms, p99 1.5 s, busy 80 %");
  await page.locator(".log a").first().click();
  await sees("gh-2: telemetry 7 of boot 1 took 40 ms");
  const bars = page.locator('[aria-labelledby="trace"] i');
  expect(await bars.evaluateAll((all) => all.map(({ style }) => `${style.left} ${style.width}`))).toEqual([
    "0% 25%",
    "25% 75%",
  ]);
  await expectUsable(page, "trace");
});

test("a new board that would replace another is marked, and is accepted by its key", async () => {
  const old = { device: "pump", key: "1".repeat(64), standing: "accepted", sinceMs: 1e12 };
  const waiting = { ...old, key: "2".repeat(64), standing: "waiting" };
  const decideEnrolment = vi.fn(async (decision: object) => Object.assign(waiting, decision));
  Object.assign(rig.service, {
    enrolment: async () => ({ isDemanded: true, boards: [old, waiting] }),
    decideEnrolment,
  });
  await open("/firmware");
  await sees("would replace the existing board");
  await press("Accept pump");
  await page.getByText("New boards").waitFor({ state: "detached" });
  expect(decideEnrolment.mock.calls[0]?.[0]).toEqual({
    device: "pump",
    key: "2".repeat(64),
    standing: "accepted",
  });
});

test("the audit log is searched by the viewer's own days, also when the clocks change", async () => {
  await open("/audit");
  await page.getByLabel("Device", { exact: true }).fill(" gh-1 ");
  for (const label of ["From", "To"]) await page.getByLabel(label, { exact: true }).fill("2026-03-29");
  const [request] = await Promise.all([page.waitForRequest(/api\/audit.*device/), press("Search")]);
  expect(Object.fromEntries(new URL(request.url()).searchParams)).toEqual({
    limit: "200",
    device: "gh-1",
    from: `${Date.parse("2026-03-29T00:00+01:00")}`,
    to: `${Date.parse("2026-03-30T00:00+02:00")}`,
  });
});
