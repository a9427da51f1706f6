/** What `tardi world` takes. */
import { join } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import { packageRoot } from "../../../boards/package-files.ts";
import { PROTOCOL_NAMES } from "../../library/consensus-protocols.ts";
import type { FaultRates } from "../../simulation/machine/fault-rates.ts";
import { duration, integer } from "../arguments.ts";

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
    .description(
      "test Tardigrade's own guarantees under random faults; it simulates a cluster or a site, deterministically and in simulated time",
    )
    .command("run")
    .description("run a simulation from a seed; exits with code 1 if a guarantee is violated")
    .option(
      "--seed <n>",
      "random seed; the same seed repeats the same simulation",
      integer(0, 0xffff_ffff),
      1,
    )
    .option(
      "--seeds <n>",
      "number of simulations to run, with consecutive seeds starting at --seed",
      integer(1, 1_000_000),
      1,
    )
    .option(
      "--jobs <n>",
      "number of simulations to run in parallel (default: one per CPU core)",
      integer(1, 256),
    )
    .option(
      "--for <time>",
      "simulated time during which faults are injected, such as 30s, 10m or 1h",
      duration,
      60,
    )
    .option(
      "--nodes <n>",
      "number of cluster nodes (default: three or five, chosen by the seed)",
      integer(1, 9),
    )
    .addOption(
      new Option("--consensus <protocol>", "consensus protocol of the cluster (default: raft)").choices(
        PROTOCOL_NAMES,
      ),
    )
    .addOption(
      new Option(
        "--byzantine <kind>",
        "with pbft: how the malicious nodes behave (default: chosen by the seed)",
      ).choices(["lying", "equivocating", "silent", "none"]),
    )
    .option("--clients <n>", "number of clients of the cluster", integer(0, 100), 10)
    .addOption(
      new Option(
        "--gateways <n>",
        "simulate a site with this many gateways instead of a cluster; they are independent unless you give --copies",
      )
        .argParser(integer(1, 20))
        .conflicts(["nodes", "clients", "consensus", "byzantine"]),
    )
    .option("--copies", "let the gateways share the boards and replicate each other's logs")
    .option("--own-brokers", "with --copies: give each gateway its own broker, linked with the others")
    .option("--meters <n>", "with --own-brokers: number of third-party MQTT devices", integer(0, 1_000), 0)
    .option(
      "--boards <n>",
      "number of boards, which are distributed among the gateways",
      integer(1, 1_000),
      20,
    )
    .option("--serial <n>", "how many of the boards are connected to serial ports", integer(0, 1_000), 0)
    .option("--picos <n>", "how many of the other boards are emulated Picos", integer(0, 20), 0)
    .addOption(
      new Option("--app <file>", "source file of the app that the simulated boards run").default(
        join(packageRoot(), "firmware/apps/greenhouse/app.ts"),
        "the greenhouse",
      ),
    )
    .option("--faults <kinds>", "faults to inject: all, none, or a list separated by commas", "all")
    .option(
      "--fault-every <times>",
      "mean time between faults, for all kinds or for one kind, such as 1h,kill=10m (default: a few seconds)",
      faultRates,
    )
    .option("--trace", "print every fault and election")
    .option("--json", "print the result as JSON")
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
