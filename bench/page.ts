/**
 * How smooth the page is with 5,000 devices that report every ten seconds: `node bench/page.ts`, after a
 * build. Chromium paints without a graphics card, on the same cores as the gateway.
 */
import { launchBrowser } from "../test/support/browser.ts";
import { pageSite } from "../test/support/page-site.ts";

const DEVICES = 5000;

const site = await pageSite(DEVICES);
await site.pass(12_000);
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
await page.goto(site.url);
await page.getByText(`${DEVICES} of ${DEVICES}`).waitFor();
const { loadMs, ...samples } = await page.evaluate(async () => {
  const loadMs = performance.now();
  const frame = () => new Promise<number>(requestAnimationFrame);
  const [scrollFrame, keyToPaint]: [number[], number[]] = [[], []];
  for (let lastMs = await frame(); scrollFrame.length < 600; ) {
    scrollBy(0, 50);
    const nowMs = await frame();
    scrollFrame.push(nowMs - lastMs);
    lastMs = nowMs;
  }
  scrollTo(0, 0);
  const search = document.querySelector('[type="search"]') as HTMLInputElement;
  for (let key = 0; key < 45; key += 1) {
    const startMs = performance.now();
    search.value = "north-123".slice(0, key % 9);
    search.dispatchEvent(new Event("input"));
    await frame();
    await new Promise((painted) => setTimeout(painted));
    keyToPaint.push(performance.now() - startMs);
  }
  return { loadMs, scrollFrame, keyToPaint };
});
console.log(`${DEVICES} devices shown after ${Math.round(loadMs)} ms`);
for (const [name, times] of Object.entries(samples)) {
  const at = (share: number) =>
    times.toSorted((a, b) => a - b)[Math.ceil(share * times.length) - 1]?.toFixed(1);
  console.log(`${name}: median ${at(0.5)} ms, 95 % ${at(0.95)} ms, longest ${at(1)} ms`);
}
await browser.close();
await site.close();
