/** `tardi fleet migrate`: brings the database to this version, and says what that affects. */
import { readFleetConfig } from "../../fleet/settings/config.ts";
import { openDatabase } from "../../fleet/settings/open-database.ts";
import { note, print, printJson } from "../../terminal/output.ts";

export async function migrateCommand(options: {
  readonly config?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}): Promise<void> {
  const { dryRun: isDryRun = false } = options;
  const effects: string[] = [];
  const config = readFleetConfig(options.config, { onlyDatabase: true });
  const database = await openDatabase(
    config,
    { warn: note },
    { isDryRun, onEffect: (one) => effects.push(one) },
  );
  await database.close();
  if (options.json) return printJson({ isDryRun, effects });
  print(effects.join("\n\n") || "No view or publication is affected.");
  print(isDryRun ? "This was a dry run, so nothing has changed." : "The database is up to date.");
}
