/** Joins a site with an invitation, and writes the settings that its nodes share into tardigrade.yaml. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { isTardigradeError, requestError, TardigradeError } from "../../../protocols/error.ts";
import { isLoopback } from "../../api/access.ts";
import { type Admission, ask } from "../../cluster/members/greeting.ts";
import { readInvitation } from "../../cluster/members/invitations.ts";
import { configOf, currentConfig, dataOf } from "../../config/config-file.ts";
import {
  isMember,
  MEMBER_PORT,
  openIdentity,
  readRemoval,
  setMembershipAside,
  writeMembership,
} from "../../config/membership-file.ts";
import { withoutRemovedKeys } from "../../config/removed-keys.ts";
import { dial, JOIN_PROTOCOL } from "../../io/tls/member-port.ts";
import { note } from "../../terminal/output.ts";
import { keepAuthority } from "../authority/authority.ts";
import { setMark } from "../data/folder-marks.ts";
import { hideFromGit } from "../data/git-ignore.ts";
import { type Machine, systemMachine } from "../machine/machine.ts";
import type { NodeOptions } from "./inviting.ts";
import { ownName } from "./own-address.ts";
import { examineFolder, setCredentialsAside, unmergeable } from "./used-folder.ts";

const CONFIG = "tardigrade.yaml";

/** The request to join is one line, of which the inviting node reads 256 KB. */
const DEVICES_CHARS_MAX = 250_000;

/**
 * Makes this folder that of a node. Throws INVITATION_INVALID, REQUEST_INVALID, and what the other node says.
 */
export async function takeUp(
  line: string,
  options: NodeOptions,
  isWitness = false,
  { clock, tls, terminal, openConfig }: Machine = systemMachine(),
): Promise<Admission> {
  const invitation = readInvitation(line);
  if (invitation === undefined)
    throw new TardigradeError(
      "INVITATION_INVALID",
      "That is not an invitation: copy the whole line that `tardi cluster invite` prints, HOST:PORT/…/….",
    );
  const file = openConfig(options);
  const { data } = file;
  try {
    currentConfig(file);
  } catch (error) {
    // The node needs no log-ins of its own, because it gets those of the site.
    if (!isTardigradeError(error) || error.code !== "AUTH_REQUIRED") throw error;
  }
  if (isMember(data) && readRemoval(data) === undefined)
    throw requestError(
      `This folder belongs to a node of a site already: run \`tardi gateway run\`. To move the node, run \`tardi cluster remove\` on its site while it is running, then join.`,
    );
  const { name: gateway = ownName(), port = MEMBER_PORT, host } = options;
  const { devices, hasOldCredentials } = await examineFolder(data);
  if (JSON.stringify(devices).length > DEVICES_CHARS_MAX)
    throw unmergeable(
      data,
      `The folder has data of ${devices.length} third-party devices, which is too many to compare with the site's data.`,
    );
  if (isMember(data)) {
    // From here on the folder is like a restored backup of the node, also if the join fails.
    setMark(data, "restored");
    setMembershipAside(data);
  }
  const shown = terminal.progress(`Joining through ${invitation.address.host}`);
  const identity = await openIdentity(data, gateway);
  const stream = await dial(invitation.address, {
    identity,
    tls,
    protocol: JOIN_PROTOCOL,
    isMember: (fingerprint) => fingerprint.startsWith(invitation.fingerprint),
  });
  const kind = { ...(host === undefined ? {} : { host }), ...(isWitness ? { isWitness } : {}) };
  const request = {
    secret: invitation.secret,
    gateway,
    port,
    ...kind,
    ...(devices.length > 0 && { devices }),
  };
  const admission = await ask(stream, request, clock).catch((error: unknown) => {
    const isStale = isTardigradeError(error) && error.code === "BOOT_STALE" && devices.length > 0;
    throw isStale ? unmergeable(data, error.message) : error;
  });
  shown.done(`${gateway} is ${isWitness ? "a witness" : `node ${admission.node}`} of ${admission.site}`);
  const { site, node, members } = admission;
  if (hasOldCredentials) await setCredentialsAside(data);
  if (admission.authority !== undefined && !(await keepAuthority(data, admission.authority)))
    note(
      "Warning: this node has another certificate authority than its site, so the site's boards will not trust it. " +
        "When it runs, the nodes will share both. To end with one, see docs/guides/tls.md.",
    );
  await writeMembership(data, {
    ...{ version: 1, site, gateway, node, port, isFirst: false, members },
    ...kind,
  });
  // The inviting node may still run an earlier release.
  return { ...admission, settings: withoutRemovedKeys(admission.settings) };
}

/** Throws CONFIG_INVALID where this node would not hear the devices that it is given. */
export function checkBroker({ settings }: Admission, options: NodeOptions): void {
  const { mqtt } = configOf(options.config, options.data).config;
  const { mode } = settings.mqtt as { readonly mode: string };
  if (mqtt.mode !== mode)
    throw new TardigradeError(
      "CONFIG_INVALID",
      `This node has joined, but the site's nodes use mqtt.mode ${mode}: set that here too, then run \`tardi gateway run\`.`,
    );
  if (mode === "embedded" && isLoopback(mqtt.host))
    note(
      "This node's broker is reachable only from this machine. To let devices connect, set mqtt.host " +
        "and mqtt.tls.",
    );
}

/** Any node may come to send the site's alerts, and each judges its own devices by its own rules. */
export function checkAlerts({ settings }: Admission, options: NodeOptions): void {
  const { alerts } = configOf(options.config, options.data).config;
  const site = settings.alerts as Partial<typeof alerts> | undefined;
  for (const list of ["receivers", "rules"] as const) {
    const missing = (site?.[list] ?? []).filter(({ name }) => !alerts[list].some((own) => own.name === name));
    if (missing.length > 0)
      note(
        `Warning: this node lacks the site's alerts.${list} ${missing.map(({ name }) => name).join(", ")}, so some alerts would never be sent. Copy the section alerts from above into its configuration.`,
      );
  }
}

/** The alerts are under YAML's merge key, so that a script may still append a section `alerts` of its own. */
function textOf({ alerts, ...rest }: Admission["settings"]): string {
  if (alerts === undefined) return stringify(rest);
  const comment = "# The site's alerts. A section `alerts` elsewhere in this file replaces them.";
  return `${stringify(rest)}${comment}\n<<:\n${stringify({ alerts }).replaceAll(/^(?=.)/gm, "  ")}`;
}

/** A configuration that is there stays as it is. */
export function configure({ settings }: Admission, path: string = CONFIG): void {
  if (existsSync(path)) {
    note(
      `${path} was not changed, and this node uses it. For comparison, these are the settings of the other nodes (ports may differ):\n${stringify(settings)}`,
    );
    return;
  }
  writeFileSync(path, textOf(settings), { mode: 0o600, flag: "wx" });
  note(`Wrote ${join(process.cwd(), path)}`);
}

/** Joins a site as a gateway, writes its configuration, and checks that against the site's. */
export async function joinSite(line: string, options: NodeOptions): Promise<void> {
  const admission = await takeUp(line, options);
  const path = options.config ?? CONFIG;
  // The file that is written next has the site's passwords.
  hideFromGit(path, dataOf(options), { hasSecrets: !existsSync(path) });
  configure(admission, options.config);
  checkBroker(admission, options);
  checkAlerts(admission, options);
}
