// @needs chromium
/** A brewer keeps the record of a batch on a phone. */
import { expect, test } from "vitest";
import { openNotes } from "../../host/gateway/services/notes/notes.ts";
import { brewery } from "../support/page/brewery.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

test("a batch gets a note and a reading by hand, which its chart and its report show", async () => {
  await using stack = new AsyncDisposableStack();
  const site = stack.adopt(
    await brewery({
      gateway: {
        features: [async (host) => ({ ...(await openNotes(undefined)(host)), declaredAs: "notes" })],
      },
    }),
    (one) => one.close(),
  );
  const page = await stack
    .use(await launchBrowser())
    .newPage({ viewport: { width: 390, height: 844 }, hasTouch: true, timezoneId: "Asia/Tokyo" });
  const failures: Error[] = [];
  page
    .on("pageerror", (error) => failures.push(error))
    .on("dialog", (dialog) => dialog.accept())
    .setDefaultTimeout(60_000);
  const notes = page.getByRole("region", { name: "Notes" });
  const daysAgo = (days: number) =>
    new Date(site.clock.wallMs() + (9 - 24 * days) * 3_600_000).toISOString().slice(0, 16);
  const add = async (name: string, fields: Record<string, string>) => {
    await notes.getByRole("button", { name }).tap();
    for (const [label, text] of Object.entries(fields))
      await notes.getByLabel(label, { exact: true }).fill(text);
    await notes.getByRole("button", { name: "Save" }).tap();
    await notes.getByRole("form").waitFor({ state: "detached" });
  };
  const start = daysAgo(3);
  await page.goto(`${site.url}#/device/fv-4?from=7d`);
  // Neither a held key nor half a date saves anything.
  await notes.getByRole("button", { name: "Add a note" }).focus();
  await page.keyboard.down("Enter");
  await notes.getByLabel("Text").fill("Unfinished");
  await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await notes.getByLabel("Time").pressSequentially("1201");
  await notes.getByRole("button", { name: "Save" }).tap();
  await notes.getByRole("button", { name: "Cancel" }).tap();
  await add("Start a period", { Name: "B104 IPA", Start: start });
  await add("Add a note", { Text: "Hops", Time: daysAgo(2) });
  await add("Edit Hops", { Text: "Dry hops <b>added</b>" });
  await add("Enter a reading", { "What was measured": "temperature", Value: "22.4", Time: daysAgo(1) });
  await page.getByText("3 notes, alerts and events on the chart").waitFor();
  await notes.getByRole("button", { name: "End B104 IPA" }).tap();
  await notes.getByText("running").waitFor({ state: "detached" });
  await expectUsable(page, "notes");
  await notes.getByRole("link", { name: "Report of B104 IPA" }).tap();
  await page.getByText(`FV 4, from ${start.replace("T", " ")}:00 to`).waitFor();
  expect(await notes.getByRole("listitem").allInnerTexts()).toEqual([
    expect.stringContaining("Dry hops <b>added</b>"),
    expect.stringContaining("temperature 22.4 °C by hand"),
  ]);
  expect(await page.getByRole("region", { name: "Figures" }).innerText()).toMatch(
    /target FV 4\s+Minimum\s+18 °C\s+Maximum\s+21 °C.*gravity Spindle 4/s,
  );
  await page.locator(".uplot").waitFor();
  await expectUsable(page, "period");
  await page.emulateMedia({ media: "print" });
  expect(await page.locator("button:visible").count()).toBe(0);
  expect(failures).toEqual([]);
}, 300_000);
