/** What one customer, the dashboard and a small export cost in a site of many boards. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { MqttClient } from "mqtt";
import type { Browser } from "playwright-core";
import { median } from "../support/measure.ts";
import { cpuMsDuring, type Measurements, measureExport, usualCpuMs } from "./cost.ts";
import { ADMIN, CustomerSite, idOf, METRICS_OF_BOARD } from "./customer-site.ts";

/** The page has loaded all once it has received nothing for this long. */
const PAGE_QUIET_MS = 1000;

export interface SiteOptions {
  readonly cli: string;
  readonly folder: string;
  readonly boards: number;
  readonly rounds: number;
  readonly browser: Browser;
}

export async function measureSite({
  cli,
  folder,
  boards,
  rounds,
  browser,
}: SiteOptions): Promise<Measurements> {
  await using site = await CustomerSite.start(cli, folder);
  await site.populate(boards);
  const readings = await measureReadings(site, rounds);
  const rows = (4 + 4 * rounds) * METRICS_OF_BOARD;
  return {
    ...readings,
    ...(await measureExport(`an export of ${rows} rows`, cli, site.gateway, ["--device", idOf(0)])),
    ...(await measureRequests(site)),
    "the dashboard's first page": { unit: "MB", value: (await firstPageBytes(site, browser)) / 1e6 },
  };
}

/** Rounds without subscribers come before and after those with them, so that a trend favours neither. */
async function measureReadings(site: CustomerSite, rounds: number): Promise<Measurements> {
  const costsMs = async (count: number): Promise<number[]> => {
    const all: number[] = [];
    for (let round = 0; round <= count; round += 1)
      all.push(await cpuMsDuring(site.gateway.child, () => site.sendReadings()));
    return all.slice(1);
  };
  const before = await costsMs(rounds);
  const clients = await Promise.all(site.tokens.map((token, at) => site.connect(`customer-${at}`, token)));
  await Promise.all(clients.map(subscribe));
  const subscribed = await costsMs(2 * rounds);
  await Promise.all(clients.map((client) => client.endAsync()));
  const value = median(subscribed) / median([...before, ...(await costsMs(rounds))]);
  return { "a reading while all customers subscribe": { unit: "times its cost", value } };
}

async function measureRequests(site: CustomerSite): Promise<Measurements> {
  const [token = ""] = site.tokens;
  const client = await site.connect("customer-0", token);
  const requests = {
    "a customer's /metrics": () => site.ask("/metrics", token),
    "a customer's list of devices": () => site.ask("/api/devices", token),
    "an admin's list with limit=1": () => site.ask("/api/devices?limit=1", ADMIN),
    "a customer's subscription to tardi/#": () => subscribe(client),
  };
  const measured: Measurements = {};
  for (const [claim, request] of Object.entries(requests))
    measured[claim] = { unit: "ms of CPU", value: await usualCpuMs(site.gateway.child, request) };
  return measured;
}

/** The retained messages come before the answer to the second request. */
async function subscribe(client: MqttClient): Promise<void> {
  await client.subscribeAsync("tardi/#");
  await client.unsubscribeAsync("nothing");
}

/** A proxy counts the bytes, because the browser does not report those of the worker that holds the event stream. */
async function firstPageBytes({ gateway }: CustomerSite, browser: Browser): Promise<number> {
  let bytes = 0;
  await using proxy = createServer((near) => {
    const far = connect(gateway.httpPort, "127.0.0.1");
    far.on("data", (data: Buffer) => {
      bytes += data.length;
    });
    far.on("error", () => near.destroy()).pipe(near);
    near.on("error", () => far.destroy()).pipe(far);
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const origin = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await using context = await browser.newContext();
  const page = await context.newPage();
  const login = await fetch(`http://127.0.0.1:${gateway.httpPort}/api/session`, {
    method: "POST",
    headers: { "content-type": "application/json", origin: `http://127.0.0.1:${gateway.httpPort}` },
    body: JSON.stringify({ token: ADMIN }),
  });
  const [name = "", value = ""] = login.headers.getSetCookie()[0]?.split(/[=;]/) ?? [];
  await context.addCookies([{ name, value, url: origin }]);
  await page.goto(origin);
  await page
    .getByText(/^unit-\d+$/)
    .first()
    .waitFor({ timeout: 60_000 });
  for (let before = 0; before !== bytes; await sleep(PAGE_QUIET_MS)) before = bytes;
  return bytes;
}
