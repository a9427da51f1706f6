/**
 * `tardi cluster alone`: of two nodes without a witness the first decides. Where it is gone for good, this
 * takes the second out of the site; its gateway notices, and serves all devices.
 */
import { requestError } from "../../../protocols/error.ts";
import { configOf } from "../../config/config-file.ts";
import { readMembership, setMembershipAside } from "../../config/membership-file.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note } from "../../terminal/output.ts";
import { askMembers } from "./ask-nodes.ts";

/** Throws REQUEST_INVALID where it is alone, or the others still decide. */
export async function aloneCommand(options: {
  readonly config?: string;
  readonly data?: string;
}): Promise<void> {
  const { config } = configOf(options.config, options.data);
  const membership = readMembership(config.data);
  if (membership === undefined) throw requestError("This gateway already runs alone.");
  if (membership.isWitness === true)
    throw requestError("This is a witness, which serves no devices: run this command on the surviving node.");
  const { boxes: nodes } = await askMembers(config.data, membership);
  const others = nodes.filter(({ gateway }) => gateway !== membership.gateway);
  const alive = others.filter(({ status }) => status !== undefined).map(({ gateway }) => gateway);
  if (alive.length > 0)
    throw requestError(
      `${alive.join(" and ")} is still running, and two separate gateways with the same devices would ` +
        "store everything twice. Stop it first, or check `tardi cluster status`.",
    );
  const aside = setMembershipAside(config.data);
  const invite = nextStep`tardi cluster invite ${{ config: options.config, data: options.data }}`;
  note(
    `${membership.gateway} now runs as a single gateway; its site membership was moved to ${aside}. ` +
      `Never start ${others.map(({ gateway }) => gateway).join(" or ")} again with its old data. To ` +
      `create a new site, run \`${invite}\` while the gateway is running.`,
  );
}
