/** Opens the core for tests. */
import { openCheckedCore } from "../../host/core/checked-core.ts";
import type { Core } from "../../host/core/core.ts";

export function openTestCore(): Core {
  return openCheckedCore();
}
