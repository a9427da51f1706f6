/** Tells what a restored gateway needs from its new machine, apart from files. */
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { isLoopback } from "../../api/access.ts";
import { valueAt } from "../../config/overrides.ts";
import { listenAddressesIn, variablesNamedIn } from "../../config/references.ts";
import { hostsOf } from "../authority/authority.ts";
import { pairIn, serverKeyPath } from "../authority/files.ts";

export function adviceForMachine(settings: unknown, data: string): string[] {
  const advice = [...adviceOnAddresses(settings), ...adviceOnNames(settings, data)];
  const variables = variablesNamedIn(settings);
  if (variables.length > 0)
    advice.push(`A backup has no environment variables. Set these for the gateway: ${variables.join(", ")}.`);
  const folder = valueAt(settings, ["backup", "folder"]);
  if (typeof folder === "string" && !existsSync(folder))
    advice.push(`Create or mount the folder ${folder}, or the scheduled backups will fail.`);
  const hook = valueAt(settings, ["virtualAddress", "hook"]);
  if (Array.isArray(hook))
    advice.push(
      `virtualAddress.hook runs ${hook[0]}. A backup has no programs, so check that it is installed.`,
    );
  return advice;
}

/** The address is not changed, because that could open the gateway to a network that it was kept from. */
function adviceOnAddresses(settings: unknown): string[] {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  return listenAddressesIn(settings)
    .filter(({ value }) => isIP(value) && !isLoopback(value) && !["0.0.0.0", "::", ...own].includes(value))
    .map(
      ({ key, value }) =>
        `${key} is ${value}, which is not an address of this machine. Before you start, give the machine that address, or change the setting.`,
    );
}

function adviceOnNames(settings: unknown, data: string): string[] {
  if (valueAt(settings, ["authority"]) === undefined) return [];
  const hosts = hostsOf({
    authority: { names: [valueAt(settings, ["authority", "names"]) ?? []].flat().map(String) },
    http: { publicUrl: String(valueAt(settings, ["http", "publicUrl"])) },
  });
  const before = pairIn(serverKeyPath(data))?.parsed.subjectAltName?.match(/(?<=DNS:)[^,]+/g) ?? [];
  const lost = before.filter((host) => !hosts.includes(host));
  if (lost.length === 0) return [];
  return [
    `Clients keep their passwords and authority.pem, and can reach this machine as ${hosts.join(", ")}. ` +
      `The old machine was also ${lost.join(", ")}. If clients use one of those, move it to this machine ` +
      "and add it to authority.names, or give them a new address.",
  ];
}
