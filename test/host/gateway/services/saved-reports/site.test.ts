// @module-tag slow
/** A site of three nodes mails each saved report once, although the node in charge dies. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createSimulation } from "../../../../../host/exports/testing.ts";
import { scratchFolder } from "../../../../support/command-line.ts";

const file = join(scratchFolder(), "tardigrade.yaml");
const SETTINGS = `
timeZone: UTC
alerts:
  receivers: [{ name: office, type: email, url: "smtp://127.0.0.1", from: a@example.com, to: [b@example.com], onlyNamed: true }]
reports: [{ id: week, title: Week, on: last-week, mail: { receiver: office, hour: 0 } }]
`;

test("a failover before a mail is due delays it, and one afterwards does not repeat it", async () => {
  const simulation = createSimulation({ seed: 1, at: "2026-03-08T23:56Z" });
  onTestFinished(() => simulation.close());
  writeFileSync(file, SETTINGS);
  const site = await simulation.addSite(file, { nodes: 3 });
  const mails = () => simulation.timeline.flatMap((line) => /mails office: (.*)/.exec(line)?.[1] ?? []);
  await site.request("report/save", {
    id: "day",
    title: "Day",
    on: "yesterday",
    mail: { receiver: "office", hour: 0 },
  });
  await expect(site.request("report/remove", { id: "week" })).rejects.toThrow("in the section reports");
  await simulation.pass("3m");
  for (let failover = 0; failover < 2; failover += 1) {
    site.inject("power cut", { at: site.ownerOf("bridge"), for: "12m" });
    await simulation.pass("13m");
    expect(mails()).toEqual(["Week, 2026-W10", "Day, 2026-03-08"]);
  }
});

test("a saved report keeps its days, which cannot be mailed regularly", async () => {
  const simulation = createSimulation({ seed: 1, at: "2026-03-08T12:00Z" });
  onTestFinished(() => simulation.close());
  writeFileSync(file, SETTINGS);
  const site = await simulation.addSite(file);
  const days = { from: "2026-02-10", to: "2026-02-12" };
  const save = (time: object) => site.request("report/save", { id: "frost", title: "Frost", ...time });
  await expect(save({})).rejects.toThrow("either `on`");
  await expect(save({ ...days, on: "yesterday" })).rejects.toThrow("either `on`");
  await expect(save({ ...days, mail: { receiver: "office" } })).rejects.toThrow("the same in each mail");
  await expect(save({ from: "2026-02-30" })).rejects.toThrow("is not a day");
  await save(days);
  await simulation.pass("2m");
  expect(await site.request("reports", {})).toHaveProperty("reports.1", {
    id: "frost",
    title: "Frost",
    ...days,
    version: 1,
  });
});
