// @module-tag long
// @needs chromium
/** A customer, who is limited to a tag, follows every link of the dashboard. */
import type { Request } from "playwright-core";
import { expect, test } from "vitest";
import { openCustomerSite } from "../support/gateway/customer-site.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

const OPEN_VIEWS = [
  "/",
  "/alerts",
  "/charts",
  "/dashboards",
  "/device",
  "/logs",
  "/period",
  "/reports",
  "/wall",
];

test("a customer's pages ask for nothing that is refused, and link to nothing that is hidden", async () => {
  await using stack = new AsyncDisposableStack();
  const site = stack.adopt(await openCustomerSite(), ({ close }) => close());
  const password = String(await site.accounts.addUser("ana", "operator", undefined, { tags: ["own"] }));
  const page = await stack.adopt(await launchBrowser(), (browser) => browser.close()).newPage();
  page.setDefaultTimeout(60_000);
  const home = `http://127.0.0.1:${site.httpPort}/`;
  await expect
    .poll(async () =>
      (await page.request.post(`${home}api/session`, { data: { user: "ana", password } })).status(),
    )
    .toBe(200);
  const faults: string[] = [];
  const waiting = new Set<Request>();
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("response", (response) => response.ok() || faults.push(`${response.status()} ${response.url()}`));
  page.on("request", (request) => request.resourceType() === "fetch" && waiting.add(request));
  for (const end of ["requestfinished", "requestfailed"])
    page.on(end as "requestfailed", (request) => waiting.delete(request));
  const show = async (address: string): Promise<void> => {
    // A new document keeps the heading of the view before from passing for that of this view.
    await page.goto("about:blank");
    waiting.clear();
    await page.goto(`${home}#${address}`);
    await page.locator("h1").first().waitFor();
    // A view asks for its data in an effect, which runs after the next frame.
    await page.evaluate(
      "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done))))",
    );
    await expect.poll(() => [...waiting].map((one) => one.url()), { timeout: 60_000 }).toEqual([]);
  };

  const addresses = new Map([
    ["/", "/"],
    ["/reports", "/reports?by=day"],
    ["/device", "/device/own-1"],
  ]);
  const followLinks = async (): Promise<string[]> => {
    for (const address of addresses.values()) {
      await show(address);
      for (const button of await page.getByRole("button", { name: /^(Details|More)$/ }).all())
        await button.dispatchEvent("click");
      expect(await page.content(), address).not.toMatch(/globex/i);
      for (const link of await page
        .locator('a[href^="#"]')
        .evaluateAll((all) => all.map((one) => one.getAttribute("href")))) {
        const view = /\/[a-z]*/.exec(link ?? "")?.[0] ?? "";
        if (!addresses.has(view)) addresses.set(view, link?.slice(1) ?? "");
      }
    }
    return [...addresses.keys()].sort();
  };
  // A view shows its heading before it asks for its data, so a round can miss a link that comes with the data.
  let reached = await followLinks();
  for (let round = 1; round < 5 && reached.length < OPEN_VIEWS.length; round++) reached = await followLinks();
  expect(reached).toEqual(OPEN_VIEWS);

  await show("/alerts");
  const card = page.getByRole("article").filter({ hasText: "low-water" });
  await card.getByRole("button", { name: "Acknowledge" }).click();
  await card.getByText("acknowledged by ana").first().waitFor();
  await card.getByRole("button", { name: /^Shelve/ }).click();
  await card.getByRole("button", { name: "Unshelve" }).click();
  await card.getByRole("button", { name: /^Shelve/ }).waitFor();
  await show("/firmware");
  const totals = (): Promise<string | null> => page.getByText(/\d of \d online/).textContent();
  await expect.poll(totals).toContain("3 of 3 online");
  await site.gateway.note("leaver-1", { removeTags: ["own"] });
  await expect.poll(totals).toContain("2 of 2 online");
  await expectUsable(page, "customer");
  expect(faults).toEqual([]);
});
