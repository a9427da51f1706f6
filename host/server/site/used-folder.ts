/**
 * Decides what a data folder that has been in use may bring into a site that it joins.
 *
 * | the folder                                 | its readings                             | its credentials |
 * |--------------------------------------------|------------------------------------------|-----------------|
 * | has always run alone                       | merged, unless the site has such devices | merged          |
 * | is a restored backup of such a folder      | the same                                 | set aside       |
 * | is that of a removed node, or its backup   | merged                                   | set aside       |
 * | was in a site, and has run alone since     | refused                                  |                 |
 *
 * A gateway numbers the messages of third-party devices itself, so two gateways that heard one such device
 * may have given different readings the same number. The last kind of folder has also continued the site's
 * record of what was forwarded, which would cancel what the site has recorded since.
 */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { requestError, type TardigradeError } from "../../../protocols/error.ts";
import { accessPath, grantsPath, noteAuthentication, readAuthentication } from "../../config/access-files.ts";
import { isMember } from "../../config/membership-file.ts";
import { decodeRecord } from "../../gateway/data/ingest/record.ts";
import { chipIdOf } from "../../gateway/data/ingest/session.ts";
import { appliedEnd } from "../../gateway/data/state/checkpoint.ts";
import { SavedRows } from "../../gateway/data/state/saved-rows.ts";
import { SiteRuns } from "../../gateway/data/state/site-runs.ts";
import { changeText } from "../../io/access-store.ts";
import { nodeDisk } from "../../io/disk.ts";
import { renameWhenFreeSync } from "../../io/machine/busy-files.ts";
import { DATABASE, openLmdbState } from "../../store/lmdb-state.ts";
import { readLogFrom } from "../../store/read-only-log.ts";
import { note } from "../../terminal/output.ts";
import { hasMark } from "../data/folder-marks.ts";

export interface UsedFolder {
  /** Devices without a chip ID that it heard alone. The site must know none of them. */
  readonly devices: readonly string[];
  /** The site may have revoked some of its credentials. */
  readonly hasOldCredentials: boolean;
}

/** Throws REQUEST_INVALID for a folder that cannot be merged into any site. */
export async function examineFolder(data: string): Promise<UsedFolder> {
  const contents: Contents = { devices: new Set(), wasInSite: false };
  await readLog(data, await readState(data, contents), contents);
  const { devices, wasInSite } = contents;
  const isRestored = hasMark(data, "restored");
  if (!wasInSite) return { devices: [...devices], hasOldCredentials: isRestored || isMember(data) };
  if (hasMark(data, "ran-alone") || !(isRestored || isMember(data)))
    throw unmergeable(data, "The folder belonged to a node that has since left its site.");
  return { devices: [], hasOldCredentials: true };
}

export function unmergeable(data: string, reason: string): TardigradeError {
  return requestError(
    `The data in ${data} cannot be merged into the site. ${reason} Stop the folder's gateway, rename the folder to ${data}.old, ` +
      `and run this command again; the invitation is still good. \`tardi export old.csv --data ${data}.old\` reads the old readings.`,
  );
}

/** The node then has no credentials until the site gives it the current ones. */
export async function setCredentialsAside(data: string): Promise<void> {
  const path = accessPath(data);
  if (!existsSync(path)) return;
  // A folder that required a log-in must not be open to everybody meanwhile.
  await noteAuthentication(data, readAuthentication(data));
  // Otherwise the devices would count as revoked meanwhile, and the site would lose their discovery messages.
  await changeText(grantsPath(data), async () => ({ text: "[]", result: undefined }));
  renameWhenFreeSync(path, `${path}.before-join`);
  note(
    `This node now uses the site's users, tokens and device passwords. Its own are saved in ${path}.before-join.`,
  );
}

interface Contents {
  readonly devices: Set<string>;
  wasInSite: boolean;
}

/** Returns the offset from which on the log has more than the state. */
async function readState(data: string, contents: Contents): Promise<number> {
  const path = join(data, "state");
  if (!existsSync(join(path, DATABASE))) return 0;
  const state = await openLmdbState({ path, readOnly: true });
  try {
    const runs = new SiteRuns();
    runs.load(state);
    contents.wasInSite = !runs.isNew;
    for (const { id, chipId } of new SavedRows().load(state).values()) if (!chipId) contents.devices.add(id);
    return Math.max(0, appliedEnd(state) - 1);
  } finally {
    await state.close();
  }
}

async function readLog(data: string, from: number, contents: Contents): Promise<void> {
  for await (const records of readLogFrom(nodeDisk(data), "log", from))
    for (const { payload } of records) {
      const { device, body } = decodeRecord(payload);
      if (body.type === "run") contents.wasInSite = true;
      if (body.type === "hello" && chipIdOf(body.hello) === "") contents.devices.add(device);
    }
}
