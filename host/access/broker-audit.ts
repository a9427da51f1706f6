/**
 * What the audit has of the embedded broker: who connected or could not, and what people told plain devices
 * by their own topics.
 */
import { isTardigradeError } from "../../protocols/error.ts";
import type { ErrorCode } from "../../protocols/table.ts";
import type { BrokerLogin, Delivery } from "../io/seams.ts";
import type { AccessControl } from "./access-control.ts";
import { type Audit, auditOf } from "./audit.ts";
import { commandTopics } from "./command-topics.ts";
import { nameOf, type Principal } from "./principal.ts";

const isCommand = commandTopics();
const PAYLOAD_BYTES_MAX = 500;

type Login = (login: BrokerLogin) => Promise<Principal | ErrorCode>;

/** Devices come and go with their radio; only people, programs and refusals are told. */
export function auditedLogin(
  login: Login,
  options: { readonly audit: Audit; readonly access: AccessControl },
): Login {
  const { audit, access } = options;
  return async (asked) => {
    const refused = (code: ErrorCode): void => {
      // A name that nobody has may be a password in the wrong field.
      const target = access.isName(asked.username) ? (asked.username as string) : "";
      const who = { sender: `somebody at ${asked.address}`, address: asked.address };
      audit.add({ ...auditOf(who, "connect", target), outcome: code });
    };
    try {
      const who = await login(asked);
      if (typeof who === "string") refused(who);
      else if (who.kind === "user")
        audit.add({
          ...auditOf({ sender: nameOf(who), address: asked.address }, "connect", ""),
          outcome: "ok",
        });
      return who;
    } catch (error) {
      refused(isTardigradeError(error) ? error.code : "INTERNAL");
      throw error;
    }
  };
}

export function auditCommands(audit: Audit): (delivery: Delivery, principal: Principal) => void {
  return (delivery, principal) => {
    const { topic, payload } = delivery;
    // What is said below tardi/ the gateway writes down itself, with how it ended.
    if (principal.kind === "device" || topic.startsWith("tardi/") || !isCommand(topic)) return;
    const text = new TextDecoder().decode(payload.subarray(0, PAYLOAD_BYTES_MAX));
    audit.add({ ...auditOf(delivery, "publish", topic), args: parsed(text), outcome: "ok" });
  };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
