/** What the commands take that make keys and sign releases. */
import { type Command, Option } from "commander";
import { commaList, duration, integer } from "../arguments.ts";

export const KEY_FILE = "release.key";

export function addRelease(program: Command): void {
  program
    .command("key")
    .description("create keys for signing firmware releases")
    .command("new [file]")
    .description(
      `create a private signing key (default: ${KEY_FILE}), and its public key in a .pub file next to it`,
    )
    .option("--json", "print the result as JSON")
    .action(async (file = KEY_FILE, options) =>
      (await import("./key-command.ts")).keyNewCommand(file, options),
    );
  program
    .command("release [app]")
    .description("compile and sign an app; the release file can update every board that trusts the key")
    .option("--key <file>", "private key to sign with", KEY_FILE)
    .option("--out <file>", "output file (default: NAME-VERSION.wasm)")
    .option(
      "--board <names>",
      "restrict the release to these types of board, as `tardi devices` shows them, such as pico,rv32imc; a release for only Picos or Wi-Fi boards gets quicker code",
      commaList,
    )
    .option(
      "--revision <name>",
      "restrict the release to this hardware revision (default: a build for each one in app.json)",
    )
    .option(
      "--firmware [file]",
      "replace the whole firmware with this .bin file of your C program or of an ESP32; an ESP32's is built now if you name none",
    )
    .option(
      "--symbols <file>",
      "ELF file of your C program, so that the gateway can name the lines of its crashes",
    )
    .addOption(baseOption())
    .option(
      "--factory",
      "add what a blank ESP32 or Pico W needs, so that `tardi provision` and `tardi flash` can write the release without the SDK",
    )
    .option(
      "--sequence <n>",
      "sequence number of the release; boards refuse a lower number than they have already had (default: seconds since 1970)",
      integer(1, 0xffff_ffff),
    )
    .option(
      "--settle <time>",
      "how long the new app must stay healthy before the board keeps it",
      duration,
      10,
    )
    .option(
      "--trial <time>",
      "time limit for confirming the update, after which the board rolls back",
      duration,
      300,
    )
    .option(
      "--next-key <file>",
      "public key that boards trust instead of the current one, once they confirm this release",
    )
    .option(
      "--final",
      "forbid a rollback once a board has confirmed this release, for example for a security fix",
    )
    .option(
      "--slot-bytes <n>",
      "size of an app slot in your own firmware; an app that exceeds it is made smaller and slower (default: 98304)",
      integer(1024, 0xffff_ffff),
    )
    .option("--json", "print the result as JSON")
    .action(async (app = "app.ts", options) =>
      (await import("./release-command.ts")).releaseCommand(app, options),
    );
}

export function baseOption(): Option {
  return new Option(
    "--base <file>",
    "for an ESP32-C3 or C6: use this file of `tardi build base` in place of ESP-IDF; later commands find it in the cache",
  );
}

export function revisionOption(): Option {
  return new Option("--revision <name>", "hardware revision, if app.json has any");
}

/** Returns the entry file of the revision that --revision names, or else the app as it was named. */
export async function withRevision(
  app: string,
  { revision }: { readonly revision?: string },
): Promise<string> {
  if (revision === undefined) return app;
  return (await import("../../../boards/toolchain/revisions.ts")).revisionPath(app, revision);
}

export function trustOption(): Option {
  return new Option(
    "--trust <key>",
    "make the board accept updates that are signed by this key, such as release.pub",
  );
}
