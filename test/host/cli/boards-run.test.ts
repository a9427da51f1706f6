// @module-tag slow
import { spawn } from "node:child_process";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { Credentials } from "../../../host/server/access/credentials.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { usableWiring, writeImage } from "../../../host/simulation/tools/firmware/image-folder.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { tardi } from "../../support/command-line.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { MAIN, running } from "../../support/processes.ts";

test("`tardi boards run` still counts a trap after the board has restarted", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-boards-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const image = join(folder, "image");
  await writeImage(image, await builtApp("firmware/apps/check/app.ts"));
  const port = await freePort();
  const data = `data: ${join(folder, "data")}\nlog: { level: error }\n`;
  const gateway = await runGateway(
    loadConfig(`${data}mqtt: { port: ${port} }\nhttp: { port: 0 }\n`, "x.yaml"),
  );
  onTestFinished(() => gateway.close());
  const url = `mqtt://127.0.0.1:${port}`;
  const boards = await running(
    ["boards", "run", "--image", image, "--url", url, "--ids", "lift-37"],
    /"connected":1/,
    folder,
  );
  onTestFinished(() => void boards.kill("SIGKILL"));

  const device = "/api/devices/lift-37";
  const boot = async (): Promise<number> => (await ask(gateway.httpPort, device)).json.boot;
  const fail = (args: object, timeoutMs: number) =>
    ask(gateway.httpPort, `${device}/commands`, {
      method: "POST",
      body: { name: "fail", args, timeoutMs },
    });
  const firstBoot = await boot();
  // A command that expires on its way is never run, so the timeouts must outlast a stall.
  await fail({}, 30_000);
  await fail({ hang: 1 }, 6000);
  await expect.poll(boot, { timeout: 60_000 }).toBeGreaterThan(firstBoot);

  boards.stdin?.write("stop\n");
  const lines = (await text(boards.stdout as NodeJS.ReadableStream)).trim().split("\n");
  expect(JSON.parse(lines.at(-1) ?? "")).toMatchObject({ type: "final", traps: 1 });
});

test("the boards of an app with a group share a line, and the duty moves when its board loses its power", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-boards-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const app = "firmware/apps/pump-group/app.ts";
  await writeImage(join(folder, "image"), await builtApp(app), undefined, usableWiring(app));
  const port = await freePort();
  const text = `data: ${join(folder, "data")}\nlog: { level: silent }\nmqtt: { port: ${port} }\nhttp: { port: 0 }\n`;
  const gateway = await runGateway(loadConfig(text, "x.yaml"));
  onTestFinished(() => gateway.close());
  const line = `boards run --image image --url mqtt://127.0.0.1:${port} --ids a,b,c`;
  const boards = await running(line.split(" "), /"connected":3/, folder);
  onTestFinished(() => void boards.kill("SIGKILL"));
  const role = async (id: string) =>
    (await ask(gateway.httpPort, `/api/devices/${id}/shadow`)).json.reported.pumps;
  await expect
    .poll(() => Promise.all(["a", "b", "c"].map(role)), { timeout: 90_000 })
    .toEqual(["duty", "standby", "voter"]);
  const state = async () => (await ask(gateway.httpPort, "/api/devices/a")).json.state;
  boards.stdin?.write("off a\n");
  await expect
    .poll(() => Promise.all([state(), role("b")]), { timeout: 90_000 })
    .toEqual(["offline", "duty"]);
  boards.stdin?.write("on a\n");
  await expect
    .poll(() => Promise.all([state(), role("a")]), { timeout: 90_000 })
    .toEqual(["online", "standby"]);
});

test("a board that sleeps disconnects, and connects again at its next boot", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-boards-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const app = await builtApp("test/fixtures/apps/sleeper/app.ts");
  await writeImage(join(folder, "image"), app, undefined, [], undefined, { link: { joinMs: 10 } });
  const port = await freePort();
  const text = `data: ${join(folder, "data")}\nlog: { level: silent }\nmqtt: { port: ${port} }\nhttp: { port: 0 }\n`;
  const gateway = await runGateway(loadConfig(text, "x.yaml"));
  onTestFinished(() => gateway.close());
  const url = `mqtt://127.0.0.1:${port}`;
  const words: string[] = [];
  const client = await connectAsync(url);
  onTestFinished(() => client.endAsync(true));
  // The gateway repeats each word on that topic.
  client.on("message", (_topic, word) => words.at(-1) !== String(word) && words.push(String(word)));
  await client.subscribeAsync("tardi/+/a/availability");
  const boards = await running(
    `boards run --image image --url ${url} --ids a`.split(" "),
    /"connected":1/,
    folder,
  );
  onTestFinished(() => void boards.kill("SIGKILL"));
  await tardi(`command a nap --url ${url}`);
  await expect.poll(() => words, { timeout: 90_000 }).toEqual(["online", "offline"]);
  boards.stdin?.write("off a\non a\n");
  await expect.poll(() => words, { timeout: 90_000 }).toEqual(["online", "offline", "online"]);
});

test("each board logs in with its own password, and a person's log-in is told so", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-boards-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const image = join(folder, "image");
  const data = join(folder, "data");
  const logins = join(folder, "logins.json");
  await writeImage(image, await builtApp("firmware/apps/check/app.ts"));
  for (const id of ["board-01", "board-02"])
    appendFileSync(logins, await tardi(`device add ${id} --data ${data} --json`));
  const password = await new Credentials(data).accounts.addUser("ana", "admin", undefined);
  const port = await freePort();
  const text = `data: ${data}\nlog: { level: silent }\nmqtt: { port: ${port} }\nhttp: { port: 0 }\n`;
  const gateway = await runGateway(loadConfig(text, "x.yaml"));
  onTestFinished(() => gateway.close());
  const line = `boards run --image ${image} --url mqtt://127.0.0.1:${port}`;
  expect(await tardi(`${line} --logins ${logins} --count 3`)).toContain("has no log-in for board-03");
  const boards = await running(`${line} --logins ${logins} --count 2`.split(" "), /"connected":2/, folder);
  boards.kill("SIGKILL");

  const env = { ...process.env, TARDIGRADE_MQTT_PASSWORD: password };
  const asAdmin = spawn(process.execPath, [MAIN, ...`${line} --username ana`.split(" ")], { env });
  onTestFinished(() => void asAdmin.kill("SIGKILL"));
  let said = "";
  for await (const chunk of asAdmin.stderr) {
    said += chunk;
    if (said.includes("board-01:")) break;
  }
  expect(said).toContain("--logins");
});
