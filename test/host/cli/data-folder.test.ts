/** The commands that work on a data folder without a gateway: credentials, settings and the audit log. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, test, vi } from "vitest";
import { firstLine } from "../../../host/cli/access/first-line.ts";
import { askSecrets } from "../../../host/cli/ask-secrets.ts";
import { appendAudit } from "../../../host/io/audit/log.ts";
import { dialogue, scratchFolder } from "../../support/command-line.ts";

const folder = scratchFolder();
const data = join(folder, "data");
writeFileSync(join(folder, "tardigrade.yaml"), "site: farm");
const { prints, fails } = dialogue(`--config ${folder}/tardigrade.yaml --data ${data}`);

test("credentials are added, listed and changed", async () => {
  await prints("access open", "Authentication is off");
  await prints("user list", "There is no user.");
  await prints("user add ana --role admin", /ana has the role admin.\nPassword \(shown only once\): \S{12}/);
  await prints("token add robot --role admin --days 30", "(robot) has the role admin for 30 days");
  await prints("user role ana viewer", "ana now has the role viewer");
  await prints("device add pump", "pump");
  await prints("device rekey pump", "pump");
  await prints("user list", /ana +viewer +\d+ \w+ ago/);
  await prints("token list", /robot +admin .* in 30 d/);
  await prints("device list", /^id .*\npump/);
  await prints("access show", /log-in required.*log-in required/s);
});

test("settings are changed, shown and rolled back", async () => {
  await prints("config history", "No setting has been changed yet");
  await prints("config set limits.devices 7", "Version 1 is saved");
  await prints("config set limits.devices 7", "Nothing to change");
  await prints("config get limits", /limits.devices +7 +set/);
  await prints("config get limits --at 3d", /limits.devices +\d{3,}/);
  await fails("config set limits.devices 8 log.level", "log.level has no value");
  await fails("config set alerts.rules [{", "cannot be read");
  await prints("config unset limits.devices", "Version 2 is saved");
  await prints("config rollback 1", "Version 3 is saved");
  await prints("config get limits", /limits.devices +7/);
});

test("the audit log is searched, exported and checked", async () => {
  const args = { name: "water", args: { seconds: 5 } };
  await appendAudit(data, {
    timeMs: Date.now(),
    who: "=eve\u001b",
    via: "http",
    action: "POST /api/devices/:id/commands",
    target: "pump",
    args,
    outcome: "ok",
  });
  await prints("audit search water", /=eve\uFFFD +command water +pump +\{"seconds":5\} +ok/);
  await prints("audit search --via proxy", "No audit entry matches.");
  await fails("audit search --via ftp", "use http, mqtt, cli, proxy");
  await prints(`audit export ${folder}/audit.csv`, /Wrote \d+ entries/);
  expect(readFileSync(join(folder, "audit.csv"), "utf8")).toContain("'=eve");
  await fails(`audit export ${folder}/no/audit.csv`, "could not be written");
  await prints("audit check", /^whole: /);
  const log = join(data, "audit.log");
  writeFileSync(log, readFileSync(log, "utf8").replace("water", "drain"));
  await fails("audit check", "was changed");
});

test("secrets are read from a pipe as Windows writes them", async () => {
  const piped = async <T>(read: () => Promise<T>, encoding?: "utf16le"): Promise<T> => {
    const input = Readable.from([Buffer.from("\uFEFFfirst one\r\n second\r\n", encoding)], {
      objectMode: false,
    });
    using _stdin = vi.spyOn(process, "stdin", "get").mockReturnValue(input as typeof process.stdin);
    return await read();
  };
  await expect(piped(firstLine, "utf16le")).rejects.toThrow("Standard input is not valid UTF-8");
  expect(await piped(firstLine)).toBe("first one");
  expect(await piped(() => askSecrets(["a", "b"]))).toEqual(["first one", " second"]);
  await expect(piped(() => askSecrets(["a", "b", "Password"]))).rejects.toThrow('no line for "Password"');
});
