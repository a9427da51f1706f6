/** `tardi wifi change`: new settings for an ESP32 or a Pico W, through its gateway. */
import { TardigradeError } from "../../../protocols/error.ts";
import { connectAndChangeWifi } from "../../client/wifi-client.ts";
import { type ChangeOptions, prepareChange, rollbackError } from "../../develop/wifi/change.ts";
import { Credentials } from "../../server/access/credentials.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { askSecrets } from "../ask-secrets.ts";
import type { SiteOptions } from "../site/site-commands.ts";

interface Options extends SiteOptions, ChangeOptions {
  readonly data?: string;
  readonly newUrl?: string;
  readonly trial: number;
  readonly wait: number;
}

export async function wifiChange(device: string, options: Options, ask = askSecrets): Promise<void> {
  const { data, newUrl, trial, wait } = options;
  const hash = data === undefined ? undefined : passwordHashOf(device, data);
  const prepared = await prepareChange(device, options, hash, ask);
  const steps = {
    waiting: `Waiting up to ${wait} s for ${device}.`,
    trying: `${device} tries the new settings for up to ${trial} s. It keeps them only if this command is still running.`,
  };
  const outcome = await connectAndChangeWifi(options, newUrl, {
    ...prepared,
    device,
    trialSeconds: trial,
    waitSeconds: wait,
    onStep: (step) => note(steps[step]),
  });
  if (!outcome.isKept) throw rollbackError(device, outcome.reason);
  if (options.json) printJson({ device, isKept: true });
  else print(`${device} is online with the new settings, and has saved them.`);
}

function passwordHashOf(device: string, data: string): string {
  const known = new Credentials(data).read().devices.find(({ id }) => id === device);
  if (known !== undefined) return known.hash;
  throw new TardigradeError(
    "NOT_FOUND",
    `The folder ${data} has no log-in of the device ${device}. Name the gateway's data folder, or leave out --data and enter the device's password.`,
  );
}
