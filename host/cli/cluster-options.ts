/** What `tardi cluster` takes. */
import { join } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import { PROTOCOL_NAMES } from "../cluster/protocols/protocols.ts";
import { commaList, integer, SEED_HELP } from "./arguments.ts";
import { becomeSmall } from "./small-process.ts";

/** `1=127.0.0.1:7101/127.0.0.1:7201`: id, address for nodes, address for clients. */
function clusterNode(text: string, before: ClusterNodes = new Map()): ClusterNodes {
  const found = /^([1-9][0-9]{0,9})=([^/]+:[0-9]+)\/([^/]+:[0-9]+)$/.exec(text);
  if (found === null)
    throw new InvalidArgumentError("must be ID=NODES/CLIENTS, such as 1=127.0.0.1:7101/127.0.0.1:7201.");
  const [, id, peer, client] = found as unknown as [string, string, string, string];
  return new Map([...before, [Number(id), { peer, client }]]);
}
type ClusterNodes = ReadonlyMap<number, { readonly peer: string; readonly client: string }>;

/** Three on this machine; four with PBFT. */
function localNodes(consensus: string): ClusterNodes {
  const ids = consensus === "pbft" ? [1, 2, 3, 4] : [1, 2, 3];
  return new Map(ids.map((id) => [id, { peer: `127.0.0.1:${7100 + id}`, client: `127.0.0.1:${7200 + id}` }]));
}

export function addCluster(program: Command): void {
  const commands = () => import("./cluster-commands.ts");
  const cluster = program
    .command("cluster")
    .description("manage the nodes of a site, or a stand-alone key-value store");
  const reach = (command: Command) =>
    command
      .option(
        "--endpoint <address>",
        "where a node serves clients; repeat for more",
        (text: string, before?: string[]) => [...(before ?? []), text],
      )
      .option("--key <file>", "client.key of a cluster that runs PBFT")
      .option("--json", "JSON on standard output");
  const id = integer(1, 0xffff_ffff);
  cluster
    .command("run")
    .description("run one node until it is told to stop")
    .requiredOption("--id <n>", "this node", id)
    .option(
      "--node <id=nodes/clients>",
      "a node and its addresses; repeat for all, this one too",
      clusterNode,
    )
    .option("--data <folder>", "data folder; ./tardigrade-cluster/ID without")
    .option("--cluster <name>", "name that all its nodes share", "home")
    .addOption(
      new Option("--consensus <protocol>", "the same on all nodes").choices(PROTOCOL_NAMES).default("raft"),
    )
    .option("--key <file>", "this node's key, for PBFT (tardi cluster keys)")
    .option("--join", "wait to be added to a cluster that runs (tardi cluster add)")
    .option(
      "--election-ms <n>",
      "time without a leader after which a node stands for election",
      integer(10, 60_000),
      1000,
    )
    .option("--heartbeat-ms <n>", "at most a third of it", integer(1, 20_000), 100)
    .option("--entries <n>", "log entries held in memory, a power of two", integer(16, 4_194_304), 65_536)
    .option("--log-level <level>", "debug, info, warn, error, silent", "info")
    .option("--announce", 'say {"type":"ready"} on standard output when it serves')
    .action(async (options) => {
      const { clusterRunCommand } = await import("./cluster-run.ts");
      process.exitCode = await clusterRunCommand({
        ...options,
        nodes: options.node ?? localNodes(options.consensus),
        data: options.data ?? join("tardigrade-cluster", String(options.id)),
        join: options.join === true,
      });
    });
  cluster
    .command("keys <folder>")
    .description("make the keys of a cluster that runs PBFT: one for each node, and one for clients")
    .option("--nodes <n>", "4, of which one may be hostile, or 7, of which two", integer(1, 100), 4)
    .action(async (folder, options) => (await import("./cluster-pbft.ts")).keysCommand(folder, options));
  const box = (command: Command) =>
    command
      .option("--config <file>", "tardigrade.yaml")
      .option("--data <folder>", "data folder; the configuration's without")
      .option("--name <name>", "of this gateway in the site; the machine's without")
      .option("--host <name>", "name or address by which the other boxes reach this one")
      .option("--port <n>", "on which the boxes reach each other; 7300 without", integer(1, 65_535));
  box(cluster.command("invite"))
    .description("print the line by which another box joins this gateway's site")
    .option("--json", "JSON on standard output")
    .action(async (options) => (await import("./site/invite-command.ts")).inviteCommand(options));
  box(cluster.command("join <invitation>"))
    .description("join a site, and run the gateway until it is told to stop")
    .option("--no-run", "only join")
    .option("--announce", 'say {"type":"ready"} on standard output when it serves')
    .action(async (invitation, options) => {
      if (options.run) becomeSmall();
      const { joinCommand } = await import("./site/join-command.ts");
      process.exitCode = await joinCommand(invitation, options);
    });
  box(cluster.command("witness [invitation]"))
    .description(
      "join a site of two boxes as its third vote, without a gateway, and run; later without the line",
    )
    .option("--announce", 'say {"type":"ready"} on standard output when it votes')
    .action(async (invitation, options) => {
      becomeSmall();
      const { witnessCommand } = await import("./site/witness-command.ts");
      process.exitCode = await witnessCommand(invitation, options);
    });
  cluster
    .command("alone")
    .description("let the box that is left of two go on without the other, which is gone for good")
    .option("--config <file>", "tardigrade.yaml")
    .option("--data <folder>", "data folder; the configuration's without")
    .action(async (options) => (await import("./site/alone-command.ts")).aloneCommand(options));
  cluster
    .command("find")
    .description("list the boxes on this network, with their brokers and fingerprints")
    .option("--seed <names>", SEED_HELP, commaList)
    .option("--json", "JSON on standard output")
    .action(async (options) => {
      process.exitCode = await (await import("./site/find-boxes.ts")).findCommand(options);
    });
  reach(cluster.command("status").description("who leads, and how far each node is")).action(
    async (options) => {
      process.exitCode = await (await commands()).statusCommand(options);
    },
  );
  reach(cluster.command("add <id>").description("add a node that was started with --join"))
    .requiredOption("--peer <address>", "its address for nodes")
    .requiredOption("--client <address>", "its address for clients")
    .addOption(new Option("--role <role>").choices(["voter", "learner"]).default("voter"))
    .action(async (node, options) => (await commands()).addCommand(id(node), options));
  reach(
    cluster.command("remove <id>").description("remove a node by its id, or a node of a site by its name"),
  )
    .option("--now", "refuse its key at once, without letting it hand over its readings")
    .action(async (node, options) => (await commands()).removeCommand(node, options));
  reach(cluster.command("transfer <id>").description("hand leadership to a node")).action(
    async (node, options) => (await commands()).transferCommand(id(node), options),
  );
  reach(cluster.command("snapshot <file>").description("write the store's state into a new file")).action(
    async (file, options) => (await commands()).snapshotCommand(file, options),
  );
  reach(
    cluster.command("owners [device...]").description("the gateways that share devices, and whose each is"),
  )
    .option("--site <name>", "site of the gateways; without it that of the configuration here")
    .option("--prefix <text>", "of programs of your own: before their keys in the store")
    .action(async (devices, options) => {
      const { ownersCommand } = await import("./owners-command.ts");
      const { placeOf } = await import("./config-file.ts");
      process.exitCode = await ownersCommand(devices, {
        ...options,
        prefix: options.prefix ?? `sites/${options.site ?? placeOf({}).site}`,
      });
    });
  reach(cluster.command("get <key>").description("read a key; exit code 1 when there is none")).action(
    async (key, options) => {
      process.exitCode = await (await commands()).getCommand(key, options);
    },
  );
  reach(cluster.command("put <key> <value>").description("write a key")).action(async (key, value, options) =>
    (await commands()).putCommand(key, value, options),
  );
}
