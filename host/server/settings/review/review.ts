/**
 * Reviews a change of the settings before it is saved, for the API and the command line alike. It refuses a change
 * that removes what another entry needs. A change that would switch something is refused with a question, which the
 * page and the command line put to a person, and is then sent again with `isConfirmed`.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { messageOf, TardigradeError } from "../../../../protocols/error.ts";
import type { ConfigFile } from "../../../config/config-file.ts";
import type { Config } from "../../../config/load.ts";
import type { SavedReports } from "../../../model/schemas/saved-reports.ts";
import type { RuleChange } from "../../../model/service/automations.ts";
import { questionError } from "../../../model/settings-question.ts";
import type { DeviceRows } from "../rule-warnings.ts";
import { type Before, entriesBefore, removedKeys, ruleChangeOf } from "./entries.ts";
import { brokenNeeds } from "./needs.ts";

/** A message has at most this many sentences, and then counts the others. */
const SENTENCES_MAX = 20;

/** What a review asks of the gateway. The last two reject if it is not running. */
export interface ReviewedGateway {
  devices(): DeviceRows | Promise<DeviceRows | undefined>;
  switching(change: RuleChange): Promise<readonly string[]>;
  reports(): Promise<SavedReports["reports"]>;
}

/** Gets the settings as they would be. Rejects with CONFIG_INVALID, or with a question. */
export type Review = (after: Config) => Promise<void>;

export interface ReviewOptions {
  readonly isConfirmed?: boolean | undefined;
  /** Whoever rolls back does not see the entries that come and go. */
  readonly isRollback?: boolean;
}

export function reviewOf(file: ConfigFile, gateway: ReviewedGateway, options: ReviewOptions): Review {
  return async (after) => {
    const before = entriesBefore(file);
    // A folder in which no gateway has run has neither outputs nor saved reports.
    const isUsed = existsSync(join(file.data, "log"));
    const ofReports = isUsed ? await reportNeeds(before, after, gateway) : { needs: [], doubts: [] };
    const needs = [...(await brokenNeeds(before, after, gateway.devices)), ...ofReports.needs];
    if (needs.length > 0)
      throw new TardigradeError("CONFIG_INVALID", `${listed(needs)}\nChange or remove what needs it first.`);
    if (options.isConfirmed) return;
    const removed = options.isRollback ? removedKeys(before, after) : [];
    const sentences = [
      ...(isUsed ? await switching(ruleChangeOf(before, after), gateway, options) : []),
      ...ofReports.doubts,
      ...removed.map((key) => `The rollback removes ${key}.`),
    ];
    if (sentences.length > 0) throw questionError(listed(sentences));
  };
}

async function switching(
  change: RuleChange,
  gateway: ReviewedGateway,
  { isRollback }: ReviewOptions,
): Promise<readonly string[]> {
  const { ended, unsure, interlocks, outputs } = change;
  const added = [
    ...interlocks.map(({ name }) => `interlock ${name}`),
    ...outputs.map(({ name }) => `condition ${name}`),
  ];
  // Whoever only adds a rule means it to switch.
  const touched = [...new Set([...ended, ...unsure, ...(isRollback ? added : [])])];
  if (touched.length === 0) return [];
  return gateway.switching(change).catch((error: unknown) => {
    const held = touched.filter((by) => !by.startsWith("automation "));
    if (held.length === 0) return [];
    return [
      `The gateway cannot say what would switch. ${messageOf(error)}`,
      ...held.map((by) => `The ${by} changes or ends, so its outputs may switch.`),
    ];
  });
}

/** The reports of the file are checked with the file, and the gateway has the others. */
async function reportNeeds(
  { receivers }: Before,
  after: Config,
  gateway: ReviewedGateway,
): Promise<Record<"needs" | "doubts", readonly string[]>> {
  const mailersIn = (all: Before["receivers"]) =>
    all.filter(({ type }) => type === "email").map(({ name }) => name);
  const gone = mailersIn(receivers).filter((name) => !mailersIn(after.alerts.receivers).includes(name));
  try {
    const needs = (gone.length > 0 ? await gateway.reports() : [])
      .filter(({ mail, isDeclared }) => !isDeclared && mail !== undefined && gone.includes(mail.receiver))
      .map(({ title, mail }) => `The saved report "${title}" needs the receiver ${mail?.receiver}.`);
    return { needs, doubts: [] };
  } catch (error) {
    const doubt = `The gateway cannot say whether a saved report needs the receiver ${gone.join(" or ")}.`;
    return { needs: [], doubts: [`${doubt} ${messageOf(error)}`] };
  }
}

function listed(sentences: readonly string[]): string {
  const more = sentences.length - SENTENCES_MAX;
  return [
    ...sentences.slice(0, SENTENCES_MAX),
    ...(more > 0 ? [`This list leaves out ${more} more.`] : []),
  ].join("\n");
}
