/**
 * `tardi doctor`: what on this machine could keep a gateway or a build from working, and what to do about it.
 */

import { existsSync } from "node:fs";
import { access, constants, mkdir, open, rm, rmdir, statfs } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { hasCompiler } from "../../../boards/package-files.ts";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { EMPTY_ACCESS, hasSuspended, SUSPENDED } from "../../access/access-file.ts";
import { tryBroker } from "../../client/broker-login.ts";
import { readAccess } from "../../config/access-files.ts";
import { FEATURE_SECTIONS } from "../../config/feature-sections.ts";
import type { Config } from "../../config/load.ts";
import { valueAt } from "../../config/overrides.ts";
import { platformText, STORAGE_WARNINGS } from "../../config/platform-defaults.ts";
import { externalLogin, furtherListeners } from "../../config/sections/listeners.ts";
import { systemClock } from "../../io/clock.ts";
import { pathOfPort } from "../../io/devices/serial-names.ts";
import { isHeld } from "../../io/machine/lock-file.ts";
import { nodeProblem } from "../../io/machine/node-version.ts";
import { importOptional } from "../../io/machine/optional-package.ts";
import { detectPlatform } from "../../io/machine/platform.ts";
import type { BrokerLogin } from "../../io/mqtt/login.ts";
import { dateOf, nameOf, validityOf } from "../../io/tls/certificate.ts";
import { clientCertificate } from "../../io/tls/client-options.ts";
import { withoutSecrets } from "../../io/yaml/secrets.ts";
import { findSplit } from "../authority/authority.ts";
import { checkCertificates } from "../authority/certificates.ts";
import { readStoredDevices } from "../export/stored-devices.ts";
import { type Finding, finding } from "../finding.ts";
import { findDifferences } from "../settings/file-findings.ts";
import { type DeviceRows, doubtsOf } from "../settings/rule-warnings.ts";
import { examineUplink } from "../uplink/examine.ts";
import { findChangedSteps } from "./changed-steps.ts";
import { findGuesses } from "./guesses.ts";
import { findLostSensorEffects } from "./lost-sensors.ts";
import { findWeaknesses } from "./weaknesses.ts";

const FREE_MB_MIN = 512;
const SYNC_TRIES = 20;
const SYNC_SLOW_MS = 50;

/** Runs every check. `source` names the configuration file. */
export async function examine(config: Config, source: string, warning?: string): Promise<readonly Finding[]> {
  const devices = await readStoredDevices(config.data);
  const isRunning = await isHeld(join(config.data, "lock"));
  return [
    checkNode(),
    checkPlatform(config.data),
    finding("configuration", warning ? "warning" : "ok", warning ?? source),
    ...(await findDifferences(source, config.data)),
    // With a broker of its own a gateway opens no MQTT port: mosquitto may have it.
    config.mqtt.mode === "embedded"
      ? await checkPort("MQTT port", config.mqtt, isRunning, BROKER_THERE)
      : await checkBroker("MQTT broker", externalLogin(config.mqtt)),
    ...(await Promise.all(
      furtherListeners(config.mqtt).map((listener) => checkPort("MQTT listener", listener, isRunning)),
    )),
    ...findWeaknesses(config),
    ...checkSuspension(config.data),
    ...findChangedSteps(config),
    ...findLostSensorEffects(config),
    ...examineRules(config, devices),
    ...findGuesses(config, devices?.values()),
    await checkPort("HTTP port", config.http, isRunning),
    ...(config.forward === undefined ? [] : await examineUplink(config.forward, config.site)),
    ...(config.sparkplug === undefined ? [] : [await checkBroker("Sparkplug", config.sparkplug)]),
    ...checkAuthority(config),
    ...checkClientCertificates(config),
    ...checkCertificates(config, systemClock().wallMs()).map(({ server, state, detail, advice }) =>
      finding(`${server.toUpperCase()} certificate`, state, detail, advice),
    ),
    ...(await checkData(config.data)),
    await checkModule(
      "lmdb",
      "the state store on disk",
      "warning",
      "Run `npm install lmdb`, or set `store.state: memory` (the state is then rebuilt from the log at each start).",
    ),
    ...(await checkSerial(portsOf(config))),
    ...(await checkModbusMaps(config.modbus)),
    ...(hasCompiler()
      ? [await checkModule("assemblyscript", "building firmware", "failed", "npm install assemblyscript")]
      : []),
  ];
}

function examineRules(config: Config, devices: DeviceRows | undefined): readonly Finding[] {
  const { alerts, computed, automations, outputs, interlocks } = config;
  if ([alerts.rules, computed, automations, outputs, interlocks].every((list) => !list?.length)) return [];
  const found = doubtsOf(config, devices).map((doubt) =>
    finding(doubt.entry, "warning", doubt.message, doubt.isUnsure ? "Check the rule." : "Correct the rule."),
  );
  if (devices === undefined)
    found.push(
      finding(
        "rules",
        "warning",
        `the devices in ${config.data} cannot be read`,
        "Run this as the gateway's user.",
      ),
    );
  return found.length > 0 ? found : [finding("rules", "ok", `devices checked: ${devices?.size}`)];
}

function checkSuspension(data: string): readonly Finding[] {
  if (!hasSuspended(readAccess(data) ?? EMPTY_ACCESS)) return [];
  return [finding("log-ins", "warning", "users or tokens cannot log in", SUSPENDED)];
}

function checkPlatform(data: string): Finding {
  const platform = detectPlatform(data);
  const warning = STORAGE_WARNINGS[platform.storage];
  return finding("environment", warning ? "warning" : "ok", platformText(platform), warning);
}

function checkNode(): Finding {
  const problem = nodeProblem(process.versions.node);
  return finding("Node", problem === "" ? "ok" : "failed", `v${process.versions.node}`, problem);
}

function checkAuthority({ authority, data }: Config): readonly Finding[] {
  try {
    const split = authority && findSplit(data);
    return split ? [finding("certificate authority", "warning", split.message, split.advice)] : [];
  } catch (error) {
    return [finding("certificate authority", "failed", (error as Error).message)];
  }
}

function checkClientCertificates({ mqtt, forward, sparkplug }: Config): readonly Finding[] {
  const clients = { forward, sparkplug, mqtt: mqtt.mode === "external" ? externalLogin(mqtt) : undefined };
  return Object.entries(clients).flatMap(([section, login]) => {
    try {
      const leaf = clientCertificate(login?.tls ?? {})?.leaf;
      if (leaf === undefined) return [];
      const problem = validityOf(leaf, systemClock().wallMs());
      const state =
        problem === undefined ? "ok" : problem.code === "CERTIFICATE_EXPIRING" ? "warning" : "failed";
      const [from, to] = [leaf.validFromDate, leaf.validToDate].map((date) => dateOf(date.getTime()));
      return finding(
        `${section}.tls.cert`,
        state,
        `${nameOf(leaf)} is valid from ${from} to ${to}`,
        problem?.advice,
      );
    } catch {
      // The check of the log-in reports a file that cannot be used.
      return [];
    }
  });
}

async function checkBroker(check: string, login: Partial<BrokerLogin>): Promise<Finding> {
  const { url = "" } = login;
  const username = login.password === undefined ? undefined : login.username;
  const problem = await tryBroker({ ...login, url });
  return problem === undefined
    ? finding(check, "ok", `${withoutSecrets(url)} accepts the log-in of ${username ?? "the gateway"}`)
    : finding(check, "failed", problem.detail, problem.advice);
}

const BROKER_THERE =
  " To use a broker that already runs here, such as mosquitto, set mqtt.mode to external and set mqtt.url.";

/** `isRunning` says that a gateway runs on the data folder, which then has its ports. */
function checkPort(
  check: string,
  { host, port }: { readonly host: string; readonly port: number },
  isRunning: boolean,
  more = "",
): Promise<Finding> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) => {
      const taken = error.code === "EADDRINUSE";
      if (taken && isRunning)
        return resolve(
          finding(
            check,
            "warning",
            `${host}:${port} is in use, probably by this gateway, which is running`,
            "If you have changed this port, stop the gateway and check again.",
          ),
        );
      resolve(
        finding(
          check,
          "failed",
          `${host}:${port} ${taken ? "is in use" : error.message}`,
          taken
            ? `Stop the other process (it may be this gateway), or set another port.${more}`
            : "Choose an address of this machine.",
        ),
      );
    });
    server.listen(port, host, () =>
      server.close(() => resolve(finding(check, "ok", `${host}:${port} is free`))),
    );
  });
}

async function checkData(data: string): Promise<readonly Finding[]> {
  const existed = existsSync(data);
  const probe = join(data, ".doctor");
  try {
    await mkdir(data, { recursive: true });
    const { bavail, bsize } = await statfs(data);
    const freeMb = Math.round((bavail * bsize) / 2 ** 20);
    const file = await open(probe, "w");
    const clock = systemClock();
    const times: number[] = [];
    for (let round = 0; round < SYNC_TRIES; round += 1) {
      const from = clock.monotonicMs();
      await file.write("x");
      await file.datasync();
      times.push(clock.monotonicMs() - from);
    }
    await file.close();
    const median = times.sort((a, b) => a - b)[SYNC_TRIES / 2] as number;
    const slow = median > SYNC_SLOW_MS;
    return [
      finding("data folder", "ok", `${data} can be written`),
      finding(
        "free space",
        freeMb < FREE_MB_MIN ? "warning" : "ok",
        `${freeMb} MB`,
        freeMb < FREE_MB_MIN ? "Free some disk space, or lower store.retentionMb." : "",
      ),
      finding(
        "disk sync",
        slow ? "warning" : "ok",
        `${median.toFixed(1)} ms per sync`,
        slow ? "Every acknowledgement waits for a disk sync, so a faster disk lowers latency." : "",
      ),
    ];
  } catch (error) {
    return [
      finding(
        "data folder",
        "failed",
        (error as Error).message,
        "Set `data:` to a folder that this user can write to.",
      ),
    ];
  } finally {
    await rm(probe, { force: true }).catch(ignoring("ENOTDIR", "EACCES", "EROFS"));
    // A gateway may have begun to use the new folder meanwhile.
    if (!existed) await rmdir(data).catch(ignoring("ENOENT", "ENOTDIR", "ENOTEMPTY", "EACCES", "EROFS"));
  }
}

/** A port that is absent may be plugged in later; one without rights stays useless. */
/** Returns the ports of all sources of devices, each with the devices on it. */
function portsOf(config: Config): readonly { readonly port: string; readonly device: string }[] {
  const claims = Object.entries(FEATURE_SECTIONS).flatMap(([key, section]) => {
    const value = valueAt(config, [key]);
    return value === undefined ? [] : (section.claims?.(value) ?? []);
  });
  return [...Map.groupBy([...config.serial, ...claims], ({ port }) => port)].flatMap(([port, users]) =>
    port === undefined ? [] : { port, device: users.map(({ device }) => device).join(", ") },
  );
}

async function checkSerial(
  links: readonly { readonly port: string; readonly device: string }[],
): Promise<readonly Finding[]> {
  if (links.length === 0) return [];
  const ports = await Promise.all(
    links.map(async ({ port, device }) => {
      const check = `port of ${device}`;
      // Whether a device server answers is seen when the gateway connects, and may change any time.
      if (port.startsWith("tcp://")) return finding(check, "ok", `${port}, connected when the gateway runs`);
      const code = await access(await pathOrName(port), constants.R_OK | constants.W_OK).then(
        () => undefined,
        (error: NodeJS.ErrnoException) => error.code,
      );
      if (code === undefined) return finding(check, "ok", `${port} can be opened`);
      if (code === "ENOENT")
        return finding(
          check,
          "warning",
          `${port} does not exist`,
          "Plug the board in. `tardi ports` lists the connected boards.",
        );
      return finding(
        check,
        "failed",
        `${port}: ${code}`,
        "Add the user to the port's group (dialout or uucp).",
      );
    }),
  );
  const module = await checkModule("serialport", "serial links", "failed", "npm install serialport");
  return [module, ...ports];
}

/** It sends no request, because the gateway may be using the device's only connection. */
async function checkModbusMaps(modbus: Config["modbus"]): Promise<readonly Finding[]> {
  if (modbus === undefined) return [];
  const bind = (await import("../../config/modbus-maps.ts")).mapBinder(modbus);
  const { planBatches } = await import("../../gateway/devices/modbus/batches.ts");
  const devices = [...modbus.serial, ...modbus.tcp].flatMap((line) => line.devices);
  return [...new Map(devices.map((device) => [device.map, device]))].map(([name, device]) => {
    const check = `Modbus map ${name}`;
    try {
      const { registers, map } = bind(device);
      const requests = planBatches(registers, map).length;
      return finding(check, "ok", `values: ${registers.length}, requests in each poll: ${requests}`);
    } catch (error) {
      return finding(
        check,
        "failed",
        (error as Error).message,
        "Correct the map; see docs/guides/modbus.md.",
      );
    }
  });
}

/** A name that no port has stays, and is then not found. */
async function pathOrName(port: string): Promise<string> {
  const { systemSerial } = await import("../../io/devices/serial.ts");
  return pathOfPort(port, systemSerial()).catch(() => port);
}

async function checkModule(
  name: string,
  purpose: string,
  state: "warning" | "failed",
  advice: string,
): Promise<Finding> {
  try {
    await importOptional(name, () => import(import.meta.resolve(name)));
    return finding(name, "ok", `for ${purpose}`);
  } catch {
    return finding(name, state, `missing, needed for ${purpose}`, advice);
  }
}
