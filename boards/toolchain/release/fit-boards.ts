/** A release builds its app once for all boards, and so has to apply what only one of them refuses. */
import type { BuiltApp } from "../build.ts";
import { checkRefusals } from "../rehearsal/rehearse.ts";
import { UPDATABLE_BOARDS } from "./targets.ts";

/** Leaves the Pico 2 out if an app is unfit for it. Throws BUILD_DECLARATION if that board was named. */
export function fitBoards(
  apps: readonly BuiltApp[],
  named: readonly string[] | undefined,
): { readonly boards?: readonly string[]; readonly warnings: readonly string[] } {
  const refusals = [...new Set(apps.flatMap(({ pico2Refusals = [] }) => pico2Refusals))];
  if (named?.some((board) => board.startsWith("pico2"))) checkRefusals({ refusals, isTableFull: false });
  if (named !== undefined || refusals.length === 0) return { warnings: [] };
  return {
    boards: UPDATABLE_BOARDS.filter((board) => board !== "pico2"),
    warnings: refusals.map((text) => `${text} Until then, the release has no image for the Pico 2.`),
  };
}
