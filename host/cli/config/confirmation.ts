/** Puts the question of a review to the person at the terminal. */
import { createInterface } from "node:readline";
import { TardigradeError } from "../../../protocols/error.ts";
import type { BridgeOptions } from "../../client/bridge-client.ts";
import type { ConfigFile } from "../../config/config-file.ts";
import { questionIn } from "../../model/settings-question.ts";
import { readStoredDevices } from "../../server/export/stored-devices.ts";
import { withGateway } from "../../server/settings/folder.ts";
import { type Review, type ReviewedGateway, reviewOf } from "../../server/settings/review/review.ts";
import { note } from "../../terminal/output.ts";

export interface Asking {
  readonly yes?: boolean;
  readonly json?: boolean;
  readonly isRollback?: boolean;
  readonly login?: Partial<BridgeOptions>;
}

/** Makes a change. If its review has a question, it asks, and makes the change again. No lock is held meanwhile. */
export async function withConfirmation<Result>(
  file: ConfigFile,
  { yes = false, json = false, isRollback = false, login = {} }: Asking,
  change: (review: Review) => Promise<Result>,
): Promise<Result> {
  const gateway: ReviewedGateway = {
    devices: () => readStoredDevices(file.data),
    switching: (rules) =>
      withGateway(file, login, async (bridge) => (await bridge.request("rules/switching", rules)).sentences),
    reports: () => withGateway(file, login, async (bridge) => (await bridge.request("reports")).reports),
  };
  try {
    return await change(reviewOf(file, gateway, { isConfirmed: yes, isRollback }));
  } catch (error) {
    const question = questionIn(error);
    if (question === undefined) throw error;
    if (json || !process.stdin.isTTY)
      throw new TardigradeError(
        "REQUEST_INVALID",
        `${question}\nNothing was changed. To confirm, add --yes.`,
      );
    for (const line of question.split("\n")) note(line);
    if (!(await agrees())) throw new TardigradeError("REQUEST_INVALID", "Nothing was changed.");
    return change(reviewOf(file, gateway, { isConfirmed: true }));
  }
}

async function agrees(): Promise<boolean> {
  const reader = createInterface({ input: process.stdin, terminal: false });
  process.stderr.write("Make this change? [y/N] ");
  try {
    const { value = "" } = await reader[Symbol.asyncIterator]().next();
    return /^y(es)?$/i.test(value.trim());
  } finally {
    reader.close();
  }
}
