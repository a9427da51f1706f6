/** The programs besides Node.js that a test file can name in its line `// @needs`, and their packages. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { type DebianPackage, missingDebianPackages, UNPACKED } from "./debian.ts";

export const AVR_BOOT_LOADERS = join(UNPACKED, "usr/share/arduino/hardware/arduino/avr/bootloaders");
export const LWIP_SOURCES = join(UNPACKED, "lwip");
export const MBEDTLS_SOURCES = join(UNPACKED, "mbedtls");
export const MICROPYTHON_SOURCES = join(UNPACKED, "micropython");
/** Debian has the kernel only inside MicroPython. This version is under the GPL, so only tests use it. */
export const FREERTOS_SOURCES = join(MICROPYTHON_SOURCES, "ports/cc3200/FreeRTOS/Source");
const PYTHON = "/usr/lib/python3/dist-packages";

export const PROGRAMS = {
  aiosmtpd: [{ name: "python3-aiosmtpd", proof: `${PYTHON}/aiosmtpd` }],
  alertmanager: [{ name: "prometheus-alertmanager", proof: "/usr/bin/prometheus-alertmanager" }],
  "arm-gcc": [
    { name: "gcc-arm-none-eabi", proof: "/usr/bin/arm-none-eabi-gcc" },
    { name: "libnewlib-arm-none-eabi", proof: "/usr/lib/arm-none-eabi/newlib" },
  ],
  avrdude: [
    { name: "avrdude", proof: "/usr/bin/avrdude" },
    { name: "arduino-core-avr", proof: AVR_BOOT_LOADERS, isData: true },
  ],
  bearssl: [{ name: "libbearssl-dev", proof: "/usr/include/bearssl/bearssl.h" }],
  chromium: [
    { name: "chromium-headless-shell", proof: "/usr/bin/chromium-headless-shell" },
    { name: "fonts-dejavu-core", proof: "/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf" },
  ],
  cmake: [
    { name: "cmake", proof: "/usr/bin/cmake" },
    { name: "ninja-build", proof: "/usr/bin/ninja" },
  ],
  curl: [{ name: "curl", proof: "/usr/bin/curl" }],
  etcd: [{ name: "etcd-server", proof: "/usr/bin/etcd" }],
  // Older releases of Debian leave the kernel out of this package.
  freertos: [
    { name: "micropython", proof: join(FREERTOS_SOURCES, "tasks.c"), isSource: true, suite: "stable" },
  ],
  gcc: [
    { name: "gcc", proof: "/usr/bin/gcc" },
    { name: "libc6-dev", proof: "/usr/include/stdio.h" },
  ],
  git: [{ name: "git", proof: "/usr/bin/git" }],
  jinja2: [{ name: "python3-jinja2", proof: `${PYTHON}/jinja2` }],
  lwip: [{ name: "lwip", proof: join(LWIP_SOURCES, "src"), isSource: true }],
  mbedtls: [
    { name: "libmbedtls-dev", proof: "/usr/include/mbedtls/ssl.h" },
    { name: "mbedtls", proof: join(MBEDTLS_SOURCES, "library"), isSource: true },
  ],
  mosquitto: [
    { name: "mosquitto", proof: "/usr/sbin/mosquitto" },
    { name: "mosquitto-clients", proof: "/usr/bin/mosquitto_sub" },
  ],
  namespaces: [
    { name: "util-linux", proof: "/usr/bin/unshare" },
    { name: "iproute2", proof: "/usr/sbin/ip" },
    { name: "nftables", proof: "/usr/sbin/nft" },
  ],
  nats: [{ name: "nats-server", proof: "/usr/sbin/nats-server" }],
  nginx: [{ name: "nginx", proof: "/usr/sbin/nginx" }],
  openssl: [{ name: "openssl", proof: "/usr/bin/openssl" }],
  pgbouncer: [{ name: "pgbouncer", proof: "/usr/sbin/pgbouncer" }],
  postgresql: [{ name: "postgresql", proof: "/usr/lib/postgresql/*/bin/postgres" }],
  prometheus: [{ name: "prometheus", proof: "/usr/bin/promtool" }],
  pymodbus: [
    { name: "python3-pymodbus", proof: `${PYTHON}/pymodbus` },
    { name: "python3-serial-asyncio", proof: `${PYTHON}/serial_asyncio` },
  ],
  python: [{ name: "python3", proof: "/usr/bin/python3" }],
  "qemu-arm": [{ name: "qemu-system-arm", proof: "/usr/bin/qemu-system-arm" }],
  "qemu-riscv": [{ name: "qemu-system-misc", proof: "/usr/bin/qemu-system-riscv32" }],
  redis: [{ name: "redis-server", proof: "/usr/bin/redis-server" }],
  "riscv-gcc": [
    { name: "gcc-riscv64-unknown-elf", proof: "/usr/bin/riscv64-unknown-elf-gcc" },
    { name: "picolibc-riscv64-unknown-elf", proof: "/usr/lib/picolibc/riscv64-unknown-elf" },
  ],
  script: [{ name: "bsdutils", proof: "/usr/bin/script" }],
  socat: [{ name: "socat", proof: "/usr/bin/socat" }],
  systemd: [{ name: "systemd", proof: "/usr/bin/systemd-analyze" }],
  tinyproxy: [{ name: "tinyproxy-bin", proof: "/usr/bin/tinyproxy" }],
} as const satisfies Record<string, readonly DebianPackage[]>;

export type Program = keyof typeof PROGRAMS;

export const ALL_PROGRAMS = Object.keys(PROGRAMS) as readonly Program[];

export function packagesOf(programs: readonly Program[]): readonly DebianPackage[] {
  return programs.flatMap((program): readonly DebianPackage[] => PROGRAMS[program]);
}

/** Says what this machine lacks to run a program, or returns undefined if it lacks nothing. */
export function lackOf(program: Program): string | undefined {
  const missing = missingDebianPackages(PROGRAMS[program]);
  if (missing.length > 0) return `the Debian package${missing.length > 1 ? "s" : ""} ${missing.join(", ")}`;
  if (program !== "namespaces" || canCreateNamespaces()) return undefined;
  return "the right to create network namespaces, as root or in a user namespace";
}

function canCreateNamespaces(): boolean {
  const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  return spawnSync("unshare", [...asRoot, "--net", "--pid", "--fork", "--mount-proc", "true"]).status === 0;
}
