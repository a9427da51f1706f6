/**
 * How smooth the page is with 5,000 devices that report every ten seconds: `node bench/page.ts`. Chromium
 * paints without a graphics card, on the same cores as the gateway.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { freePort } from "../host/io/free-ports.ts";
import { launchBrowser } from "../test/support/browser.ts";
import build from "../test/support/global-setup.ts";
import { ended, running } from "../test/support/processes.ts";
import { until } from "../test/support/until.ts";

const DEVICES = 5000;
/** How much longer the view may take to load than with a tenth of the devices. */
const RATIO_MAX = 3;

async function startFleet(devices: number) {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-page-"));
  const [mqtt, http] = [{ port: await freePort() }, { port: await freePort() }];
  const config = { mqtt, http, plain: { families: ["zigbee2mqtt"] }, log: { level: "error" } };
  writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(config));
  const gateway = await running(["gateway", "run", "--announce"], /"ready"/, folder);
  process.once("exit", () => gateway.kill());
  const client = await connectAsync(`mqtt://127.0.0.1:${mqtt.port}`);
  let sent = 0;
  const reports = setInterval(() => {
    for (const end = sent + devices / 100; sent < end; sent += 1) {
      const values = { temperature: 15 + (sent % 97) / 10, humidity: 40 + (sent % 31), battery: 90 };
      client.publish(`zigbee2mqtt/north-${sent % devices}`, JSON.stringify(values));
    }
  }, 100);
  await until("all have reported", () => sent > 1.2 * devices);
  return {
    devices,
    url: `http://127.0.0.1:${http.port}/`,
    loadsMs: [] as number[],
    async [Symbol.asyncDispose]() {
      clearInterval(reports);
      await client.endAsync();
      gateway.kill();
      await ended(gateway);
      rmSync(folder, { recursive: true });
    },
  };
}

/** Opens the fleet view with an empty cache, and records how long it takes to count all devices. */
async function load({ devices, url, loadsMs }: typeof large) {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await page.goto(url, { waitUntil: "commit" });
  const shownMs = await page.evaluate(async (text) => {
    while (!document.body?.textContent?.includes(text)) await new Promise(requestAnimationFrame);
    return performance.now();
  }, `${devices} of ${devices}`);
  loadsMs.push(shownMs);
  return page;
}

const quantile = (times: readonly number[], share: number): number =>
  times.toSorted((a, b) => a - b)[Math.ceil(share * times.length) - 1] ?? Number.NaN;

await build();
await using large = await startFleet(DEVICES);
await using small = await startFleet(DEVICES / 10);
await using browser = await launchBrowser();
for (let turn = 0; turn < 7; turn += 1) for (const fleet of [small, large]) await (await load(fleet)).close();
for (const { devices, loadsMs } of [small, large])
  console.log(`${devices} devices shown after ${quantile(loadsMs, 0.5).toFixed(0)} ms (median)`);
const ratio = quantile(large.loadsMs, 0.5) / quantile(small.loadsMs, 0.5);
console.log(`ratio ${ratio.toFixed(2)} (at most ${RATIO_MAX})`);
if (ratio > RATIO_MAX) process.exitCode = 1;

const page = await load(large);
const samples = await page.evaluate(async () => {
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
  return { scrollFrame, keyToPaint };
});
console.log(await page.locator(".verdict p").innerText());
for (const [name, times] of Object.entries(samples)) {
  const at = (share: number) => quantile(times, share).toFixed(1);
  console.log(`${name}: median ${at(0.5)} ms, 95 % ${at(0.95)} ms, longest ${at(1)} ms`);
}
