/** A member of a group exchanges several frames a second, which would bury its story. Its changes of role say what they mean. */
import type { Declarations } from "../../../boards/toolchain/recorder/facts.ts";
import type { ReplayedCall } from "./replay.ts";

const decoder = new TextDecoder();

/** Returns whether this is one of the two states in which a board reports its group. */
export function isGroupState(name: string, { states }: Declarations): boolean {
  const names = states.flatMap((state) => (state.type === "text" ? state.name : []));
  const group = names.find((one) => names.includes(`${one}-members`));
  return group !== undefined && (name === group || name === `${group}-members`);
}

/**
 * Returns the calls that carry the group's frames. The group has its line for itself. That is the UART on which the app sends bytes
 * between two zeros, or else the topic that it both sends and receives on most often.
 */
export function groupTrafficIn(
  calls: readonly ReplayedCall[],
  declared: Declarations,
): ReadonlySet<ReplayedCall> {
  if (!declared.states.some(({ name }) => isGroupState(name, declared))) return new Set();
  let port = 0;
  const lines = Map.groupBy(calls, ({ name, values, passed, written }) => {
    if (name === "uart_select") port = Number(values[0]);
    if (name === "uart_read" || name === "uart_write") return `UART ${port}`;
    if (name === "topic_send") return decoder.decode(passed);
    return name === "topic_take" && written[0] !== undefined ? decoder.decode(written[0]) : undefined;
  });
  lines.delete(undefined);
  const [busiest] = [...lines.values()].filter(mayBeGroupLine).sort((a, b) => b.length - a.length);
  return new Set(busiest);
}

function mayBeGroupLine(calls: readonly ReplayedCall[]): boolean {
  const has = (wanted: string): boolean => calls.some(({ name }) => name === wanted);
  return (
    (has("topic_send") && has("topic_take")) ||
    calls.some(({ name, passed }) => name === "uart_write" && passed?.at(0) === 0 && passed.at(-1) === 0)
  );
}
