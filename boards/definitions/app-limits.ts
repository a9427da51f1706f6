/** How much an app can declare on a board. firmware/system/sizes.ts has the same numbers. */
import { LIMITS } from "../../protocols/table.ts";
import { type BoardPins, isPico } from "./definition.ts";
import type { LayoutName } from "./layouts.ts";
import { SDK_TARGETS, wifiBoard } from "./targets.ts";

export const COMPACT_LIMITS = {
  METRICS_MAX: 8,
  DECLARED_ARGS_MAX: 4,
  SHADOW_ENTRIES_MAX: 8,
  SHADOW_TEXTS_MAX: 2,
  STATE_DESCRIPTIONS_BYTES_MAX: 192,
  PINS_MAX: 16,
};

type AppLimits = Readonly<Record<keyof typeof COMPACT_LIMITS | "COMMANDS_MAX", number>>;

export const LARGE_LIMITS: AppLimits = {
  METRICS_MAX: LIMITS.LARGE_METRICS_MAX,
  COMMANDS_MAX: LIMITS.LARGE_COMMANDS_MAX,
  DECLARED_ARGS_MAX: LIMITS.LARGE_DECLARED_ARGS_MAX,
  SHADOW_ENTRIES_MAX: LIMITS.LARGE_SHADOW_ENTRIES_MAX,
  SHADOW_TEXTS_MAX: LIMITS.LARGE_SHADOW_TEXTS_MAX,
  STATE_DESCRIPTIONS_BYTES_MAX: LIMITS.LARGE_DESCRIPTIONS_BYTES_MAX,
  PINS_MAX: LIMITS.PINS_MAX,
};

export const LARGE_TABLES_ADVICE =
  `A Wi-Fi board, or a Pico with "layout": "large" in app.json, has room for ${LARGE_LIMITS.METRICS_MAX} metrics, ` +
  `${LARGE_LIMITS.SHADOW_ENTRIES_MAX} settings and states, and ${LARGE_LIMITS.COMMANDS_MAX} commands.`;

export function appLimitsOf({ isCompact, hasLargeTables }: BoardPins): AppLimits {
  if (hasLargeTables) return LARGE_LIMITS;
  return isCompact ? { ...LIMITS, ...COMPACT_LIMITS } : LIMITS;
}

/** Returns whether an app for this board or SDK can have large tables. */
export function allowsLargeTables(target: string, layout: LayoutName | undefined): boolean {
  if (isPico(target) || target === "virtual") return layout === "large";
  return wifiBoard(target) !== undefined || target === "component" || target in SDK_TARGETS;
}

/** Returns whether an app was built with large tables, and so runs only on the large build of the system. */
export function usesLargeTables(app: WebAssembly.Module | Uint8Array<ArrayBuffer>): boolean {
  const module = app instanceof Uint8Array ? new WebAssembly.Module(app) : app;
  return WebAssembly.Module.imports(module).some(({ name }) => name === "large_tables");
}
