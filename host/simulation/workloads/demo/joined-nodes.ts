/**
 * Gateways with a broker each, made a site by the commands that a user runs: `cluster invite`, `join`, and
 * `remove` for one that lost its disk. All of it stays on loopback.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { TardigradeError } from "../../../../protocols/error.ts";
import { votersOf } from "../../../cluster/members/voters.ts";
import { type Membership, readMembership } from "../../../config/membership-file.ts";
import type { Clock } from "../../../io/seams.ts";
import { openMemberClient } from "../../../server/site/member-client.ts";

const SETTLE_MS = 60_000;
const LOOK_MS = 250;

export interface LocalNode {
  readonly name: string;
  /** Has its tardigrade.yaml. */
  readonly folder: string;
  readonly memberPort: number;
  readonly httpPort: number;
}

/** `host` runs, `node` does not yet. */
export async function joinNode(node: LocalNode, { host }: { readonly host: LocalNode }): Promise<void> {
  const said = await cluster(host, ["invite", "--json", ...placeOf(host)]);
  const { invitation } = JSON.parse(said) as { readonly invitation: string };
  await cluster(node, ["join", invitation, "--no-run", ...placeOf(node)]);
}

export async function replaceNode(node: LocalNode, { host }: { readonly host: LocalNode }): Promise<void> {
  await cluster(host, ["remove", node.name]);
  await joinNode(node, { host });
}

/** A new node votes only when it has caught up; until then the site may not outlive the loss of another. */
export async function untilAllVote(data: string, clock: Clock): Promise<void> {
  const kv = await openMemberClient(data, readMembership(data) as Membership);
  try {
    const endMs = clock.monotonicMs() + SETTLE_MS;
    while (clock.monotonicMs() < endMs) {
      const { members } = await kv.status();
      if (members.filter(({ role }) => role === "voter").length === votersOf(members.length)) return;
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
    }
  } finally {
    kv.close();
  }
  const message = `The nodes did not all become voting members within ${SETTLE_MS / 1000} s; see their output above.`;
  throw new TardigradeError("TIMED_OUT", message);
}

function placeOf({ name, memberPort }: LocalNode): string[] {
  return ["--name", name, "--host", "127.0.0.1", "--port", String(memberPort)];
}

async function cluster({ folder }: LocalNode, args: readonly string[]): Promise<string> {
  const command = [process.argv[1] as string, "cluster", ...args];
  // The command gets a process group of its own, so that it finishes when the user presses Ctrl-C.
  const child = spawn(process.execPath, command, { cwd: folder, detached: true, windowsHide: true });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  if (child.exitCode === 0) return output;
  throw new TardigradeError("INTERNAL", `\`tardi cluster ${args[0]}\` failed in ${folder}: ${errors.trim()}`);
}
