/** Notes the saved values that a board's app could not take (SAVED_VALUE_UNFIT), until they are set or fit again. */
import type { Shadow } from "../../../../protocols/messages.generated.ts";
import { changesIn } from "../../../../protocols/shadow-times.ts";
import type { Outputs } from "../../../model/arbiter/decisions.ts";
import type { Lives } from "./lives.ts";

/** An app has at most 64 settings and 16 totals. Further names are ignored. */
const NAMES_MAX = 80;

/** An app reports these at each start, so they count only for one boot. */
export interface UnfitValues {
  readonly life: number;
  readonly boot: number;
  readonly names: readonly string[];
}

type Row = Lives & {
  readonly helloBoot: number;
  unfit?: UnfitValues;
  readonly outputs?: Outputs;
  readonly reported: { readonly entries: object };
};

export function unfitNamesOf(row: Row): readonly string[] {
  const { unfit } = row;
  return unfit?.boot === row.helloBoot && unfit.life === row.life ? unfit.names : [];
}

/** Returns false until the errors of this boot have arrived. */
export function areUnfitRepaired({ unfit, helloBoot, life }: Row): boolean {
  return unfit?.boot === helloBoot && unfit.life === life && unfit.names.length === 0;
}

export function noteUnfit(row: Row, name: string, boot: number, life = row.life): void {
  if (boot !== row.helloBoot || life !== row.life) return;
  row.unfit = { life, boot, names: [...new Set([...unfitNamesOf(row), name])].slice(0, NAMES_MAX) };
  dropRepaired(row);
}

/** Drops the values for which the board has taken a decision, and those that the report says the app has changed. */
export function dropRepaired(row: Row, report?: Shadow): void {
  if (row.unfit === undefined) return;
  const decided = Object.entries(row.outputs ?? {}).flatMap(([state, { seen }]) =>
    seen?.boot === row.helloBoot && seen.answers !== undefined && !seen.isDifferent ? state : [],
  );
  const set = [...decided, ...((report && changesIn(report)?.keys()) ?? [])];
  const names = row.unfit.names.filter((name) => !set.some((state) => isPartOf(row, state, name)));
  if (names.length < row.unfit.names.length) row.unfit = { ...row.unfit, names };
}

/** The field `from` of the group "day" is the state "dayFrom", and the group itself is no state. */
function isPartOf({ reported }: Row, state: string, name: string): boolean {
  return state === name || (state.startsWith(name) && !Object.hasOwn(reported.entries, name));
}
