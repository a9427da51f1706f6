/** Nodes with a broker each: what they hand on and tell of themselves, and in the hunt whole sites. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type Config, loadConfig, loadLayers } from "../../../host/config/load.ts";
import { runHook } from "../../../host/io/hook.ts";
import { createIdentity } from "../../../host/io/tls/identity.ts";
import { MemberPort } from "../../../host/io/tls/member-port.ts";
import { embeddedUrl } from "../../../host/server/site/broker-url.ts";
import { findBroker } from "../../../host/server/site/find-nodes.ts";
import { settingsFor } from "../../../host/server/site/settings/common-keys.ts";
import { installDebianPackages } from "../../../scripts/testing/debian.ts";
import { MAIN, ROOT, run } from "../../support/processes.ts";
import { drawVariants, IS_HUNT } from "../../support/tier.ts";

const ATTIC = { gateway: "attic", node: 1, address: "10.0.0.7:7300", fingerprint: "" };
const configWith = (mqtt: string): Config =>
  loadConfig(`mqtt: { username: a, password: b, ${mqtt} }\nvirtualAddress: { hook: [x] }`, "file");

test.each([
  ["host: 127.0.0.1", undefined, "127.0.0.1"],
  ["host: 10.1.0.7, tls: false", "mqtt://10.1.0.7:1883", "0.0.0.0"],
  ["host: 0.0.0.0, tls: { cert: c, key: k }", "mqtts://10.0.0.7:1883", "127.0.0.1"],
])("with %s clients are told %s; a new node listens on %s, and gets no hook", (mqtt, url, host) => {
  const config = configWith(mqtt);
  expect(embeddedUrl(config.mqtt, ATTIC)).toBe(url);
  expect(settingsFor(config, ATTIC)).toEqual({
    site: "home",
    mqtt: {
      mode: "embedded",
      host,
      port: 1883,
      username: "a",
      password: "b",
      ...(config.mqtt.tls === false && { tls: false }),
    },
  });
});

test("no setting stands over the file's hook", () => {
  for (const overrides of [{ virtualAddress: { hook: ["x"] } }, { "virtualAddress.hook[0]": "x" }])
    expect(() => loadLayers("", "file", { overrides })).toThrow(/only in each node's own tardigrade.yaml/);
});

test("a hook gets its arguments as they are and no environment; it is ended when it hangs", async () => {
  const over = new AbortController();
  const tell = ["sh", "-c", 'echo "$1[$VITEST]" >&2; exit 3', "sh", "$PATH; x"];
  await expect(runHook(tell, over.signal)).rejects.toThrow("sh ended with 3: $PATH; x[]");
  await expect(runHook([join(ROOT, "no-such-hook")], over.signal)).rejects.toThrow(/ENOENT/);
  const hanging = runHook(["sleep", "600"], over.signal);
  over.abort();
  await expect(hanging).rejects.toThrow(/too long/);
});

test("a command takes the broker of a node whose key it trusts, and of no other", async () => {
  const open = async (broker: string): Promise<{ readonly seed: string; readonly key: string }> => {
    const identity = createIdentity("attic");
    const port = await MemberPort.open({ identity, isMember: () => false, port: 0 });
    onTestFinished(() => port.close());
    port.card = () => JSON.stringify({ site: "plant", gateway: "attic", broker });
    return { seed: `127.0.0.1:${port.port}`, key: identity.fingerprint.slice(0, 22) };
  };
  const [ours, other] = [await open("mqtt://ours"), await open("mqtt://other")];
  expect(await findBroker([ours.key], [other.seed, ours.seed])).toEqual({
    url: "mqtt://ours",
    site: "plant",
  });
  await expect(findBroker([ours.key], [other.seed])).rejects.toMatchObject({ code: "BROKER_UNREACHABLE" });
  await expect(findBroker([""], [other.seed])).rejects.toMatchObject({ code: "ARGUMENT" });
});

/** Nothing that it starts outlives it, or reaches a network beyond its own. */
async function apart(command: readonly string[]): Promise<string> {
  const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  const { code, stdout, stderr } = await run("unshare", [
    ...asRoot,
    "--net",
    "--pid",
    "--kill-child",
    "--mount-proc",
    ...command,
  ]);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

if (IS_HUNT) {
  const options = { timeout: 600_000 };
  const packages = [
    { name: "iputils-arping", proof: "/usr/bin/arping" },
    { name: "dnsmasq-base", proof: "/usr/sbin/dnsmasq" },
    { name: "influxdb", proof: "/usr/bin/influxd" },
    { name: "curl", proof: "/usr/bin/curl" },
  ];
  test.each(
    drawVariants([
      ["an operator works through the uplink while its node is killed", "remote-operator.ts", ""],
      ["a pulled plug costs no acknowledged reading", "pulled-plug.ts", ""],
      ["moved boxes find together by mDNS", "moved-site.ts", "mdns"],
      ["moved boxes find together by seeds in DNS", "moved-site.ts", "dns"],
      ["a fleet server writes to InfluxDB", "fleet-influx.ts", ""],
    ]),
  )("%s", options, async (_what, program, argument) => {
    expect(installDebianPackages(packages)).toBe(true);
    process.stdout.write(await apart([process.execPath, join(ROOT, "test/support/site", program), argument]));
  });

  test("start --own-brokers loses and doubles nothing while nodes are killed", options, async () => {
    const start = "start --gateways 3 --own-brokers --for 50 --kill-gateway 15 --pico 0 --no-uno --json";
    const said = await apart([
      "sh",
      "-c",
      `ip link set lo up && "$@" ${start}`,
      "sh",
      process.execPath,
      MAIN,
    ]);
    expect(JSON.parse(said)).toMatchObject({ telemetry: { lost: 0, duplicated: 0 }, site: { different: 0 } });
  });
}
