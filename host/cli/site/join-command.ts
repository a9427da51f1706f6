/**
 * `tardi cluster join`: takes up an invitation, writes what the site's boxes have alike into this folder's
 * tardigrade.yaml, and runs the gateway. A witness joins alike, and has neither.
 */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { TardigradeError } from "../../../protocols/error.ts";
import { isLoopback } from "../../api/access.ts";
import { type Admission, ask } from "../../cluster/members/greeting.ts";
import { readInvitation } from "../../cluster/members/invitations.ts";
import { systemClock } from "../../io/clock.ts";
import { dial, JOIN_PROTOCOL } from "../../io/member-port.ts";
import { configOf } from "../config-file.ts";
import { gatewayCommand } from "../gateway-run.ts";
import { note, progress } from "../output.ts";
import type { BoxOptions } from "./invite-command.ts";
import { isMember, MEMBER_PORT, memberFolder, openIdentity, writeMembership } from "./membership-file.ts";
import { ownName } from "./own-address.ts";

const CONFIG = "tardigrade.yaml";

/** Exit code of the gateway that it runs. */
export async function joinCommand(
  line: string,
  options: BoxOptions & { readonly announce?: boolean; readonly run?: boolean },
): Promise<number> {
  const admission = await takeUp(line, options);
  configure(admission, options.config);
  checkBroker(admission, options);
  return options.run === false ? 0 : gatewayCommand(options);
}

/**
 * Makes this folder that of a box. Throws INVITATION_INVALID, REQUEST_INVALID, and what the other box says.
 */
export async function takeUp(line: string, options: BoxOptions, isWitness = false): Promise<Admission> {
  const invitation = readInvitation(line);
  if (invitation === undefined)
    throw new TardigradeError(
      "INVITATION_INVALID",
      "That is no invitation: copy the whole line that `tardi cluster invite` prints, HOST:PORT/…/….",
    );
  const { config } = configOf(options.config, options.data);
  const { data } = config;
  if (isMember(data))
    throw new TardigradeError(
      "REQUEST_INVALID",
      `This folder is that of a box already: run \`tardi gateway run\`. To leave its site, remove ${memberFolder(data)}.`,
    );
  const { name: gateway = ownName(), port = MEMBER_PORT, host } = options;
  const shown = progress(`Joining by ${invitation.address.host}`);
  const identity = await openIdentity(data, gateway);
  const stream = await dial(invitation.address, {
    ...{ identity, protocol: JOIN_PROTOCOL },
    isMember: (fingerprint) => fingerprint.startsWith(invitation.fingerprint),
  });
  const kind = { ...(host === undefined ? {} : { host }), ...(isWitness ? { isWitness } : {}) };
  const request = { secret: invitation.secret, gateway, port, ...kind };
  const admission = await ask(stream, request, systemClock());
  shown.done(`${gateway} is ${isWitness ? "a witness" : `box ${admission.node}`} of ${admission.site}`);
  const { site, node, members } = admission;
  await writeMembership(data, {
    ...{ version: 1, site, gateway, node, port, isFirst: false, members },
    ...kind,
  });
  return admission;
}

/** Throws CONFIG_INVALID where this box would not hear the devices that it is given. */
function checkBroker({ settings }: Admission, options: BoxOptions): void {
  const { mqtt } = configOf(options.config, options.data).config;
  const { mode } = settings.mqtt as { readonly mode: string };
  if (mqtt.mode !== mode)
    throw new TardigradeError(
      "CONFIG_INVALID",
      `This box has joined, but the site's boxes have mqtt.mode ${mode}: set that here too, then run \`tardi gateway run\`.`,
    );
  if (mode === "embedded" && isLoopback(mqtt.host))
    note(
      "Only this machine reaches this box's broker: for devices set mqtt.host, and mqtt.tls if they use it.",
    );
}

/** A configuration that is there stays as it is. */
function configure({ settings }: Admission, path: string = CONFIG): void {
  if (existsSync(path)) {
    note(`${path} stays as it is; the site's boxes have:\n${stringify(settings)}`);
    return;
  }
  writeFileSync(path, stringify(settings), { mode: 0o600, flag: "wx" });
  note(`Wrote ${join(process.cwd(), path)}`);
}
