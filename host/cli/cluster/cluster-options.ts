/** What `tardi cluster` takes. */
import { join } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import { PROTOCOL_NAMES } from "../../library/consensus-protocols.ts";
import { becomeSmall } from "../../server/process/restart-in-place.ts";
import { commaList, integer, SEED_HELP } from "../arguments.ts";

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
    .description(
      "add, remove and inspect the nodes of a site; it can also run a stand-alone key-value store",
    );
  const reach = (command: Command) =>
    command
      .option(
        "--endpoint <address>",
        "client address of a store node; repeat the option for several nodes",
        (text: string, before?: string[]) => [...(before ?? []), text],
      )
      .option("--key <file>", "the file client.key, if the store uses PBFT consensus")
      .option("--json", "print the result as JSON");
  const id = integer(1, 0xffff_ffff);
  cluster
    .command("run")
    .description("run one node of a stand-alone key-value store until it is stopped")
    .requiredOption("--id <n>", "id of this node", id)
    .option(
      "--node <id=nodes/clients>",
      "id, peer address and client address of a node; repeat the option for every node, including this one",
      clusterNode,
    )
    .option("--data <folder>", "data folder (default: ./tardigrade-cluster/ID)")
    .option("--cluster <name>", "cluster name, which must be the same on all nodes", "home")
    .addOption(
      new Option("--consensus <protocol>", "consensus protocol, which must be the same on all nodes")
        .choices(PROTOCOL_NAMES)
        .default("raft"),
    )
    .option("--key <file>", "this node's key file for PBFT, from `tardi cluster keys`")
    .option("--join", "wait until `tardi cluster add` adds this node to a running cluster")
    .option(
      "--election-ms <n>",
      "milliseconds without a leader before a node starts an election",
      integer(10, 60_000),
      1000,
    )
    .option(
      "--heartbeat-ms <n>",
      "milliseconds between the leader's heartbeats, at most a third of --election-ms",
      integer(1, 20_000),
      100,
    )
    .option(
      "--entries <n>",
      "number of log entries to keep in memory, a power of two",
      integer(16, 4_194_304),
      65_536,
    )
    .option("--log-level <level>", "lowest level to log: debug, info, warn, error or silent", "info")
    .option("--announce", 'print {"type":"ready"} on standard output once it accepts connections')
    .action(async (options) => {
      const { clusterRunCommand } = await import("../../server/process/store-process.ts");
      process.exitCode = await clusterRunCommand({
        ...options,
        nodes: options.node ?? localNodes(options.consensus),
        data: options.data ?? join("tardigrade-cluster", String(options.id)),
        join: options.join === true,
      });
    });
  cluster
    .command("keys <folder>")
    .description("generate the keys for a PBFT cluster: one for each node, and one for clients")
    .option(
      "--nodes <n>",
      "number of nodes: 4 tolerate one malicious node, and 7 tolerate two",
      integer(1, 100),
      4,
    )
    .action(async (folder, options) => (await import("./keys-command.ts")).keysCommand(folder, options));
  const withNodeOptions = (command: Command) =>
    command
      .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
      .option("--data <folder>", "data folder (default: the one in the configuration)")
      .option("--name <name>", "name of this node in the site (default: the host name)")
      .option("--host <name>", "host name or address at which the other nodes reach this one")
      .option("--port <n>", "port for connections between nodes (default: 7300)", integer(1, 65_535));
  withNodeOptions(cluster.command("invite"))
    .description("print the command that another machine runs to join this gateway's site")
    .option("--json", "print the result as JSON")
    .action(async (options) => (await import("./invite-command.ts")).inviteCommand(options));
  withNodeOptions(cluster.command("join <invitation>"))
    .description("join a site with an invitation, then run the gateway until it is stopped")
    .option("--no-run", "join the site, but do not start the gateway")
    .option("--announce", 'print {"type":"ready"} on standard output once it accepts connections')
    .action(async (invitation, options) => {
      if (options.run) becomeSmall();
      const { joinCommand } = await import("./join-command.ts");
      process.exitCode = await joinCommand(invitation, options);
    });
  withNodeOptions(cluster.command("witness [invitation]"))
    .description(
      "run a witness, which gives a two-node site a third vote but stores no readings; only the first start needs the invitation",
    )
    .option("--announce", 'print {"type":"ready"} on standard output once the witness can vote')
    .action(async (invitation, options) => {
      becomeSmall();
      const { witnessCommand } = await import("../../server/process/witness-process.ts");
      process.exitCode = await witnessCommand(invitation, options);
    });
  cluster
    .command("alone")
    .description(
      "let the surviving node of a two-node site continue as a single gateway, after the other is permanently lost",
    )
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .action(async (options) => (await import("../../server/site/going-alone.ts")).aloneCommand(options));
  cluster
    .command("find")
    .description(
      "list the nodes on the local network, with their broker addresses and certificate fingerprints",
    )
    .option("--seed <names>", SEED_HELP, commaList)
    .option("--json", "print the result as JSON")
    .action(async (options) => {
      process.exitCode = await (await import("./find-command.ts")).findCommand(options);
    });
  reach(
    cluster
      .command("status")
      .description("show which node is the leader, and how far each node has replicated"),
  ).action(async (options) => {
    process.exitCode = await (await commands()).statusCommand(options);
  });
  reach(cluster.command("add <id>").description("add a store node that was started with --join"))
    .requiredOption("--peer <address>", "address at which other nodes reach the new node")
    .requiredOption("--client <address>", "address at which clients reach the new node")
    .addOption(
      new Option("--role <role>", "a voter takes part in elections; a learner only receives the data")
        .choices(["voter", "learner"])
        .default("voter"),
    )
    .action(async (node, options) => (await commands()).addCommand(id(node), options));
  reach(
    cluster
      .command("remove <id>")
      .description("remove a node of a site by its name, or a node of a stand-alone store by its id"),
  )
    .option("--now", "reject the node's key immediately, without letting it hand over its readings")
    .action(async (node, options) => (await commands()).removeCommand(node, options));
  reach(cluster.command("transfer <id>").description("make another node the leader")).action(
    async (node, options) => (await commands()).transferCommand(id(node), options),
  );
  reach(
    cluster.command("snapshot <file>").description("save the contents of the key-value store to a new file"),
  ).action(async (file, options) => (await commands()).snapshotCommand(file, options));
  reach(
    cluster
      .command("owners [device...]")
      .description("list the gateways that share a site's devices, and show which gateway owns each device"),
  )
    .option("--site <name>", "site name (default: the one in the configuration)")
    .option("--prefix <text>", "key prefix in the store, to inspect device ownership in your own programs")
    .action(async (devices, options) => {
      const { ownersCommand } = await import("./owners-command.ts");
      const { placeOf } = await import("../../config/config-file.ts");
      process.exitCode = await ownersCommand(devices, {
        ...options,
        prefix: options.prefix ?? `sites/${options.site ?? placeOf({}).site}`,
      });
    });
  reach(
    cluster
      .command("get <key>")
      .description("read a key from the key-value store; exits with code 1 if the key does not exist"),
  ).action(async (key, options) => {
    process.exitCode = await (await commands()).getCommand(key, options);
  });
  reach(cluster.command("put <key> <value>").description("write a key to the key-value store")).action(
    async (key, value, options) => (await commands()).putCommand(key, value, options),
  );
}
