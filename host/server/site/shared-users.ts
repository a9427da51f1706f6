/**
 * Users, tokens and device credentials are the site's: each node has all of them in its access.json, and what
 * is changed at one is changed at all.
 *
 *   access/users/<name>, access/tokens/<id>, access/devices/<id>   in the store
 *   access/limitedUsers/<name>, access/limitedTokens/<id>          in the store, if limited to tags
 *   member/access.json                                             what this node and the site last agreed on
 */
import { hash } from "node:crypto";
import { join } from "node:path";
import {
  type AccessEntries,
  accessOf,
  entriesOf,
  merge,
  storedEntries,
  writesFor,
} from "../../access/access-entries.ts";
import { EMPTY_ACCESS, parseAccess, serializeAccess } from "../../access/access-file.ts";
import { follow } from "../../cluster/coordination/followed.ts";
import { accessPath } from "../../config/access-files.ts";
import { memberFolder } from "../../config/membership-file.ts";
import { changeText, readText } from "../../io/access-store.ts";
import { untilBeatMs } from "../../io/beat.ts";
import type { Dispose } from "../../io/seams.ts";
import { noteFormerAccess } from "../data/former-access.ts";
import type { NodeParts } from "./node-parts.ts";

const PREFIX = "access/";
const LOOK_MS = 1_000;
const utf8 = new TextEncoder();
const text = new TextDecoder();

export interface SharedUsers {
  /** Returns the digest of the credentials that this node last agreed on with the site; "" before that. */
  digest(): string;
  close(): void;
}

export function digestOf(entries: AccessEntries): string {
  return hash("sha256", serializeAccess(accessOf(entries)));
}

export function shareUsers(
  data: string,
  { coordination, clock, logger }: Pick<NodeParts, "coordination" | "clock" | "logger">,
): SharedUsers {
  const path = accessPath(data);
  const basePath = join(memberFolder(data), "access.json");
  const entriesAt = (at: string, found = readText(at)): AccessEntries =>
    entriesOf(found === undefined ? EMPTY_ACCESS : parseAccess(found, at));
  const write = (at: string, entries: AccessEntries, expected?: string): Promise<boolean> =>
    changeText(at, async (found) => {
      const isFree = expected === undefined || (found ?? "") === expected;
      return { text: isFree ? serializeAccess(accessOf(entries)) : (found ?? ""), result: isFree };
    });
  let site: AccessEntries | undefined;
  /** The file when both agreed last. */
  let seen: string | undefined;
  let digest = "";
  let isDue = true;
  let told = "";
  const agree = async (): Promise<void> => {
    const found = readText(path);
    if (site === undefined || (found === seen && !isDue)) return;
    isDue = true;
    const agreed = site;
    const { entries, news } = merge(entriesAt(basePath), entriesAt(path, found), site);
    for (const [key, json] of [...news].flatMap((one) => writesFor(...one)))
      if (json === undefined) await coordination.delete(PREFIX + key);
      else await coordination.put(PREFIX + key, utf8.encode(json));
    const merged = serializeAccess(accessOf(entries));
    const isSame = merged === serializeAccess(accessOf(entriesAt(path, found)));
    // Somebody may have changed it meanwhile: then at the next look.
    if (!isSame && !(await write(path, entries, found ?? ""))) return;
    if (!isSame) await noteFormerAccess(data, accessOf(entriesAt(path, found)), accessOf(entries));
    await write(basePath, entries);
    digest = digestOf(entries);
    seen = isSame ? found : merged;
    isDue = site !== agreed;
    told = "";
  };
  let [isClosed, stop]: [boolean, Dispose] = [false, () => undefined];
  const look = async (): Promise<void> => {
    await agree().catch((error: unknown) => {
      if (String(error) !== told)
        logger.warn("users and device passwords could not be synchronised with the other nodes", { error });
      told = String(error);
    });
    if (!isClosed) stop = clock.alarm(untilBeatMs(clock, LOOK_MS), () => void look(), { background: true });
  };
  const stopFollowing = follow({ coordination, clock }, PREFIX, (found) => {
    site = storedEntries(found.map(({ key, value }) => [key.slice(PREFIX.length), text.decode(value)]));
    isDue = true;
  });
  void look();
  return {
    digest: () => digest,
    close: () => {
      isClosed = true;
      stop();
      stopFollowing();
    },
  };
}
