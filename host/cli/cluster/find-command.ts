/** `tardi cluster find`: lists the nodes on the network. */
import { dataOf } from "../../config/config-file.ts";
import { listNodes } from "../../server/site/list-nodes.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";

const FINGERPRINT_CHARS = 22;

/** Exit code 1 when there is none. */
export async function findCommand({
  seed,
  json,
}: {
  readonly seed?: readonly string[];
  readonly json?: boolean;
}): Promise<number> {
  const nodes = await listNodes(dataOf({}), seed);
  const rows = nodes.map(({ site, gateway, address, broker = "-", fingerprint, isMember }) => [
    ...[site, gateway, address, broker, fingerprint.slice(0, FINGERPRINT_CHARS)],
    isMember ? "yes" : "unproven",
  ]);
  if (json) printJson({ boxes: nodes });
  else if (rows.length === 0)
    note("No node was found. mDNS works only within one network: give a node's address with --seed.");
  else print(table(["site", "node", "address", "broker", "fingerprint", "member"], rows));
  if (!json && nodes.some(({ isMember }) => !isMember))
    note(
      "Anyone on the network can announce a node. For --find, use fingerprints that this command prints on one of your own nodes.",
    );
  return nodes.length === 0 ? 1 : 0;
}
