// Runs head office and three shops on this machine, with imitated devices. The data stays in `run`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { delimiter, resolve } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { imitateMeter, imitateShop } from "./imitations.mjs";

const [OFFICE, PAGER] = ["http://127.0.0.1:8090", "http://127.0.0.1:8099"];

process.chdir(import.meta.dirname);
const env = {
  ...process.env,
  PATH: resolve("node_modules/.bin") + delimiter + process.env.PATH,
  STAFF_HOOK: `${PAGER}/staff`,
  HEARTBEAT_URL: `${PAGER}/heartbeat`,
  DUTY_HOOK: `${PAGER}/duty`,
};
const children = new Set();
const switches = new Map();
const pages = [];

process.on("exit", () => {
  for (const child of children) child.kill();
});
for (const signal of ["SIGINT", "SIGTERM"])
  process.once(signal, async () => {
    await Promise.all([...children].map((child) => child.kill() && once(child, "exit")));
    process.exit();
  });

function start(command, args, options, failure) {
  const child = spawn(command, args, { env, ...options });
  children.add(child);
  return child.on("exit", (code) => {
    children.delete(child);
    if (!code || child.killed) return;
    console.error(failure);
    process.exit(1);
  });
}

/** Runs `tardi gateway run` or `tardi fleet run` in a folder of its own, and waits until it is ready. */
async function serve(kind, name, settings, url) {
  const cwd = `run/${name}`;
  mkdirSync(cwd, { recursive: true });
  writeFileSync(`${cwd}/${kind === "fleet" ? "fleet" : "tardigrade"}.yaml`, settings);
  const log = openSync(`${cwd}/log.txt`, "a");
  const child = start(
    "tardi",
    [kind, "run"],
    { cwd, stdio: ["ignore", log, log] },
    `The server of ${name} has stopped. The reason is in ${cwd}/log.txt.`,
  );
  while (!(await fetch(`${url}/readyz`).catch(() => undefined))?.ok) await sleep(500);
  return child;
}

async function openShop(site, at) {
  const [mqttPort, httpPort, meterPort] = [1891 + at, 8081 + at, 5021 + at];
  const url = `http://127.0.0.1:${httpPort}`;
  const common = readFileSync("tardigrade.yaml", "utf8")
    .replace(/^site: .*/m, `site: ${site}`)
    .replace("port: 5021", `port: ${meterPort}`);
  imitateMeter(meterPort);
  const open = () =>
    serve("gateway", site, `${common}\nmqtt: { port: ${mqttPort} }\nhttp: { port: ${httpPort} }\n`, url);
  let gateway = await open();
  const outage = async (isOn) => {
    if (isOn) gateway.kill("SIGKILL");
    else if (gateway.killed) gateway = await open();
  };
  for (const [name, set] of Object.entries({
    ...imitateShop(site, `mqtt://127.0.0.1:${mqttPort}`),
    outage,
  })) {
    switches.set(`/${site}/${name}/on`, () => set(true));
    switches.set(`/${site}/${name}/off`, () => set(false));
  }
  // The shop is open once its seven devices have connected, and have got their names from tardigrade.yaml.
  const listDevices = async () => (await (await fetch(`${url}/api/devices`)).json()).devices;
  while ((await listDevices()).filter(({ label }) => common.includes(`label: ${label}`)).length < 7)
    await sleep(500);
  return `Shop ${site}: ${url}`;
}

/** Takes the place of the pagers, and lets you cause trouble. */
async function answer(request) {
  if (request.url === "/heartbeat") return "ok";
  if (request.method === "GET") return pages.join("\n");
  if (request.url === "/staff" || request.url === "/duty") {
    const { site, status, alert } = await json(request);
    if (pages.push(`To ${request.url.slice(1)}: ${site} ${alert.code} ${status}: ${alert.summary}`) > 100)
      pages.shift();
    console.log(pages.at(-1));
  } else if (switches.has(request.url)) await switches.get(request.url)();
  else throw new Error(`Choose one of these:\n${[...switches.keys()].join("\n")}`);
  return "ok";
}

createServer((request, response) =>
  answer(request).then(
    (text) => response.end(`${text}\n`),
    (error) => response.writeHead(400).end(`${error.message}\n`),
  ),
).listen(new URL(PAGER).port, "127.0.0.1");
await serve("fleet", "office", readFileSync("fleet.yaml"), OFFICE);
const shops = await Promise.all(["north", "east", "south"].map(openShop));
// At a later start, head office has the dashboard already and refuses this.
await fetch(`${OFFICE}/api/dashboards`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: readFileSync("office.json"),
});
console.log([`Head office: ${OFFICE}`, ...shops, "Everything is running. Press Ctrl-C to stop."].join("\n"));
