// @needs aiosmtpd python
/** Debian's aiosmtpd receives a weekly report. Python takes the mail apart, and read-excel-file reads its workbook. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { readSheet } from "read-excel-file/node";
import { expect, onTestFinished, test } from "vitest";
import type { GatewayOptions } from "../../host/gateway/assembly/options.ts";
import { openNotes } from "../../host/gateway/services/notes/notes.ts";
import { openSavedReports } from "../../host/gateway/services/saved-reports/saved-reports.ts";
import { sendMail } from "../../host/io/mail.ts";
import type { NoteService } from "../../host/model/schemas/notes.ts";
import type { SavedReportService } from "../../host/model/schemas/saved-reports.ts";
import { receiverOf } from "../../host/observe/receivers.ts";
import { History, RETENTION_MS } from "../../host/store/history/history.ts";
import { GatewayWorld } from "../support/gateway/gateway-world.ts";
import { ended } from "../support/processes.ts";
import { standIn } from "../support/stand-in.ts";
import { until } from "../support/until.ts";

/** It defers the first mail, as a server with greylisting does. */
const SMTP = `
import asyncio, base64, email, email.policy, json
from aiosmtpd.smtp import SMTP
class Handler:
    count = 0
    async def handle_DATA(self, server, session, envelope):
        Handler.count += 1
        if Handler.count == 1: return "451 Try again later"
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        [file] = mail.iter_attachments()
        print(json.dumps({"to": envelope.rcpt_tos, "subject": mail["subject"], "id": mail["message-id"].strip(),
            "text": mail.get_body().get_content(), "name": file.get_filename(), "type": file.get_content_type(),
            "file": base64.b64encode(file.get_content()).decode()}), flush=True)
        return "250 OK"
loop = asyncio.new_event_loop()
server = loop.run_until_complete(loop.create_server(lambda: SMTP(Handler(), hostname="test", loop=loop), "127.0.0.1", 0))
print(server.sockets[0].getsockname()[1], flush=True)
loop.run_forever()`;
const MINUTE_MS = 60_000;

test("the week's workbook arrives once, after a blackout and a deferral, with its figures and its log", async () => {
  const server = spawn("/usr/bin/python3", ["-c", SMTP], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => {
    server.kill();
    return ended(server);
  });
  const lines: string[] = [];
  createInterface(server.stdout).on("line", (line) => lines.push(line));
  await until("the mail server's port", () => lines.length > 0);

  const world = new GatewayWorld();
  const { clock } = world;
  const attempts: Promise<unknown>[] = [];
  const mail: typeof sendMail = (...given) => {
    const sending = sendMail(...given);
    attempts.push(sending.catch(() => undefined));
    return sending;
  };
  const office = {
    name: "office",
    type: "email",
    from: "farm@example.com",
    to: ["vet@example.com"],
  } as const;
  const receiver = receiverOf(
    { ...office, url: `smtp://127.0.0.1:${lines.shift()}`, onlyNamed: true },
    standIn({ mail }),
  );
  const settings = {
    receivers: [receiver],
    rules: [{ name: "Low oxygen", metric: "oxygen", below: 5 }],
    waitSeconds: 0,
  };
  let [notes, reports] = [standIn<NoteService>({}), standIn<SavedReportService>({})];
  const options: Partial<GatewayOptions> = {
    timeZone: "Europe/Berlin",
    alerts: { settings: () => settings },
    features: [
      async (host) => {
        const feature = await openNotes(undefined)(host);
        notes = feature.service;
        return { ...feature, declaredAs: "notes" };
      },
      async (host) => {
        const feature = await openSavedReports(() => [], undefined)(host);
        reports = feature.service;
        return feature;
      },
    ],
  };
  clock.setWallMs(Date.parse("2026-03-08T22:00Z"));
  await world.open(options);
  const tank = await world.device("tank", { metrics: [{ name: "oxygen", unit: "mg/L" }] });
  tank.connect();
  for (const value of [7, 4, 4, 7, 7, 7]) {
    tank.telemetry([value], { areMetrics: true });
    await clock.advance(MINUTE_MS);
  }
  await world.settle(world.gateway.note("tank", { label: "Tank 1" }));
  const reading = { metric: "nitrite", value: 0.25, unit: "mg/L", fromMs: Date.parse("2026-03-07T08:00Z") };
  await world.settle(notes.save({ device: "tank", ...reading }, "ann"));
  await world.settle(notes.save({ device: "tank", text: "=Nets cleaned" }, "ben"));
  await world.settle(
    notes.save({ device: "tank", text: "Another week", fromMs: Date.parse("2026-03-01") }, "ben"),
  );
  await world.settle(
    reports.save({ id: "log", title: "Tägliches Log", on: "last-week", mail: { receiver: "office" } }),
  );
  await clock.advance(2 * MINUTE_MS);

  clock.setWallMs(Date.parse("2026-03-10T09:00Z"));
  await world.crash("power", options);
  // The tank was installed on Saturday at noon.
  const saturday = Array.from({ length: 72 }, (_, at) => ({
    device: "tank",
    metric: "oxygen",
    timeMs: Date.parse("2026-03-07T11:00Z") + at * 10 * MINUTE_MS,
    value: at < 36 ? 6 : 8,
  }));
  const history = new History({ retentionMs: RETENTION_MS });
  await world.state.transaction((transaction) => history.appendAll(transaction, saturday, 0));
  const pass = async (minutes: number): Promise<void> => {
    for (let minute = 0; minute < minutes; minute += 1)
      await clock.advance(MINUTE_MS).then(() => Promise.all(attempts));
  };
  await pass(12);
  await until("the first attempt", () => attempts.length === 1);
  await Promise.all(attempts);
  await until("the mail", () => pass(1).then(() => lines.length > 0));
  await pass(1);
  await world.crash("power", options);
  await pass(15);
  expect([attempts.length, lines.length]).toEqual([2, 1]);
  expect((await world.settle(reports.list())).reports).toMatchObject([
    { nextMailMs: Date.parse("2026-03-16T05:00Z") },
  ]);

  const { file, ...got } = JSON.parse(lines[0] ?? "");
  expect(got).toEqual({
    to: ["vet@example.com"],
    subject: "Tägliches Log, 2026-W10",
    id: expect.stringMatching(/\.log\.2026-W10@example\.com>$/),
    text: expect.stringContaining("- Tank 1, oxygen: 2 min beyond the limits"),
    name: "log-2026-W10.xlsx",
    type: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
  });
  const rowsOf = async (sheet: string) => {
    const [heads = [], ...rows] = await readSheet(Buffer.from(file, "base64"), sheet);
    return rows.map((row) => Object.fromEntries(heads.map((head, at) => [head, row[at]])));
  };
  expect(await rowsOf("Report")).toMatchObject([
    {
      period: new Date("2026-03-07"),
      device_name: "Tank 1",
      readings: 72,
      min: 6,
      max: 8,
      mean: 7,
      lower_limit: 5,
    },
    { period: new Date("2026-03-08"), readings: 6, min: 4, max: 7, minutes_beyond_limits: 2 },
  ]);
  expect(await rowsOf("Readings by hand")).toMatchObject([
    {
      time: new Date("2026-03-07T09:00Z"),
      device: "Tank 1",
      metric: "nitrite",
      value: 0.25,
      unit: "mg/L",
      by: "ann",
    },
  ]);
  expect(await rowsOf("Notes")).toMatchObject([{ note: "=Nets cleaned", by: "ben" }]);
  expect(await rowsOf("Alerts")).toContainEqual(
    expect.objectContaining({ device: "Tank 1", alert: expect.stringContaining("Low oxygen") }),
  );
});
