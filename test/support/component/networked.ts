/** Builds and runs test/fixtures/network: a component with MQTT, on Linux or with lwIP under QEMU. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder, digestOf } from "../../../boards/toolchain/cache/cache.ts";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { type ComponentFiles, writeComponent } from "../../../boards/toolchain/component/files.ts";
import type { AppComponentOptions } from "../../../boards/toolchain/component/parts.ts";
import type { Sdk } from "../../../boards/toolchain/component/sdks.ts";
import type { FlashPart } from "../../../boards/toolchain/slot/slot.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { LWIP_SOURCES, MBEDTLS_SOURCES } from "../../../scripts/testing/test-programs.ts";
import { type QemuBoard, qemuBoard } from "../boards/qemu-board.ts";
import { cachedOnce } from "../build-once.ts";
import { KEY } from "../updates/releases.ts";
import { FIXTURES, keyOf, MACHINES, STRICT } from "./programs.ts";

export interface NetworkSettings {
  readonly brokers: string;
  readonly site?: string;
  readonly username?: string;
  readonly password?: string;
  readonly keepAliveS?: number;
  /** An empty string leaves the board without a date. The default is an hour from now. */
  readonly unixSeconds?: number | "";
  readonly ca?: string;
  readonly serverName?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly psk?: string;
  /** The default is "pot". */
  readonly device?: string;
}

export type NetworkedMachine = "cortex-m3" | "rv32imc";

export interface NetworkedBoard {
  /** What the program has printed: "connected", the name of an error, or a sentence. */
  statuses(): readonly string[];
  close(): Promise<void>;
}

export interface NetworkedProgram {
  readonly app: string;
  readonly sdk?: Sdk;
  readonly options?: AppComponentOptions;
  readonly moreFiles?: ComponentFiles;
  /** Further sources and flags for the compiler. */
  readonly inputs?: readonly string[];
  /** Further contents of the machine's memory. */
  readonly parts?: readonly FlashPart[];
}

/** The address at which a board under QEMU reaches the one port of this machine that it may use. */
export const QEMU_BROKER = "10.0.2.100";

const NETWORK = join(FIXTURES, "../network");
const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
/** These follow machine.ld and board.c. */
const SHARED_AT = 0x20_0000;
const FLASH_BYTES = 0x4000;

const ETHERNET: Readonly<
  Record<NetworkedMachine, { driver: string; device: (network: string) => string[] }>
> = {
  "cortex-m3": { driver: "lan9118.c", device: (network) => ["-nic", network] },
  rv32imc: {
    driver: "virtio-net.c",
    device: (network) => ["-netdev", `${network},id=lan`, "-device", "virtio-net-device,netdev=lan"],
  },
};
const LWIP = [
  ...["def", "dns", "inet_chksum", "init", "ip", "mem", "memp", "netif", "pbuf", "tcp", "tcp_in", "tcp_out"],
  ...["timeouts", "udp", "ipv4/dhcp", "ipv4/etharp", "ipv4/ip4", "ipv4/ip4_addr", "../netif/ethernet"],
].map((name) => join(LWIP_SOURCES, `src/core/${name}.c`));
const MBEDTLS = [
  ...["aes", "asn1parse", "asn1write", "base64", "bignum", "cipher", "cipher_wrap", "constant_time", "ecdh"],
  ...["ecdsa", "ecp", "ecp_curves", "gcm", "md", "oid", "pem", "pk", "pk_wrap", "pkparse", "platform_util"],
  ...["sha256", "ssl_ciphersuites", "ssl_cli", "ssl_msg", "ssl_tls", "x509", "x509_crt"],
].map((name) => join(MBEDTLS_SOURCES, `library/${name}.c`));

const components = new Map<string, Promise<ComponentFiles>>();
const builds = new Map<string, Promise<string>>();

/** Runs the greenhouse, or another app, as a Linux process over sockets. */
export async function linuxBoard(settings: NetworkSettings, app = GREENHOUSE): Promise<NetworkedBoard> {
  const program = await built("linux", { app }, async (folder, sources) => {
    const own = ["board.c", "with-sockets.c"].map((name) => join(NETWORK, name));
    const streams = ["streams/tardi-sockets.c", "streams/tardi-mbedtls.c"];
    const libraries = ["-lmbedtls", "-lmbedx509", "-lmbedcrypto", "-lm"];
    await run(
      "gcc",
      [...STRICT, "-Iinclude", ...sources, ...streams, ...own, ...libraries, "-o", "program"],
      folder,
    );
  });
  const child = spawn(program, [], { stdio: ["pipe", "pipe", "inherit"] });
  const ended = once(child, "close");
  let printed = "";
  child.stdout.on("data", (bytes: Buffer) => {
    printed += bytes;
  });
  child.stdin.end(sharedMemory(settings));
  return {
    statuses: () => statusesOf(printed),
    close: async () => {
      child.kill("SIGKILL");
      await ended;
    },
  };
}

/**
 * Runs the greenhouse under QEMU, where it takes the updates that KEY signs. Without `port`, its cable leads
 * to a network with no DHCP server.
 */
export async function emulatedBoard(
  machine: NetworkedMachine,
  settings: NetworkSettings,
  port?: number,
  program: NetworkedProgram = { app: GREENHOUSE, options: { key: KEY.publicKey } },
): Promise<NetworkedBoard & { readonly qemu: QemuBoard }> {
  const { inputs = [], parts = [] } = program;
  const image = readFileSync(
    await built(machine, program, (folder, sources) => link(machine, folder, [...sources, ...inputs])),
  );
  const network =
    port === undefined
      ? "hubport,hubid=0"
      : `user,restrict=on,guestfwd=tcp:${QEMU_BROKER}:${port}-cmd:socat -t0 -lf/dev/null - TCP:127.0.0.1:${port}`;
  const board = qemuBoard({
    name: machine,
    command: [...MACHINES[machine].command, ...ETHERNET[machine].device(network)],
    parts: [
      { offset: 0, bytes: Uint8Array.from(image) },
      { offset: SHARED_AT, bytes: Uint8Array.from(sharedMemory(settings)) },
      ...parts,
    ],
    pinsAt: 0,
  });
  let printed = "";
  board.onBytes = (bytes) => {
    printed += Buffer.from(bytes);
  };
  await board.powerOn();
  return { qemu: board, statuses: () => statusesOf(printed), close: () => board.close() };
}

/** lwIP and Mbed TLS are compiled without optimization, which takes a third of the time. */
async function link(machine: NetworkedMachine, folder: string, sources: readonly string[]): Promise<void> {
  const { prefix, flags, start } = MACHINES[machine];
  const common = [
    ...[...flags, "-ffunction-sections", '-DMBEDTLS_CONFIG_FILE="tls-config.h"', `-I${NETWORK}`],
    ...["-isystem", join(LWIP_SOURCES, "src/include"), "-isystem", join(MBEDTLS_SOURCES, "include")],
  ];
  const key = digestOf(["network libraries", ...common, ...LWIP, ...MBEDTLS, ...fixtures(".h")]);
  await cachedOnce(key, [], async (at) => {
    await run(`${prefix}gcc`, [...common, "-c", ...LWIP, ...MBEDTLS], at);
  });
  const inputs = [
    ...[...sources, "streams/tardi-lwip.c", "streams/tardi-mbedtls.c", join(FIXTURES, `${machine}.c`)],
    ...["board.c", "with-lwip.c", ETHERNET[machine].driver].map((name) => join(NETWORK, name)),
    ...globSync(join(cacheFolder(), key, "*.o")),
  ];
  const linker = [
    ...["-nostartfiles", `-Wl,--gc-sections,-e,0,--defsym=MEMORY_START=${start}`, "-lm"],
    `-T${join(FIXTURES, "machine.ld")}`,
  ];
  await run(`${prefix}gcc`, [...common, ...STRICT, "-Os", "-Iinclude", ...inputs, ...linker], folder);
  await run(`${prefix}objcopy`, ["-O", "binary", "a.out", "program"], folder);
}

/** Returns the path of the file `program` that `make` leaves beside the component. */
function built(
  target: string,
  { app, sdk = "cmake", options, moreFiles = new Map() }: NetworkedProgram,
  make: (folder: string, sources: readonly string[]) => Promise<void>,
): Promise<string> {
  const trusted = options?.key;
  const component =
    components.get(`${app} ${trusted}`) ??
    buildAppComponent(app, sdk, { usesMqtt: true, ...options }).then(
      ({ files }) => new Map([...files, ...moreFiles]),
    );
  components.set(`${app} ${trusted}`, component);
  const build =
    builds.get(`${target} ${app}`) ??
    component.then(async (files) => {
      const key = keyOf(files, digestOf([target, readFileSync(import.meta.filename), ...fixtures("")]));
      await cachedOnce(key, [], async (folder) => {
        await writeComponent(folder, files);
        await make(
          folder,
          [...files.keys()].filter((path) => /^src\/.*\.c$/.test(path)),
        );
      });
      return join(cacheFolder(), key, "program");
    });
  builds.set(`${target} ${app}`, build);
  return build;
}

function fixtures(ending: string): readonly Uint8Array[] {
  const paths = globSync(join(NETWORK, "**/*.[ch]")).filter((path) => path.endsWith(ending));
  return paths.sort().map((path) => readFileSync(path));
}

function sharedMemory(settings: NetworkSettings): Buffer {
  const { brokers, site, username, password, keepAliveS = 0, ca, serverName, cert, key, psk } = settings;
  const { unixSeconds = Math.round(Date.now() / 1000) + 3600 } = settings;
  const strings = [
    brokers,
    site,
    username,
    password,
    keepAliveS,
    unixSeconds,
    ca,
    serverName,
    cert,
    key,
    psk,
    settings.device ?? "pot",
  ];
  return Buffer.concat([Buffer.alloc(FLASH_BYTES, 0xff), Buffer.from(`${strings.join("\0")}\0`)]);
}

function statusesOf(printed: string): readonly string[] {
  const names = new Map(Object.entries(ERRORS).map(([name, { number }]) => [`-${number}`, name]));
  const lines = printed.split("\n").slice(0, -1);
  return lines.map((line) => (line === "0" ? "connected" : (names.get(line) ?? line)));
}
