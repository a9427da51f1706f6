/** `tardi authority`. It changes the data folder, and the gateway passes the change on to the other nodes. */
import { TardigradeError } from "../../../protocols/error.ts";
import { configOf } from "../../config/config-file.ts";
import { auditCommand } from "../../server/access/local-actor.ts";
import {
  type Authorities,
  findAuthority,
  inState,
  merge,
  retireReplaced,
  stateOf,
  switchTo,
} from "../../server/authority/authorities.ts";
import {
  authorityPath,
  certificatesOf,
  changeAuthorities,
  createAuthority,
  readAuthorities,
  signerIn,
} from "../../server/authority/files.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";

interface Options {
  readonly config?: string;
  readonly data?: string;
  readonly json?: boolean;
}

export function listAuthorities(options: Options): void {
  const { data, all } = open(options);
  const own = signerIn(data, all);
  const authorities = all.trusted.map((one) => ({
    id: one.id,
    state: stateOf(all, one),
    isUsedHere: one === own,
  }));
  if (options.json) return printJson({ authorities });
  print(
    table(
      ["id", "state", "used by this node"],
      authorities.map(({ id, state, isUsedHere }) => [id, state, isUsedHere ? "yes" : "no"]),
    ),
  );
}

export function exportAuthorities(ids: readonly string[], options: Options): void {
  const { all } = open(options);
  const certificates = certificatesOf(ids.map((id) => findAuthority(all, id)));
  if (options.json) printJson({ certificates });
  else print(certificates.trimEnd());
}

/** Repeating the command adds no second authority, because some boards may have the first already. */
export async function rotateAuthority(options: Options): Promise<void> {
  const { site, data } = open(options);
  const changed = await change("rotate", options, (all) =>
    inState(all, "new").length > 0 ? all : merge(all, { trusted: [createAuthority(site)] }),
  );
  if (options.json) return;
  const id = inState(changed, "new")[0]?.id ?? "";
  const next = nextStep`tardi authority switch ${id} ${{ config: options.config, data: options.data }}`;
  print(`Give ${authorityPath(data)} to every board and client. Then run \`${next}\`.`);
}

export async function switchAuthority(id: string, options: Options): Promise<void> {
  const changed = await change("switch", options, (all) => switchTo(all, id));
  if (options.json || inState(changed, "replaced").length === 0) return;
  const next = nextStep`tardi authority retire ${{ config: options.config, data: options.data }}`;
  print("While this gateway runs, it and the nodes that it reaches switch within about 15 seconds.");
  print(`You can still switch back. When every client has reconnected, run \`${next}\`.`);
}

export async function retireAuthorities(options: Options): Promise<void> {
  await change("retire", options, retireReplaced);
  if (!options.json) print("Clients trust the retired authorities until you give them authority.pem again.");
}

function open(options: Options) {
  const { site, data } = configOf(options.config, options.data).config;
  const all = readAuthorities(data);
  if (all.trusted.length > 0) return { site, data, all };
  throw new TardigradeError(
    "NOT_FOUND",
    `${data} has no certificate authority. Run this in the gateway's folder, or see docs/guides/tls.md to create one.`,
  );
}

async function change(
  verb: string,
  options: Options,
  edit: (all: Authorities) => Authorities,
): Promise<Authorities> {
  const { data } = open(options);
  const changed = await changeAuthorities(data, edit);
  const states = changed.trusted.map((one) => `${one.id} ${stateOf(changed, one)}`).join(", ");
  await auditCommand(data, `authority ${verb}`, states).catch((error: Error) =>
    note(`The audit log cannot be written: ${error.message}`),
  );
  listAuthorities(options);
  return changed;
}
