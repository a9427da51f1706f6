// @module-tag slow
// @module-tag own-process
/** Commands find a secure gateway in its folder, by its configuration, or by a remembered log-in. */
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { buildProgram } from "../../../host/cli/main.ts";
import { configOf } from "../../../host/config/config-file.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { isLeftOut } from "../../../host/server/backup/backup.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { dialogue, outputOf, scratchFolder, tardi } from "../../support/command-line.ts";

const root = scratchFolder();
const saved = join(root, "login.json");
const { prints, fails, shows } = dialogue();

/** Returns the options with which `tardi devices` would connect. */
async function optionsOf(...words: string[]) {
  const program = buildProgram();
  const devices = program.commands.find((command) => command.name() === "devices")?.action(() => undefined);
  await outputOf(() => program.parseAsync(["devices", ...words], { from: "user" }));
  const { url, password } = devices?.opts() ?? {};
  return { url, password };
}

test("commands need no options, and a saved password goes only to its own gateway", async () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  vi.stubEnv("TARDIGRADE_LOGIN", saved);
  mkdirSync(join(root, "farm"));
  process.chdir(join(root, "farm"));
  const { password, authority } = JSON.parse(
    await tardi(`gateway init --site farm --admin ana --json --data ${join(root, "data")}`),
  );
  const ports = [...(await freePorts(4))];
  const text = readFileSync("tardigrade.yaml", "utf8")
    .replaceAll("0.0.0.0", "127.0.0.1")
    .replace(/port: \d+/g, () => `port: ${ports.pop()}`);
  writeFileSync("tardigrade.yaml", `${text}log: { level: silent }\n`);
  const gateway = await runGateway(configOf(undefined).config);
  const url = await prints("devices", /to site farm yet\. Connect one to (\S+),/);
  await fails("devices --username ana", "UNAUTHORIZED");

  const former = await optionsOf();
  await prints("token local", "log in as an admin");
  expect(await optionsOf()).not.toEqual(former);
  expect(JSON.parse(await tardi("token list --json"))).toMatchObject([{ name: "local-commands" }]);
  expect(isLeftOut("local-commands")).toBe(true);
  await shows("devices", "to site farm yet");

  process.chdir(root);
  await prints("devices --config farm/tardigrade.yaml", "to site farm yet");
  const login = `login ${url} --site farm --username ana --ca ${authority}`;
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", "not her password");
  await fails(login, "UNAUTHORIZED");
  expect(existsSync(saved)).toBe(false);
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", password);
  await prints(login, `Commands go to site farm at ${url}, as ana.`);
  await prints("devices", "No device has connected");
  vi.stubEnv("TARDIGRADE_MQTT_PASSWORD", undefined);
  if (process.platform !== "win32") expect(statSync(saved).mode & 0o077).toBe(0);
  await prints("devices", /^Site farm at .*\nNo device has connected/);
  expect(await optionsOf("--url", "mqtt://other")).toEqual({ url: "mqtt://other" });
  const unset = { url: "mqtt://127.0.0.1:1883" };
  expect(await optionsOf("--site", "other")).toEqual(unset);

  await gateway.close();
  process.chdir("farm");
  expect(await optionsOf()).toMatchObject({ url });
  writeFileSync("tardigrade.yaml", text.replaceAll("tls: { cert: auto, key: auto }", ""));
  expect(await optionsOf()).toEqual(unset);
  process.chdir(root);
  writeFileSync(saved, "{");
  await expect(optionsOf()).rejects.toThrow("Run `tardi login` again");
  await prints("logout", "forgotten");
  expect(await optionsOf()).toEqual(unset);
});
