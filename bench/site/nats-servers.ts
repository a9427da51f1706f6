/**
 * NATS JetStream in three servers on loopback, with one stream that all three keep on the disk. By itself it
 * syncs once in two minutes; with `isSynced` its folder has the attribute S (`chattr +S`), so that the file
 * system syncs each write, where it takes that.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { systemClock } from "../../host/io/clock.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import { installDebianPackages } from "../../scripts/testing/debian.ts";
import { NatsClient } from "../load/nats-client.ts";
import { SUBJECTS } from "../load/nats-device.ts";
import { Child } from "../support/child.ts";

const PATHS = ["/usr/sbin/nats-server", "/usr/bin/nats-server", "/usr/local/bin/nats-server"];
const SERVERS = 3;
const STREAM = "load";
const ATTEMPTS_MAX = 100;
const ATTEMPT_MS = 200;
const READ_MS = 120_000;

/** Installed where this may. Throws where it is not, naming the package. */
export function natsBinary(paths: readonly string[] = PATHS): string {
  const find = () => paths.find((path) => existsSync(path));
  if (find() === undefined) installDebianPackages([{ name: "nats-server", proof: paths[0] ?? "" }]);
  const binary = find();
  if (binary !== undefined) return binary;
  throw new Error(
    "The suite site compares with NATS JetStream, which is not installed: `apt-get install nats-server`, then run it again.",
  );
}

export function natsVersion(binary: string): string {
  const said = execFileSync(binary, ["--version"], { encoding: "utf8" });
  return /v(\d\S*)/.exec(said)?.[1] ?? "unknown";
}

export interface NatsServers {
  readonly children: readonly Child[];
  /** The file system syncs each write. */
  readonly isSynced: boolean;
  /** Port of the server that leads the stream now. */
  leader(): Promise<number>;
  /** Number of messages that the stream has, and the sum of their CRC-32. */
  content(): Promise<{ readonly messages: number; readonly checksum: number }>;
}

interface StreamInfo {
  readonly cluster?: { readonly leader?: string };
  readonly state: { readonly messages: number };
}

export async function startNats(options: {
  readonly folder: string;
  readonly binary: string;
  readonly isSynced: boolean;
}): Promise<NatsServers> {
  const { folder, binary } = options;
  mkdirSync(folder, { recursive: true });
  const isSynced = options.isSynced && spawnSync("chattr", ["+S", folder]).status === 0;
  const ports = await freePorts(2 * SERVERS);
  const clients = ports.slice(SERVERS);
  const routes = ports.slice(0, SERVERS).map((port) => `"nats://127.0.0.1:${port}"`);
  const children = clients.map((port, at) => {
    const config = join(folder, `server-${at}.conf`);
    const lines = [
      `server_name: ${nameOf(at)}`,
      `listen: "127.0.0.1:${port}"`,
      `jetstream { store_dir: ${JSON.stringify(join(folder, nameOf(at)))}, max_file_store: 8GB }`,
      `cluster { name: site, listen: "127.0.0.1:${ports[at]}", routes: [${routes.join(", ")}] }`,
    ];
    writeFileSync(config, `${lines.join("\n")}\n`);
    return new Child(`nats ${at}`, binary, ["-c", config], folder);
  });
  const info = (): Promise<StreamInfo> => asked(clients[0] as number, `STREAM.INFO.${STREAM}`);
  await untilAnswered(() =>
    asked(clients[0] as number, `STREAM.CREATE.${STREAM}`, {
      ...{ name: STREAM, subjects: [`${SUBJECTS}.>`], storage: "file", num_replicas: SERVERS },
      ...{ retention: "limits", discard: "old", max_msgs: -1, max_bytes: -1, max_age: 0 },
    }),
  );
  return {
    ...{ children, isSynced },
    leader: () =>
      untilAnswered(async () => {
        const { cluster } = await info();
        const port = clients.find((_, at) => nameOf(at) === cluster?.leader);
        if (port === undefined) throw new Error("The stream has no leader.");
        return port;
      }),
    content: async () => contentOf(clients[0] as number, (await info()).state.messages),
  };
}

function nameOf(at: number): string {
  return `server-${at}`;
}

async function asked<T extends object>(port: number, what: string, request?: object): Promise<T> {
  const client = await NatsClient.open(port, () => undefined);
  try {
    return await client.ask<T>(what, request);
  } finally {
    client.close();
  }
}

/** Servers that were just started have to find each other, and elect. */
async function untilAnswered<T>(call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      if (attempt === ATTEMPTS_MAX) throw error;
      await new Promise<void>((resolve) => systemClock().alarm(ATTEMPT_MS, resolve));
    }
  }
}

/** By a consumer that is sent everything. */
async function contentOf(port: number, messages: number): Promise<{ messages: number; checksum: number }> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const cancel = systemClock().alarm(READ_MS, () => reject(new Error("JetStream does not send its stream.")));
  const client = await NatsClient.open(port, reject);
  try {
    let [count, checksum] = [0, 0];
    const subject = `${client.inbox}.content`;
    client.subscribe(subject, (payload) => {
      count += 1;
      checksum = (checksum + crc32(payload)) >>> 0;
      if (count === messages) resolve();
    });
    await client.ask(`CONSUMER.CREATE.${STREAM}`, {
      stream_name: STREAM,
      config: {
        deliver_subject: subject,
        deliver_policy: "all",
        ack_policy: "none",
        replay_policy: "instant",
      },
    });
    if (messages > 0) await promise;
    return { messages: count, checksum };
  } finally {
    cancel();
    client.close();
  }
}
