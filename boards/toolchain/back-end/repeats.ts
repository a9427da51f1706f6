/** Finds sequences that a program repeats, and chooses those that save the most when they are shared. */

export interface Token {
  /** Equal instructions have equal keys. An instruction that cannot be shared has none. */
  readonly key: number | string | undefined;
  readonly bytes: number;
  /** A sequence may end with this instruction, but not go on after it. */
  readonly isLast: boolean;
}

export interface Repeat {
  readonly length: number;
  /** The indexes at which the sequence begins, in ascending order. */
  readonly starts: readonly number[];
}

export interface Costs {
  readonly callBytes: number;
  readonly returnBytes: number;
}

/** The search takes time in proportion to this, and longer sequences hardly occur. */
const LENGTH_MAX = 40;

/** No two of the returned occurrences overlap. The same input gives the same result. */
export function chooseRepeats(tokens: readonly Token[], costs: Costs): Repeat[] {
  const savingOf = ({ length, starts }: Repeat): number => {
    const [first = 0] = starts;
    const bytes = tokens.slice(first, first + length).reduce((sum, token) => sum + token.bytes, 0);
    return starts.length * (bytes - costs.callBytes) - bytes - costs.returnBytes;
  };
  const bySaving: Repeat[][] = [];
  const offer = (repeat: Repeat): void => {
    const saving = savingOf(repeat);
    if (saving <= 0) return;
    bySaving[saving] ??= [];
    bySaving[saving].push(repeat);
  };
  for (const repeat of allRepeats(tokens)) offer(repeat);
  const taken = new Uint8Array(tokens.length);
  const chosen: Repeat[] = [];
  for (let saving = bySaving.length - 1; saving > 0; saving -= 1)
    for (const candidate of bySaving[saving] ?? []) {
      const free = withoutOverlaps(candidate, taken);
      // A candidate that has lost occurrences to better ones waits for its new turn.
      if (free.starts.length < candidate.starts.length) offer(free);
      else {
        for (const start of free.starts) taken.fill(1, start, start + free.length);
        chosen.push(free);
      }
    }
  return chosen;
}

/** Each round splits the occurrences of every sequence by the token that follows them. */
function* allRepeats(tokens: readonly Token[]): Generator<Repeat> {
  let groups = [[...tokens.keys()]];
  for (let length = 1; length <= LENGTH_MAX; length += 1) {
    groups = groups
      .flatMap((starts) => [...Map.groupBy(starts, (start) => tokens[start + length - 1]?.key)])
      .filter(([key, starts]) => key !== undefined && starts.length > 1)
      .map(([, starts]) => starts);
    for (const starts of groups) yield { length, starts };
    groups = groups.filter(([start = 0]) => !tokens[start + length - 1]?.isLast);
  }
}

function withoutOverlaps({ length, starts }: Repeat, taken: Uint8Array): Repeat {
  const free: number[] = [];
  for (const start of starts)
    if (start >= (free.at(-1) ?? -length) + length && !taken.subarray(start, start + length).includes(1))
      free.push(start);
  return { length, starts: free };
}
