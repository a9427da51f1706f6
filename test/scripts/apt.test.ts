/** Installing Debian packages must leave no service running, now or after the next boot. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { installWithoutServices, type Machine } from "../../scripts/testing/apt.ts";

const OWN_POLICY = "#!/bin/sh\nexit 104\n";

test.each([undefined, OWN_POLICY])("no service starts, and the machine's policy stays: %j", (own) => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-apt-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const policy = join(folder, "policy-rc.d");
  if (own !== undefined) writeFileSync(policy, own, { mode: 0o755 });
  let installed = "installed ssh\nconfig-files nginx\n";
  const verdicts: (number | null)[] = [];
  const disabled: string[] = [];
  const run: Machine["run"] = (command, args, env) => {
    if (command === "apt-get" && args[0] === "install") {
      // The first is asked by our own apt, and the second by any other program meanwhile.
      verdicts.push(spawnSync(policy, { env }).status, spawnSync(policy, { env: {} }).status);
      installed = "installed ssh\ninstalled nginx\n";
    } else if (args[0] === "--show") return installed;
    else if (args[0] === "--listfiles")
      return args
        .slice(1)
        .map((name) => `/lib/systemd/system/${name}.service\n/etc/init.d/${name}\n/usr/sbin/${name}\n`)
        .join("");
    else if (command !== "apt-get") disabled.push([command, ...args].join(" "));
    return "";
  };
  installWithoutServices(["nginx"], { policy, run });
  expect(verdicts).toEqual([101, own === undefined ? 0 : 104]);
  expect(disabled).toEqual(["systemctl --quiet disable nginx.service", "update-rc.d nginx disable"]);
  expect(readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8"))).toEqual(
    own === undefined ? [] : [own],
  );
});
