/**
 * The commands of replication's transcripts:
 *
 *   nodes N MODE [merge] [no-repair]   merge: lists become their union; no-repair: no anti-entropy or handoff
 *   set ID KEY VALUE, add ID KEY ITEM, get ID KEY, siblings ID KEY, promote ID
 *   add-and-split ID KEY ITEM          the member is cut off between its read and its write
 *   split ID..., heal, crash ID, start ID, time SECONDS
 *   show [KIND...]                     the requests that are written down from now on
 *   homes KEY, copies KEY
 */
import { preferenceList } from "../../../host/library/replication/leaderless.ts";
import type { Opening } from "../transcripts.ts";
import { Cluster, type Member, type Mode } from "./cluster.ts";

type Value = string | readonly string[];

export const openReplicationStage: Opening = ([, size, mode, ...flags], say) => {
  const cluster = new Cluster<Value>({
    size: Number(size),
    mode: mode as Mode,
    merge: flags.includes("merge") ? (siblings) => [...new Set(siblings.flat())].sort() : undefined,
    repairMs: flags.includes("no-repair") ? 1e9 : 1000,
  });
  const ids = cluster.machines.map(({ id }) => id);
  const shown = (value: unknown): string => JSON.stringify(value)?.replaceAll('"', "") ?? "nothing";
  let kinds: readonly string[] = [];
  let isStarted = false;
  cluster.network.observer = {
    sent: () => undefined,
    delivered: (from, to, message) => {
      const { kind } = JSON.parse(new TextDecoder().decode(message));
      if (kinds.includes(kind)) say(`${from}>${to} ${kind}`);
    },
  };
  const calls: Record<string, (member: Member<Value>, key: string, value: string) => Promise<unknown>> = {
    set: (member, key, value) => member.set(key, value).then(() => "done"),
    add: (member, key, item) => member.update(key, (list = []) => [...list, item]).then(() => "done"),
    "add-and-split": (member, key, item) =>
      member.update(key, (list = []) => {
        cluster.split(cluster.machines.filter((one) => one.member === member).map(({ id }) => id));
        return [...list, item];
      }),
    get: (member, key) => member.get(key),
    siblings: async (member, key) => member.siblings?.(key),
    promote: async (member) => member.promote?.().then(() => "leads"),
  };
  const direct = async ([command = "", ...words]: readonly string[]): Promise<void> => {
    // The members of a new group must find each other before the first fault.
    if (!isStarted) await cluster.started().then(() => cluster.clock.advance(500));
    isStarted = true;
    const [first = "", key = "", value = ""] = words;
    const call = calls[command];
    if (call !== undefined) {
      const work = call(cluster.at(Number(first)).member as Member<Value>, key, value);
      const outcome = await cluster.finish(work.then(shown, (error) => `${error.code}: ${error.message}`));
      say(`  ${command} ${words.join(" ")}: ${outcome}`);
      await cluster.clock.advance(100);
    } else if (command === "split") cluster.split(words.map(Number));
    else if (command === "heal") cluster.network.heal();
    else if (command === "crash" || command === "start") cluster[command](Number(first));
    else if (command === "time") await cluster.clock.advance(1000 * Number(first));
    else if (command === "show") kinds = words;
    else if (command === "homes")
      say(`  preference list of ${first}: ${preferenceList(ids, first).join(" ")}`);
    else if (command === "copies")
      say(
        `  ${cluster.machines.map(({ id, member }) => `${id}: ${member ? shown(member.peek(first)) : "down"}`).join(", ")}`,
      );
    else throw new Error(`There is no command ${command}.`);
  };
  return { direct, [Symbol.dispose]: () => undefined };
};
