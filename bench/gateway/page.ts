/**
 * How fast and smooth the dashboard is with 5,000 devices that report every ten seconds. Chromium paints
 * without a graphics card, on the same cores as the gateways.
 */
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import type { Browser, Page } from "playwright-core";
import { freePort } from "../../host/io/free-ports.ts";
import build from "../../test/support/global-setup.ts";
import { launchBrowser } from "../../test/support/page/browser.ts";
import { ended, running } from "../../test/support/processes.ts";
import { until } from "../../test/support/until.ts";
import { interleave, median, type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const DEVICES = 5000;
/** How much longer the view may take to load than with a tenth of the devices. */
const RATIO_MAX = 3;
const VIEWPORT = { width: 1440, height: 900 };

export async function pageSuite({ rounds, scale, folder }: SuiteOptions): Promise<BenchRow[]> {
  await build();
  await using small = await startFleet(scaled(DEVICES / 10, scale), folder);
  await using large = await startFleet(10 * small.devices, folder);
  await using browser = await launchBrowser();
  const times = await interleave(rounds, {
    small: () => timeLoad(browser, small),
    large: () => timeLoad(browser, large),
  });
  const smallMs = median(times.get("small") ?? []);
  await using page = await browser.newPage({ viewport: VIEWPORT });
  await load(page, large);
  return [
    benchRow({
      claim: `the fleet view loads ${large.devices} devices`,
      unit: "ms",
      better: "less",
      goal: 1,
      ours: median(times.get("large") ?? []),
      peer: { name: `${RATIO_MAX} times ${small.devices} devices`, version: "", value: RATIO_MAX * smallMs },
      checksum: "",
      note: `${small.devices} devices take ${smallMs.toFixed(0)} ms; ${await measureSmoothness(page)}`,
    }),
  ];
}

type Fleet = Awaited<ReturnType<typeof startFleet>>;

async function startFleet(devices: number, parent: string) {
  const folder = mkdtempSync(join(parent, "page-"));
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
    async [Symbol.asyncDispose]() {
      clearInterval(reports);
      await client.endAsync();
      gateway.kill();
      await ended(gateway);
    },
  };
}

/** A new page has an empty cache. */
async function timeLoad(browser: Browser, fleet: Fleet): Promise<number> {
  await using page = await browser.newPage({ viewport: VIEWPORT });
  return await load(page, fleet);
}

/** Opens the fleet view, and returns how many milliseconds it takes to count all devices. */
async function load(page: Page, { devices, url }: Fleet): Promise<number> {
  await page.goto(url, { waitUntil: "commit" });
  return page.evaluate(async (text) => {
    while (!document.body?.textContent?.includes(text)) await new Promise(requestAnimationFrame);
    return performance.now();
  }, `${devices} of ${devices}`);
}

const quantile = (times: readonly number[], share: number): number =>
  times.toSorted((a, b) => a - b)[Math.ceil(share * times.length) - 1] ?? Number.NaN;

async function measureSmoothness(page: Page): Promise<string> {
  const samples = await page.evaluate(async () => {
    const frame = () => new Promise<number>(requestAnimationFrame);
    const [scrollFrame, keyToPaint]: [number[], number[]] = [[], []];
    for (let lastMs = await frame(); scrollFrame.length < 600;) {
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
    return { "a frame while scrolling": scrollFrame, "a key in the search": keyToPaint };
  });
  return Object.entries(samples)
    .map(
      ([name, times]) =>
        `${name} takes ${median(times).toFixed(0)} ms (95 %: ${quantile(times, 0.95).toFixed(0)} ms)`,
    )
    .join("; ");
}
