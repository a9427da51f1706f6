/** Members of etcd on this machine, with etcd's own settings but for their ports. */
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { TardigradeError } from "../../../../protocols/error.ts";
import { openEtcdStore } from "../../../cluster/client/open-client.ts";
import { freePorts } from "../../../io/free-ports.ts";

const HAS_GROUPS = process.platform !== "win32";

export interface EtcdProcesses {
  readonly endpoints: readonly string[];
  readonly members: readonly {
    readonly process: ChildProcess;
    readonly exited: Promise<number | NodeJS.Signals>;
  }[];
  /** Resolves when a majority answers. */
  readonly ready: Promise<void>;
}

/** Rejects with DEPENDENCY_MISSING where etcd is not installed. */
export async function startEtcd(folder: string, count: number): Promise<EtcdProcesses> {
  const urls = (await freePorts(2 * count)).map((port) => `http://127.0.0.1:${port}`);
  const [peers, endpoints] = [urls.slice(0, count), urls.slice(count)];
  const members = await Promise.all(
    endpoints.map((_, at) => start(etcdArguments(folder, { peers, endpoints, at }))),
  );
  return { endpoints, members, ready: answers(endpoints) };
}

/** Of one of several members that begin together. */
export function etcdArguments(
  folder: string,
  {
    peers,
    endpoints,
    at,
  }: { readonly peers: readonly string[]; readonly endpoints: readonly string[]; readonly at: number },
): readonly string[] {
  const [peer = "", endpoint = ""] = [peers[at], endpoints[at]];
  return [
    ...["--name", `n${at}`, "--data-dir", join(folder, `etcd-${at}`)],
    ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
    ...["--listen-client-urls", endpoint, "--advertise-client-urls", endpoint],
    ...["--initial-cluster", peers.map((url, index) => `n${index}=${url}`).join(",")],
    ...["--initial-cluster-state", "new", "--logger", "zap", "--log-level", "error"],
  ];
}

async function start(args: readonly string[]): Promise<EtcdProcesses["members"][number]> {
  // Out of Ctrl-C's reach, since the gateways need it while they drain.
  const process = spawn("etcd", args, { stdio: ["ignore", "ignore", "inherit"], detached: HAS_GROUPS });
  const exited = new Promise<number | NodeJS.Signals>((resolve) => {
    process.once("exit", (code, signal) => resolve(signal ?? code ?? 0));
  });
  await new Promise<void>((resolve, reject) => {
    process.once("spawn", resolve);
    process.once("error", (error) =>
      reject(
        new TardigradeError(
          "DEPENDENCY_MISSING",
          "etcd could not be started: install it (Debian: apt install etcd-server).",
          {
            cause: error,
          },
        ),
      ),
    );
  });
  if (HAS_GROUPS) endWithUs(process);
  return { process, exited };
}

/** etcd holds no lifeline (../lifeline.ts), so a shell holds one for it. */
function endWithUs(member: ChildProcess): void {
  const watcher = spawn("/bin/sh", ["-c", `read line; kill -KILL ${member.pid}`], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  member.once("exit", () => watcher.kill("SIGKILL"));
}

async function answers(endpoints: readonly string[]): Promise<void> {
  const store = openEtcdStore(endpoints);
  try {
    await store.get("ready");
  } finally {
    store.close();
  }
}
