/** Devices at serial ports, and those that do not speak our protocol. */

import type { Config } from "../../config/load.ts";
import type { Core } from "../../core/core.ts";
import { type Backoff, type BackoffOptions, createBackoff } from "../../core/policy/backoff.ts";
import type { RuleSet } from "../../gateway/links/plain/rule.ts";
import type { ProxySource } from "../../gateway/links/proxy-port.ts";
import { REOPEN } from "../../gateway/links/serial-link.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Meter, SerialPorts } from "../../io/seams.ts";
import type { WifiParts } from "./wifi.ts";

/** What brings in devices that do not speak our protocol. */
export async function sourcesOf(
  { plain, firmata, modbus }: Config,
  parts: {
    readonly core: Core;
    readonly clock: Clock;
    readonly meter: Meter;
    readonly closers: (() => unknown)[];
    /** The nodes of the site replicate their logs. */
    readonly isReplicated?: boolean;
  },
): Promise<ProxySource[]> {
  const sources: ProxySource[] = [];
  if (firmata.length > 0) sources.push(await firmataSource(firmata, parts.core));
  if (modbus !== undefined)
    sources.push(await (await import("./modbus.ts")).modbusSource(modbus, parts.isReplicated === true));
  const { families, topics = {}, rules, controls, plugins } = plain;
  if (families.length + rules.length + plugins.length === 0) return sources;
  const { decodersOf } = await import("../../gateway/links/plain/families.ts");
  const { PlainSource } = await import("../../gateway/links/plain/plain-source.ts");
  const { ruleDecoder } = await import("../../gateway/links/plain/rule.ts");
  const own = rules.length === 0 ? [] : [ruleDecoder({ rules, controls } as RuleSet)];
  const engine = families.includes("homeassistant") ? await import("../../io/templates.ts") : undefined;
  const known = decodersOf(families, { topics, ...(engine && { templates: engine.openTemplates() }) });
  const opened =
    plugins.length === 0 ? undefined : await (await import("./plugins.ts")).openPlugins(plugins, parts);
  if (opened !== undefined) parts.closers.unshift(opened.close);
  return [...sources, new PlainSource([...own, ...known, ...(opened?.decoders ?? [])])];
}

/** Missing packages end the start, as for serial ports. */
async function firmataSource(boards: Config["firmata"], core: Core): Promise<ProxySource> {
  const { FirmataSource } = await import("../../gateway/links/firmata/firmata-source.ts");
  const { johnnyFive, loadFirmata } = await import("../../io/devices/firmata.ts");
  const ports = await openPorts(boards);
  await loadFirmata();
  const bindings = boards.map(({ baud, ...board }) => ({ ...board, baudRate: baud }));
  return new FirmataSource(bindings, { ports, driver: johnnyFive(), backoff: backoffOf(core, REOPEN) });
}

/** A missing package ends the start: a link that can never open would only fill the log. */
async function openPorts(links: readonly { readonly port: string }[]): Promise<SerialPorts> {
  const { loadSerial, systemSerial, tcpAddress } = await import("../../io/devices/serial.ts");
  if (links.some(({ port }) => tcpAddress(port) === undefined)) await loadSerial();
  return systemSerial();
}

export async function serialOptions({ serial, wifi }: Config, parts: WifiParts & { readonly core: Core }) {
  if (serial.length === 0 && wifi === undefined) return {};
  const links = serial.map(({ port, baud, device }) => ({ port, baudRate: baud, device }));
  const wired = { ports: await openPorts(serial), links, backoff: backoffOf(parts.core, REOPEN) };
  return { serial: wifi ? await (await import("./wifi.ts")).withWifi(wired, wifi, parts) : wired };
}

function backoffOf(core: Core, options: BackoffOptions): Backoff {
  return createBackoff({ core, random: systemRandom() }, options);
}
