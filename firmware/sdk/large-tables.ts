/** The build gives an app large tables only if it needs them, so no other app has their code or their memory. */
/// <reference path="../typescript-runtime/settings.d.ts" />
import * as tardi from "./tardi";

export const HAS_LARGE_TABLES: bool = isDefined(LARGE_TABLES);

/** Stops the app on a system without room, because it must not run with only some of its states. */
export function askForLargeTables(): void {
  if (tardi.large_tables() < 0) unreachable();
}
