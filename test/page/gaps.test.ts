// @needs chromium
/** A chart draws nothing for the time in which a board was dead, also beside a board that kept sending. */
import { expect, onTestFinished, test } from "vitest";
import { launchBrowser } from "../support/page/browser.ts";
import { pageSite } from "../support/page/page-site.ts";
import { expectUsable } from "../support/page/usable.ts";

const MINUTE_MS = 60_000;

test("a chart with two lines has the gap of one of them, in its picture and in its tooltip", async () => {
  const [site, browser] = await Promise.all([pageSite(2), launchBrowser()]);
  onTestFinished(() => browser.close().then(site.close));
  const fromMs = Math.floor(site.clock.wallMs());
  await site.pass(6 * MINUTE_MS);
  site.kill("north-01");
  await site.pass(13 * MINUTE_MS);
  site.revive("north-01");
  await site.pass(6 * MINUTE_MS);
  const page = await browser.newPage();
  const lines = "s=north-01.temperature&s=south-01.temperature";
  await page.goto(`${site.url}#/charts?${lines}&from=${fromMs}&to=${fromMs + 25 * MINUTE_MS}`);
  await page.getByText("single readings").waitFor();
  /** Returns for each line whether the canvas has its colour at a minute. */
  const drawnAt = (minute: number): Promise<boolean[]> =>
    page.evaluate((share) => {
      const canvas = document.querySelector(".plot canvas") as HTMLCanvasElement;
      const over = document.querySelector(".u-over") as HTMLElement;
      const x = (over.offsetLeft + share * over.offsetWidth) * devicePixelRatio;
      const { data } = (canvas.getContext("2d") as CanvasRenderingContext2D).getImageData(
        x,
        0,
        4,
        canvas.height,
      );
      return [...document.querySelectorAll(".legend .swatch")].map((swatch) => {
        const colour = (getComputedStyle(swatch).backgroundColor.match(/\d+/g) ?? []).map(Number);
        return data.some(
          (_, at) =>
            at % 4 === 0 && colour.every((part, index) => Math.abs(Number(data[at + index]) - part) < 20),
        );
      });
    }, minute / 25);
  await page.locator(".u-over").waitFor();
  await expect.poll(() => drawnAt(3), { timeout: 20_000 }).toEqual([true, true]);
  for (const minute of [7, 10, 15, 18]) {
    expect(await drawnAt(minute), `minute ${minute}`).toEqual([false, true]);
    const { width = 0 } = (await page.locator(".u-over").boundingBox()) ?? {};
    await page.locator(".u-over").hover({ position: { x: (width * minute) / 25, y: 50 } });
    await expect
      .poll(() => page.locator(".tooltip strong").allTextContents(), { timeout: 20_000 })
      .toEqual(["–", expect.stringContaining("°C")]);
  }
  expect(await drawnAt(22)).toEqual([true, true]);
  await expectUsable(page, "gap-with-two-lines");
});
