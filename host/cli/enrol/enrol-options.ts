/** What `tardi enrol` and `--enrol` take. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

const DECISIONS = [
  ["accept", "accepted", "accept a waiting board; an earlier board with the same device id is revoked"],
  ["revoke", "revoked", "block a board on every node and over every link"],
] as const;

export function addEnrol(program: Command): void {
  const commands = () => import("./enrol-commands.ts");
  const enrol = program
    .command("enrol")
    .alias("enroll")
    .description("accept or revoke the boards that may connect to the site");
  withSite(
    enrol.command("list", { isDefault: true }).description("list waiting, accepted and revoked boards"),
  ).action(async (options) => (await commands()).listCommand(withPassword(options)));
  for (const [name, standing, description] of DECISIONS)
    withSite(enrol.command(`${name} <device> [key]`).description(description)).action(
      async (device, key, options) =>
        (await commands()).decideCommand({ device, key, standing }, withPassword(options)),
    );
  withSite(
    enrol.command("code").description("create a one-time code that enrols one board; it is valid for a week"),
  ).action(async (options) => (await commands()).codeCommand(withPassword(options)));
}

export function enrolOption(): Option {
  return new Option(
    "--enrol [code]",
    "make the board generate its own key and bind to the first site that accepts it; needs --trust",
  ).argParser((text) => {
    const code = text.replace(/[\s-]/g, "");
    if (!/^[0-9a-f]{32}$/i.test(code))
      throw new InvalidArgumentError("must be the 32 digits of `tardi enrol code`.");
    return code;
  });
}
