// @module-tag hunt
// @module-tag release
// @needs chromium
/** The life of a wall screen: restarts, a cut cable, and the end of its token. */
import { afterAll, expect, test, vi } from "vitest";
import { somePeople } from "../support/gateway/access.ts";
import { brewery } from "../support/page/brewery.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { expectUsable } from "../support/page/usable.ts";

vi.setConfig({ testTimeout: 180_000 });
const people = await somePeople();
const site = await brewery({ people });
const browser = await launchBrowser();
const page = await browser.newPage();
await page.clock.install();
afterAll(() => browser.close().then(site.close));

const sees = (text: string) => page.getByText(text).first().waitFor();

async function expectLive(label: string): Promise<void> {
  await sees("live at");
  await site.gateway.note("fv-1", { label });
  await sees(label);
}

test("a token that could change things is refused and not stored", async () => {
  await page.goto(`${site.url}#/wall?token=${people.tokens.operator}`);
  await sees("Use a token with the role viewer");
  expect(await page.context().storageState()).toEqual({ cookies: [], origins: [] });
});

test("the link replaces an admin's session with a viewer's, and its token leaves the address", async () => {
  await page.request.post(`${site.url}api/session`, { data: { token: people.tokens.admin } });
  await page.reload();
  await sees("profile");
  expect(await page.locator("button, input, select").count()).toBe(0);
  await page.goto(`${site.url}#/wall?token=${people.tokens.viewer}`);
  await expect
    .poll(async () => (await page.request.get(`${site.url}api/session`)).json(), { timeout: 30_000 })
    .toMatchObject({ role: "viewer" });
  expect(page.url()).toBe(`${site.url}#/wall`);
});

test("the screen logs in again after the browser has lost its session, and after a restart", async () => {
  await page.context().clearCookies();
  await page.reload();
  await expectLive("After the reload");
  await site.restartApi(async () => {
    await sees("This data is out of date.");
    await expectUsable(page, "wall-stale");
  });
  await expectLive("After the restart");
});

test("the data counts as stale when requests neither fail nor get an answer", async () => {
  const cable = Promise.withResolvers<void>();
  await page.route("**/api/**", (route) => cable.promise.then(() => route.continue()));
  const isStale = async (): Promise<boolean> => {
    await page.clock.fastForward(31_000);
    return page.getByText("This data is out of date.").isVisible();
  };
  await expect.poll(isStale, { timeout: 20_000, interval: 500 }).toBe(true);
  cable.resolve();
  await expectLive("After the repair");
});

test("revoking the token takes the data off the screen", async () => {
  people.access = { ...people.access, tokens: [] };
  await page.clock.fastForward(5000);
  await sees("This screen is logged out");
  expect(await page.locator(".card").count()).toBe(0);
});
