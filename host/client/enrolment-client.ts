/** Creates one-time enrolment codes. */
import { hash, randomBytes } from "node:crypto";
import { CODE_BYTES } from "../../boards/definitions/boot-record.ts";
import type { BridgeClient } from "./bridge-client.ts";

/** Returns the code in hexadecimal digits. Only its digest passes the broker. */
export async function createEnrolmentCode(bridge: BridgeClient): Promise<string> {
  const code = randomBytes(CODE_BYTES);
  await bridge.request("enrolment/code", { digest: hash("sha256", code) });
  return code.toString("hex");
}
