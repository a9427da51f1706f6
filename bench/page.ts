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

await build();
const folder = mkdtempSync(join(tmpdir(), "tardigrade-page-"));
const [mqtt, http] = [{ port: await freePort() }, { port: await freePort() }];
const config = { mqtt, http, plain: { families: ["zigbee2mqtt"] }, log: { level: "error" } };
writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(config));
const gateway = await running(["gateway", "run", "--announce"], /"ready"/, folder);
process.once("exit", () => gateway.kill());
const client = await connectAsync(`mqtt://127.0.0.1:${mqtt.port}`);
let sent = 0;
const reports = setInterval(() => {
  for (const end = sent + DEVICES / 100; sent < end; sent += 1) {
    const values = { temperature: 15 + (sent % 97) / 10, humidity: 40 + (sent % 31), battery: 90 };
    client.publish(`zigbee2mqtt/north-${sent % DEVICES}`, JSON.stringify(values));
  }
}, 100);
await until("all have reported", () => sent > 1.2 * DEVICES);
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
await page.goto(`http://127.0.0.1:${http.port}/`);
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
console.log(await page.locator(".verdict p").innerText());
console.log(`${DEVICES} devices shown after ${Math.round(loadMs)} ms`);
for (const [name, times] of Object.entries(samples)) {
  const at = (share: number) =>
    times.toSorted((a, b) => a - b)[Math.ceil(share * times.length) - 1]?.toFixed(1);
  console.log(`${name}: median ${at(0.5)} ms, 95 % ${at(0.95)} ms, longest ${at(1)} ms`);
}
await browser.close();
clearInterval(reports);
await client.endAsync();
gateway.kill();
await ended(gateway);
rmSync(folder, { recursive: true });
