/** What `tardi world` takes. */
import { join } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import { packageRoot } from "../../boards/toolchain/compile.ts";
import { PROTOCOL_NAMES } from "../cluster/protocols/protocols.ts";
import type { FaultRates } from "../world/fault-rates.ts";
import { duration, integer } from "./arguments.ts";

/** `1h,cut-link=10m`. Units are a must, so that `1,5h` is not taken for two times. */
export function faultRates(text: string, before: FaultRates = {}): FaultRates {
  const rates = text.split(",").map((one) => {
    const [, kind = "all", time] = /^(?:([a-z-]+)=)?([\d.]+(?:ms|s|m|h))$/.exec(one.trim()) ?? [];
    if (time === undefined)
      throw new InvalidArgumentError("must be times with units, such as 1.5h or 1h,kill=10m.");
    return [kind, Math.round(duration(time) * 1000)];
  });
  return { ...before, ...Object.fromEntries(rates) };
}

export function addWorld(program: Command): void {
  program
    .command("world")
    .description("simulated worlds: a cluster and its clients, or gateways and their boards, in virtual time")
    .command("run")
    .description("run a world from a seed; exit code 1 when what it promises is violated")
    .option("--seed <n>", "the same seed is the same world", integer(0, 0xffff_ffff), 1)
    .option("--seeds <n>", "so many worlds, from that seed on", integer(1, 1_000_000), 1)
    .option("--jobs <n>", "worlds at a time; as many as there are processors without", integer(1, 256))
    .option("--for <time>", "virtual time with faults: 30s, 10m, 1h", duration, 60)
    .option(
      "--nodes <n>",
      "nodes of the cluster; by default three or five, as the seed has it",
      integer(1, 9),
    )
    .addOption(new Option("--consensus <protocol>", "of the cluster; raft without").choices(PROTOCOL_NAMES))
    .addOption(
      new Option(
        "--byzantine <kind>",
        "with pbft: what its hostile nodes do; the seed draws without",
      ).choices(["lying", "equivocating", "silent", "none"]),
    )
    .option("--clients <n>", "clients of the cluster", integer(0, 100), 10)
    .addOption(
      new Option("--gateways <n>", "a site instead: gateways, each alone with its boards")
        .argParser(integer(1, 20))
        .conflicts(["nodes", "clients", "consensus", "byzantine"]),
    )
    .option("--copies", "the site's gateways share the boards, and copy each other's logs")
    .option("--own-brokers", "with --copies: each gateway has a broker of its own, linked with the others")
    .option("--meters <n>", "with --own-brokers: third-party MQTT devices of the site", integer(0, 1_000), 0)
    .option("--boards <n>", "boards of the site, dealt out among its gateways", integer(1, 1_000), 20)
    .option("--serial <n>", "so many of the boards hang at serial ports", integer(0, 1_000), 0)
    .option("--picos <n>", "so many others are emulated Picos", integer(0, 20), 0)
    .addOption(
      new Option("--app <file>", "what those boards run").default(
        join(packageRoot(), "firmware/apps/greenhouse/app.ts"),
        "the greenhouse",
      ),
    )
    .option("--faults <kinds>", "all, none, or kinds separated by commas", "all")
    .option(
      "--fault-every <times>",
      "mean time between two faults of each kind, or of one: 1h,kill=10m; by default they are seconds apart",
      faultRates,
    )
    .option("--trace", "print every fault and election")
    .option("--json", "JSON on standard output")
    .action(async (options) => {
      const faults = ["all", "none"].includes(options.faults) ? options.faults : options.faults.split(",");
      if (options.gateways !== undefined) {
        const { siteWorldCommand } = await import("./site-world-command.ts");
        process.exitCode = await siteWorldCommand({ ...options, faults });
        return;
      }
      const { worldCommand } = await import("./world-command.ts");
      process.exitCode = await worldCommand({ ...options, faults });
    });
}
