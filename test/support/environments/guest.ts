/**
 * A Debian guest in QEMU, with one emulated processor. Kubernetes, Docker and systemd change the kernel's
 * settings, so they run only in here. The guest reaches nothing but the ports that a test names.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ended } from "../processes.ts";
import { until } from "../until.ts";
import { outputOf } from "./cache.ts";
import type { GuestDisks } from "./guest-disks.ts";

/** An emulated processor is many times slower than a real one. This limit only ends a hang. */
export const PATIENTLY = { limitMs: 900_000 };
export const GUEST_ADDRESS = "10.0.2.15";
/** At this address the guest finds `hostPort`. */
export const HOST_ADDRESS = "10.0.2.100";
const KERNEL_OPTIONS = "root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off no_timer_check";
const END = /\nexit status of the script: (\d+)\n$/;

export interface GuestOptions {
  /** Maps ports on this machine's loopback to ports of the guest. */
  readonly forwards: Readonly<Record<number, number>>;
  /** The one port on this machine's loopback that the guest may reach. */
  readonly hostPort?: number;
}

/** Its disks are fresh copies, and its SD card is empty. */
export class Guest {
  readonly #folder = mkdtempSync(join(tmpdir(), "tardigrade-guest-"));
  readonly #disks: GuestDisks;
  readonly #options: GuestOptions;
  #qemu: ChildProcessWithoutNullStreams | undefined;
  #output = "";

  constructor(disks: GuestDisks, options: GuestOptions) {
    this.#disks = disks;
    this.#options = options;
  }

  async start(): Promise<void> {
    await outputOf("cp", ["--sparse=always", join(this.#disks.system, "system.img"), this.#folder]);
    await outputOf("truncate", ["--size=2G", join(this.#folder, "card.img")]);
    await this.#boot();
  }

  /** Runs a script as root, and returns its output. It throws if a command fails. Run one at a time. */
  async shell(script: string): Promise<string> {
    const qemu = this.#qemu as ChildProcessWithoutNullStreams;
    this.#output = "";
    qemu.stdin.write(`(set -e\n${script}\n) </dev/null; printf '\\nexit status of the script: %s\\n' $?\n`);
    const isOver = (): boolean => END.test(this.#output) || qemu.exitCode !== null;
    await until(`the guest has run ${script}`, isOver, PATIENTLY).catch((cause: unknown) => {
      const kernelLog = readFileSync(join(this.#folder, "console.log"), "utf8").slice(-2000);
      throw new Error(`The guest hangs.\n${this.#output}\n${kernelLog}`, { cause });
    });
    if (END.exec(this.#output)?.[1] !== "0") throw new Error(`${script} failed:\n${this.#output}`);
    return this.#output.replace(END, "").trim();
  }

  async write(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [path, text] of Object.entries(files))
      await this.shell(`install -D -m 644 /dev/stdin ${path} <<'END_OF_FILE'\n${text}\nEND_OF_FILE`);
  }

  /** Kills QEMU and boots again. Whatever the guest's kernel had not written to a disk is lost. */
  async cutPower(): Promise<void> {
    await this.#kill();
    await this.#boot();
  }

  async close(): Promise<void> {
    await this.#kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #kill(): Promise<void> {
    if (this.#qemu?.kill("SIGKILL")) await ended(this.#qemu);
  }

  async #boot(): Promise<void> {
    const { system, product } = this.#disks;
    const args = [
      ["-nodefaults", "-display", "none", "-accel", "tcg", "-cpu", "Nehalem", "-smp", "1", "-m", "3072"],
      ["-kernel", join(system, "vmlinuz"), "-initrd", join(system, "initrd.img"), "-append", KERNEL_OPTIONS],
      ["-serial", "file:console.log", "-chardev", "stdio,id=shell"],
      ["-device", "virtio-serial", "-device", "virtserialport,chardev=shell,name=shell"],
      ["-drive", "if=virtio,format=raw,cache=unsafe,file=system.img"],
      ["-drive", `if=virtio,format=raw,readonly=on,file=${join(product, "product.img")}`],
      ["-drive", "if=none,id=card,format=raw,cache=unsafe,file=card.img"],
      ["-device", "sdhci-pci", "-device", "sd-card,drive=card", "-device", "virtio-rng"],
      ["-netdev", this.#network(), "-device", "virtio-net,netdev=net,romfile="],
    ];
    this.#qemu = spawnTied("qemu-system-x86_64", args.flat(), this.#folder);
    for (const stream of [this.#qemu.stdout, this.#qemu.stderr])
      stream.setEncoding("utf8").on("data", (text: string) => {
        this.#output += text;
      });
    await this.shell("true");
  }

  #network(): string {
    const { forwards, hostPort: port } = this.#options;
    return [
      "user,id=net,restrict=on,ipv6=off",
      ...Object.entries(forwards).map(([from, to]) => `hostfwd=tcp:127.0.0.1:${from}-${GUEST_ADDRESS}:${to}`),
      ...(port === undefined
        ? []
        : [`guestfwd=tcp:${HOST_ADDRESS}:${port}-cmd:socat - TCP:127.0.0.1:${port}`]),
    ].join(",");
  }
}

/** Starts a program that the kernel kills when this process ends, even if this process is killed. */
export function spawnTied(
  command: string,
  args: readonly string[],
  cwd: string,
): ChildProcessWithoutNullStreams {
  return spawn("setpriv", ["--pdeathsig", "KILL", command, ...args], { cwd });
}
