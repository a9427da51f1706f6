/** Writes the files that make mosquitto enforce the same rules as the embedded broker. */
import { EMPTY_ACCESS, isLimited } from "../../access/access-file.ts";
import { readAccess } from "../../config/access-files.ts";
import { aclFile, passwordFile } from "./acl.ts";
import { writeForMosquitto } from "./mosquitto-file.ts";

export interface MosquittoFiles {
  readonly data: string;
  readonly site: string;
  readonly acl: string;
  readonly passwords?: string;
  /** User name of the gateway at mosquitto. */
  readonly gateway: string;
}

/** Returns the users that mosquitto will refuse, because they are limited to tags. */
export function writeMosquittoFiles({ data, site, acl, passwords, gateway }: MosquittoFiles): string[] {
  const access = readAccess(data) ?? EMPTY_ACCESS;
  writeForMosquitto(acl, aclFile(site, { gateway }, access));
  if (passwords !== undefined) writeForMosquitto(passwords, passwordFile(access));
  return access.users.filter(isLimited).map(({ name }) => name);
}
