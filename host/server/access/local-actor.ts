/** Who works at this machine, for the audit: the account behind sudo, and where an SSH session comes from. */
import { userInfo } from "node:os";
import { resolve } from "node:path";
import { appendAudit } from "../../io/audit/log.ts";
import { systemClock } from "../../io/clock.ts";

export function auditCommand(data: string, action: string, target: string, outcome = "ok"): Promise<void> {
  const { SSH_CONNECTION } = process.env;
  return appendAudit(resolve(data), {
    timeMs: systemClock().wallMs(),
    who: whoIsHere(),
    from: SSH_CONNECTION?.split(" ", 1)[0] ?? "this machine",
    via: "cli",
    action,
    target,
    outcome,
  });
}

export function whoIsHere(): string {
  const { SUDO_USER } = process.env;
  const account = accountName();
  return SUDO_USER === undefined ? account : `${SUDO_USER} as ${account}`;
}

/** Returns the account of the person at this terminal, which may be their user name at the gateway too. */
export function personHere(): string {
  return (process.env.SUDO_USER ?? accountName()).toLowerCase();
}

/** Containers run as numbers that have no name. */
function accountName(): string {
  try {
    return userInfo().username;
  } catch {
    return `user ${process.getuid?.() ?? "unknown"}`;
  }
}
