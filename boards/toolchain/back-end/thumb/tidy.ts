/** The steps of shorten.ts that remove moves and branches. */
import { CONDITIONS, type Label } from "../ir.ts";
import * as thumb from "./instructions.ts";
import type { Item, Linked } from "./link.ts";

/** A conditional branch of two bytes reaches this far, with a margin for pools that move. */
const HOP_BYTES = 244;

type Kind<Name> = Exclude<Item, number> & { readonly is: Name };
export const isKind = <Name extends Exclude<Item, number>["is"]>(
  item: Item | undefined,
  name: Name,
): item is Kind<Name> => typeof item === "object" && item.is === name;

const isJump = (item: Item | undefined): item is Kind<"branch"> & { readonly condition?: undefined } =>
  isKind(item, "branch") && item.condition === undefined;

/** Drops a move between two registers that the moves before it have made equal. */
export function withoutRepeatedMoves(program: readonly Item[]): Item[] {
  const origins = new Map<number, number>();
  return program.filter((item) => {
    const move = typeof item === "number" ? thumb.decodeMove(item) : undefined;
    if (move === undefined) {
      origins.clear();
      return true;
    }
    const [before = move.to, after = move.from] = [origins.get(move.to), origins.get(move.from)];
    origins.set(move.to, after);
    return before !== after;
  });
}

/**
 * Sends a branch to a jump on to that jump's target, and drops the labels and jumps that nothing reaches
 * then. `bounds` has the labels at which functions begin and end.
 */
export function withFewerBranches(program: readonly Item[], bounds: ReadonlySet<Item | undefined>): Item[] {
  const onward = new Map<Label, Label>();
  program.reduceRight<Label | undefined>((to, item) => {
    if (!isKind(item, "label")) return isJump(item) ? item.to : undefined;
    if (to !== undefined) onward.set(item.label, to);
    return to;
  }, undefined);
  const direct = program.map((item) =>
    isKind(item, "branch") ? { ...item, to: onward.get(item.to) ?? item.to } : item,
  );
  const reached = new Set(direct.filter((item) => isKind(item, "branch")).map(({ to }) => to));
  const kept: Item[] = [];
  for (const item of direct) {
    const [branch, jump, gap] = kept.slice(-3);
    if (isKind(gap, "gap") && (isJump(item) || isKind(item, "gap"))) continue;
    if (isKind(item, "label")) {
      if (!reached.has(item.label) && !bounds.has(item)) continue;
      if (isKind(gap, "gap") && isJump(jump)) {
        if (jump.to === item.label) kept.length -= 2;
        else if (isKind(branch, "branch") && branch.condition !== undefined && branch.to === item.label)
          kept.splice(-3, 3, { ...jump, condition: CONDITIONS[branch.condition].not });
      }
    }
    kept.push(item);
  }
  return kept;
}

/** A conditional branch to a distant label needs a jump of its own. Its neighbours use that jump too. */
export function withHops(program: readonly Item[], { addressOf }: Linked): Item[] {
  const isNear = (a: Label, b: Label, bytes = HOP_BYTES): boolean =>
    Math.abs(addressOf(a) - addressOf(b)) <= bytes;
  const distant = program
    .filter((item) => isKind(item, "branch"))
    .filter((item) => !isNear(item, item.to, 256));
  const replaced = new Map<Item, Item[]>();
  for (const [to, branches] of Map.groupBy(distant, (item) => item.to))
    for (const first of branches) {
      if (first.condition === undefined || replaced.has(first)) continue;
      const nearTo = (one: Label): Kind<"branch">[] =>
        branches.filter((other) => !replaced.has(other) && isNear(one, other));
      const hosts = nearTo(first);
      const host = hosts.findLast(({ condition }) => condition === undefined) ?? hosts.at(-1) ?? first;
      const [hop, after] = [{}, {}];
      for (const one of nearTo(host))
        if (one.condition !== undefined) replaced.set(one, [{ ...one, to: hop }]);
      const skip: Item[] =
        host.condition === undefined
          ? []
          : [{ is: "branch", condition: CONDITIONS[host.condition].not, to: after }];
      replaced.set(host, [
        ...skip,
        { is: "label", label: hop },
        { is: "branch", to },
        { is: "label", label: after },
      ]);
    }
  return program.flatMap((item) => replaced.get(item) ?? item);
}

/** A choice between two instructions, or between one and none, becomes one item, which can be shared. */
export function withChoices(program: readonly Item[]): Item[] {
  const branchesTo = Map.groupBy(
    program.filter((item) => isKind(item, "branch")),
    ({ to }) => to,
  );
  const leadsTo = ({ to }: Kind<"branch">, item: Item | undefined): boolean =>
    isKind(item, "label") && item.label === to;
  const kept: Item[] = [];
  for (let at = 0; at < program.length; at += 1) {
    const [branch, no, jump, gap, label, yes, end] = program.slice(at, at + 7);
    kept.push(branch as Item);
    if (!isKind(branch, "branch") || branch.condition === undefined || typeof no !== "number") continue;
    const { code } = CONDITIONS[branch.condition];
    const skip = (halfwords: number): number => thumb.branchIf(code, 2 * halfwords - 2);
    const choose = (itemCount: number, ...halfwords: number[]): void => {
      kept[kept.length - 1] = { is: "choice", halfwords };
      at += itemCount - 1;
    };
    if (leadsTo(branch, jump)) choose(2, skip(1), no);
    else if (
      isJump(jump) &&
      isKind(gap, "gap") &&
      typeof yes === "number" &&
      leadsTo(branch, label) &&
      leadsTo(jump, end) &&
      branchesTo.get(branch.to)?.length === 1
    ) {
      // A move keeps the flags, so it can come first if the other way overwrites its result with a constant.
      const to = thumb.decodeMove(yes)?.to ?? thumb.LR;
      if (to < thumb.LOW_REGISTERS && no === thumb.immediate("mov", to, no & 0xff))
        choose(6, yes, skip(1), no);
      else choose(6, skip(2), no, thumb.branch(0), yes);
    }
  }
  return kept;
}
