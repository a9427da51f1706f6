/** Real MQTT brokers for tests: mosquitto as a process, aedes in this one. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Aedes } from "aedes";
import { freePort } from "../../../host/io/free-ports.ts";

export interface RealBroker {
  readonly port: number;
  close(): Promise<void>;
}

export interface Mosquitto extends RealBroker {
  /** It has the settings, and what the broker saves. */
  readonly folder: string;
  /**
   * Ends the process and starts another on the same port and folder, with other settings if there are any.
   */
  restart(settings?: Settings, whileDown?: () => Promise<void>): Promise<void>;
  /** Reads the access list and the settings again, as after an edit. */
  reload(files: { readonly acl: string }): Promise<void>;
}

/** Lines of mosquitto.conf. Undefined leaves a setting to mosquitto. */
type Settings = Readonly<Record<string, string | undefined>>;

/** Lines of mosquitto.conf; those of a test take the place of these. */
const SETTINGS = {
  persistence: "false",
  max_queued_messages: "0",
  max_inflight_messages: "0",
  log_type: "error",
} as const;

const PATHS = ["/usr/sbin/mosquitto", "/usr/local/sbin/mosquitto", "/opt/homebrew/sbin/mosquitto"];

/** Fails, naming the package, where mosquitto is not installed: nothing is skipped in silence. */
export async function startMosquitto(
  options: {
    readonly acl?: string;
    readonly passwords?: string;
    readonly anonymous?: boolean;
    readonly settings?: Settings;
  } = {},
): Promise<Mosquitto> {
  const binary = PATHS.find((path) => existsSync(path));
  if (binary === undefined)
    throw new Error("This test needs mosquitto: install the Debian package `mosquitto`.");
  const folder = await mkdtemp(join(tmpdir(), "mosquitto-"));
  const port = await freePort();
  const lines = [
    `listener ${port} 127.0.0.1`,
    `allow_anonymous ${options.anonymous ?? true}`,
    `persistence_location ${folder}/`,
    // As root it would change to its own user, who cannot read the folder.
    ...(process.getuid?.() === 0 ? ["user root"] : []),
  ];
  if (options.acl !== undefined) {
    await writeFile(join(folder, "acl"), options.acl, { mode: 0o600 });
    lines.push(`acl_file ${join(folder, "acl")}`);
  }
  if (options.passwords !== undefined) {
    await writeFile(join(folder, "passwords"), options.passwords, { mode: 0o600 });
    lines.push(`password_file ${join(folder, "passwords")}`);
  }
  const configure = async (settings: Settings | undefined): Promise<void> => {
    const set = Object.entries({ ...SETTINGS, ...settings })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `${name} ${value}`);
    await writeFile(join(folder, "mosquitto.conf"), `${[...lines, ...set].join("\n")}\n`);
  };
  await configure(options.settings);
  const start = async (): Promise<ChildProcess> => {
    const started = spawn(binary, ["-c", join(folder, "mosquitto.conf")], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    let said = "";
    started.stderr?.on("data", (bytes: Buffer) => {
      said += bytes.toString();
    });
    // mosquitto opens its listeners one after another, so the first can answer while the next still refuses.
    const config = await readFile(join(folder, "mosquitto.conf"), "utf8");
    for (const [, listener] of config.matchAll(/^listener (\d+)/gm))
      await reachable(Number(listener), started, () => said);
    return started;
  };
  let child = await start();
  const end = async (): Promise<void> => {
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGTERM");
    await ended;
  };
  return {
    port,
    folder,
    restart: async (settings, whileDown) => {
      await end();
      await whileDown?.();
      if (settings !== undefined) await configure(settings);
      child = await start();
    },
    reload: async ({ acl }) => {
      await writeFile(join(folder, "acl"), acl, { mode: 0o600 });
      child.kill("SIGHUP");
    },
    close: async () => {
      await end();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** aedes as it comes, without our rules: the other side of a forwarder. */
export async function startAedes(): Promise<RealBroker> {
  const aedes = await Aedes.createBroker({ concurrency: 0 });
  const server = createServer((socket) => aedes.handle(socket));
  const port = await new Promise<number>((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      resolve(typeof address === "object" && address !== null ? address.port : 0);
    });
  });
  return {
    port,
    close: async () => {
      await new Promise<void>((resolve) => aedes.close(resolve));
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

async function reachable(port: number, child: ChildProcess, said: () => string): Promise<void> {
  for (let attempt = 0; attempt < 500; attempt += 1) {
    if (child.exitCode !== null) throw new Error(`mosquitto ended with ${child.exitCode}: ${said()}`);
    const open = await new Promise<boolean>((resolve) => {
      const socket = connect(port, "127.0.0.1", () => {
        socket.destroy();
        resolve(true);
      });
      socket.on("error", () => resolve(false));
    });
    if (open) return;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`mosquitto does not answer: ${said()}`);
}
