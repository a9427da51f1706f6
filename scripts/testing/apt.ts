/**
 * Installs Debian packages without leaving a service behind. Debian starts a server such as nginx as soon as
 * it is installed, and again at every boot. The tests start their own servers, so both are prevented.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";

/** A package asks this script before it starts a service. Status 101 forbids it (see invoke-rc.d(8)). */
const POLICY = "/usr/sbin/policy-rc.d";
const MARK = "TARDIGRADE_STARTS_NO_SERVICE";
const UNIT = /^(?:\/usr)?\/lib\/systemd\/system\/[^/@]+\.(?:service|socket|timer|path)$/;
const INIT_SCRIPT = /^\/etc\/init\.d\/[^/]+$/;

export interface Machine {
  readonly policy: string;
  /** Runs a program to its end, and returns what it printed. */
  run(command: string, args: readonly string[], env?: Readonly<Record<string, string>>): string;
}

const THIS_MACHINE: Machine = {
  policy: POLICY,
  run: (command, args, env) =>
    spawnSync(command, args, {
      stdio: ["ignore", command === "dpkg-query" ? "pipe" : 2, 2],
      env: { ...process.env, ...env },
      encoding: "utf8",
      maxBuffer: 2 ** 28,
    }).stdout ?? "",
};

/** Needs root. Services that the machine already had are left as they are. */
export function installWithoutServices(names: readonly string[], machine: Machine = THIS_MACHINE): void {
  const before = new Set(installedOn(machine));
  const env = { DEBIAN_FRONTEND: "noninteractive", NEEDRESTART_SUSPEND: "1", [MARK]: "1" };
  machine.run("apt-get", ["update", "-q"], env);
  const restorePolicy = forbidStarts(machine.policy);
  try {
    machine.run("apt-get", ["install", "-y", "-q", "--no-install-recommends", ...names], env);
  } finally {
    restorePolicy();
    // A machine that had no systemd does not boot with it, and its hundred units are not services.
    const added = installedOn(machine).filter((name) => !before.has(name) && name !== "systemd");
    if (added.length > 0) disableServices(added, machine);
  }
}

function installedOn(machine: Machine): string[] {
  const lines = machine.run("dpkg-query", ["--show", "--showformat", `\${db:Status-Status} \${Package}\n`]);
  return [...lines.matchAll(/^(?!not-installed|config-files)\S+ (\S+)$/gm)].map(([, name = ""]) => name);
}

/**
 * The script refuses only our own apt, and passes all others on to the machine's policy. It is therefore
 * harmless if this process is killed before it can remove the script.
 */
function forbidStarts(policy: string): () => void {
  const original = `${policy}.original`;
  if (existsSync(policy) && !readFileSync(policy, "latin1").includes(MARK)) renameSync(policy, original);
  const lines = [
    "#!/bin/sh",
    `[ -n "$${MARK}" ] && exit 101`,
    `[ -x "${original}" ] && exec "${original}" "$@"`,
    "exit 0\n",
  ];
  writeFileSync(policy, lines.join("\n"), { mode: 0o755 });
  return () => (existsSync(original) ? renameSync(original, policy) : rmSync(policy));
}

function disableServices(packages: readonly string[], machine: Machine): void {
  for (const file of machine.run("dpkg-query", ["--listfiles", ...packages]).split("\n")) {
    if (UNIT.test(file)) machine.run("systemctl", ["--quiet", "disable", basename(file)]);
    else if (INIT_SCRIPT.test(file)) machine.run("update-rc.d", [basename(file), "disable"]);
  }
}

if (import.meta.main) {
  const names = process.argv.slice(2);
  installWithoutServices(names);
  const installed = installedOn(THIS_MACHINE);
  if (names.some((name) => !installed.includes(name))) process.exitCode = 1;
}
