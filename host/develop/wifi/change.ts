/** Checks what the user gives `tardi wifi change`, and explains why a board has not kept it. */
import {
  brokerUrls,
  checkBrokers,
  checkDevicePassword,
  checkSettingsBytes,
} from "../../../boards/flashers/wifi-console.ts";
import { checkNetworkName, checkNetworkPassword } from "../../../boards/flashers/wifi-settings.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import { type ChangedSettings, encodeChange, keyOfPassword } from "../../client/wifi-seal.ts";
import { brokersOf, explained, readAuthority, wordsAndReason } from "./esp32.ts";

export interface ChangeOptions {
  readonly network?: string;
  readonly gateway?: string;
  /** A file, or false for the public authorities. */
  readonly ca?: string | false;
  readonly newPassword?: boolean;
}

const REASONS: ReadonlyMap<string, string> = new Map([
  ["busy", "Somebody is changing its network by USB. Try again in a minute."],
  ["connecting", "The trial ended while the board was still connecting. Give a longer --trial."],
  ["insecure", "They would leave it without TLS, or without a password."],
  ["interrupted", "It has restarted, or somebody else has changed its settings meanwhile. Try again."],
  ["not saved", "They worked, but its flash did not take them. The flash may be full or worn out."],
  [
    "online",
    "A broker accepted the board, but this command did not hear it there. If that broker belongs to another gateway, name it with --new-url.",
  ],
  ["too long", "They do not fit into the board. Name fewer nodes or certificates."],
  ["wrong password", "The network refused the password."],
]);

/** Asks for the passwords. `hash` is that of the device's password, if it is known. Throws ARGUMENT. */
export async function prepareChange(
  device: string,
  { network, gateway, ca, newPassword }: ChangeOptions,
  hash: string | undefined,
  ask: (questions: readonly string[]) => Promise<readonly string[]>,
): Promise<{ readonly key: Buffer; readonly settings: ChangedSettings }> {
  checkDeviceId(device);
  if ((network ?? gateway ?? ca ?? newPassword) === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      "Name what changes, with --network, --gateway, --ca or --new-password.",
    );
  if (network !== undefined) checkNetworkName(network);
  const brokers = gateway === undefined ? undefined : brokersOf(gateway, true);
  checkBrokers(brokers ?? []);
  const authority = ca === undefined ? undefined : ca === false ? "" : await readAuthority(ca);
  const questions = [
    network !== undefined && `Password of the network ${network}`,
    hash === undefined && `Password of the device ${device}`,
    newPassword === true && `New password of the device ${device}`,
  ];
  const answers = [...(await ask(questions.filter((question) => question !== false)))];
  const [password, present = "", next] = questions.map((question) =>
    question ? answers.shift() : undefined,
  );
  const secret = next?.trim();
  checkNetworkPassword(password ?? "");
  checkDevicePassword(secret ?? "");
  const settings = { network, password, brokers: brokers && brokerUrls(brokers, true), secret, authority };
  checkSettingsBytes(encodeChange(settings));
  return { key: hash === undefined ? keyOfPassword(present.trim()) : Buffer.from(hash, "hex"), settings };
}

export function rollbackError(device: string, reason: string): TardigradeError {
  return new TardigradeError(
    "CONNECTION_FAILED",
    `${device} has not kept the new settings, and is online without them. ${REASONS.get(wordsAndReason(reason)[0]) ?? explained(reason)}`,
  );
}
